// SPDX-License-Identifier: Apache-2.0

/** Reports, JSON output, and the parsing of names, periods and files for all verbs. Nothing here needs a connection. */
package io.rackspan.tools.racks.common;
