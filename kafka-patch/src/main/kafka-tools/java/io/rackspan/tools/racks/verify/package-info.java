// SPDX-License-Identifier: Apache-2.0

/**
 * The verb verify: its options, its report and the cures that it suggests.
 *
 * <p>The comparison of replicas has these rules:
 * <ul>
 * <li>A partition with differences is read up to four times, to exclude concurrent compaction and retention.</li>
 * <li>Each replica gets at most ten ranges of a kind. The last one includes all further damage.</li>
 * <li>A follower that starts later than the leader gets no finding if retention may explain that: within 5 minutes of
 *     {@code retention.ms}, within 10 % of {@code retention.bytes}, in a compacted topic with {@code retention.bytes},
 *     or with tiered storage. It does not count as intact either.</li>
 * <li>A {@code corrupt} range can hold the only copy of a record. If no other replica has all offsets of that range,
 *     none counts as intact, even if compaction or retention has removed them. Neither does a replica that ends before
 *     an unreadable log end, or that lacks a batch of a {@code not-committed} transaction.</li>
 * </ul>
 */
package io.rackspan.tools.racks.verify;
