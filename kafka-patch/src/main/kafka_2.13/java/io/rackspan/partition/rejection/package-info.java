// SPDX-License-Identifier: Apache-2.0

/**
 * Rejections of writes apart from the minimums, such as the disk reserve, and what a leader remembers, counts and logs
 * about rejected batches.
 *
 * <p>An idempotent producer has several batches in flight. A batch that directly follows a rejected one gets the same
 * retriable error, even if the ISR has recovered or the broker has become the leader. It would otherwise overtake a
 * first batch, or fail with OUT_OF_ORDER_SEQUENCE_NUMBER, which makes librdkafka write duplicates.
 */
package io.rackspan.partition.rejection;
