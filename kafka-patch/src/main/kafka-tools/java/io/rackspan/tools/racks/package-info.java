// SPDX-License-Identifier: Apache-2.0

/** The entry point of kafka-racks.sh, which lists the verbs. Each verb is in a subpackage. */
package io.rackspan.tools.racks;
