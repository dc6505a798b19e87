// SPDX-License-Identifier: Apache-2.0

/** The verbs degrade and restore, which lower min.insync.racks for a time and raise it again. */
package io.rackspan.tools.racks.degrade;
