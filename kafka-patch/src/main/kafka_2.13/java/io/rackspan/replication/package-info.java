// SPDX-License-Identifier: Apache-2.0

/**
 * Fetch streams: a follower keeps several fetch requests waiting at the leader, so that new records leave the leader
 * without waiting for the previous round trip.
 *
 * <h2>The protocol</h2>
 * <ol>
 * <li>Every request reports the follower's true log end for the partitions that changed. The leader applies it on
 *     arrival with Kafka's own code, so epochs, divergence, the ISR and the high watermark work as for any fetch.</li>
 * <li>The request then waits. The leader answers the oldest waiting request when it has records that it has not sent
 *     yet, or after {@code replica.fetch.wait.max.ms}.</li>
 * <li>The follower <em>starts</em> a partition to make the leader send from the reported offset. Each response names
 *     the request that started the partition and the offset from which it continues.</li>
 * <li>The follower ignores responses of an earlier start. It appends a response only if it continues from its log end,
 *     and otherwise starts the partition again. So does an error, a truncation or a new leader epoch.</li>
 * </ol>
 * <p>A leader that does not stream sees an ordinary fetch without a session. Its response lacks the tagged field, and
 * the follower returns to ordinary fetches. Nothing is stored. {@code models/FetchStream.tla} models these rules.
 * {@code Packing} shortens the messages on the wire, and restores them before any of these rules applies.
 *
 * <h2>Threads and locks</h2>
 * <p>The follower's classes belong to its fetcher thread. On the leader, the requests of a stream are handled one at a
 * time. Responses are built by a handler that holds no other lock, or on a small thread pool. The monitor of a
 * {@code LeaderStream} protects its state. Logs are read under it, but reports are applied outside it, because they can
 * complete produce requests.
 */
package io.rackspan.replication;
