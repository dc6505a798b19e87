// SPDX-License-Identifier: Apache-2.0

/** The verb roll, which restarts the nodes of a cluster in a safe order. */
package io.rackspan.tools.racks.roll;
