// SPDX-License-Identifier: Apache-2.0

/** The connection to a cluster, the reading of its state, and the interface of a verb. */
package io.rackspan.tools.racks.connect;
