// SPDX-License-Identifier: Apache-2.0

/**
 * The acknowledgement of writes before the high watermark reaches them: acks=min.insync.replicas with its electable
 * set, the hand-over to a successor, and the promises about acks=0 and acks=1.
 */
package io.rackspan.partition.acks;
