// SPDX-License-Identifier: Apache-2.0

/**
 * The minimum replicas and racks that apply to a partition, and the gates that reject a write or hold the high
 * watermark when they are not met. The other packages of a partition build on this one.
 */
package io.rackspan.partition.minimums;
