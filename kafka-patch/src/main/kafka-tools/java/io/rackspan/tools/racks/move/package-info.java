// SPDX-License-Identifier: Apache-2.0

/** The placement rules, the planning and moving of replicas, and the verbs rebalance and replace-rack. */
package io.rackspan.tools.racks.move;
