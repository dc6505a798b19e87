// SPDX-License-Identifier: Apache-2.0

/**
 * Reads all replicas of a partition and compares them. The command that uses it is in
 * {@code io.rackspan.tools.racks.verify}.
 */
package io.rackspan.tools.verify;
