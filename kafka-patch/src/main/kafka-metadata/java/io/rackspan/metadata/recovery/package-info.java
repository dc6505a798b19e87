// SPDX-License-Identifier: Apache-2.0

/**
 * The election of a complete replica for a partition without a leader: the state that the controller stores, the
 * brokers' reports of logs and deletions, and their comparison. The brokers' side is {@code io.rackspan.recovery}.
 */
package io.rackspan.metadata.recovery;
