// SPDX-License-Identifier: Apache-2.0

/**
 * The controller's rules for a change of a partition's leader, ISR or replicas. Partitions without a complete replica
 * are the subject of {@code io.rackspan.metadata.recovery}.
 */
package io.rackspan.metadata.election;
