// SPDX-License-Identifier: Apache-2.0

/**
 * Detects that a leader may have been replaced without knowing it, and directs its clients to the successor.
 *
 * <h2>Gaps in sequence numbers</h2>
 * <p>A deposed leader lacks the batches that the new leader accepted, so it would reject the producer's next batch as
 * out of order. It returns NOT_LEADER_OR_FOLLOWER instead while an ISR member has not fetched for the <em>startup
 * time</em>, and for twice that time after all followers were silent. The startup time is what a follower may need for
 * its first fetch of a leader epoch: twice the sum of {@code replica.fetch.backoff.ms} and
 * {@code replica.fetch.wait.max.ms}, 3 s by default.
 *
 * <h2>Stranded consumers</h2>
 * <p>A leader that is cut off from the controller does not learn that it was fenced. Consumers that still reach it get
 * empty fetches, and an error would not help, because they would ask it for metadata. On topics that require several
 * racks, it therefore names a silent member of the ISR or ELR as their preferred read replica. A replica that knows a
 * newer leader epoch rejects the fetch, and the consumer then finds the new leader.
 * <ul>
 * <li>Only consumers that have read everything are referred. While such a follower is silent, no more records become
 *     readable at this leader.</li>
 * <li>The follower must also fail a TCP handshake. One that accepts connections is hung rather than cut off, and would
 *     hold the consumer until its request times out.</li>
 * <li>If the consumer cannot reach that follower, it waits until its connection attempt ends. The leader therefore
 *     refers only for 4 s, when its heartbeats have been unanswered for 9, 18, 36 and so on seconds. A longer
 *     {@code broker.session.timeout.ms} replaces the 9 s.</li>
 * <li>A follower that has itself lost the controller in the last minute sends waiting consumers back to the leader.
 *     With {@code replica.selector.class}, it does so only during those 4 s, and only if the leader fails a
 *     handshake.</li>
 * </ul>
 */
package io.rackspan.partition.stale;
