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
 *
 * <h2>Pacing</h2>
 * <p>The leader reads only partitions with new records, and confirms the others in turns, each once per
 * {@code replica.fetch.wait.max.ms}. It remembers the file positions of the log ends that it has sent, so most fetches
 * need no read. {@code Packing} includes up to 4 KiB of records for each partition.
 * <ul>
 * <li>A follower counts as caught up as of the time when the records that it reports were sent. Reason: Kafka compares
 *     with the previous fetch, which is now too recent to reach.</li>
 * <li>A member of the ISR is also caught up when it reports a log end of the last 5 s, even without a stream. Reason:
 *     read-ahead can keep more than one fetch of records waiting.</li>
 * <li>Each response carries all moved high watermarks. With {@code replica.selector.class}, a move causes a response.
 *     Reason: consumers that fetch from a follower wait for it.</li>
 * <li>The interval between responses is a twelfth of the round trip, but at least 2 ms. Many busy partitions raise it
 *     to a quarter. Reason: that bounds their CPU cost and spreads the waiting fetches.</li>
 * <li>A follower keeps twice as many fetches waiting as its busiest recent round trip used, plus two. Reason: further
 *     fetches would expire, and each costs an empty response.</li>
 * <li>The interval is at least half of the responses' queueing delay, up to 50 ms. Reason: a broker that is short of
 *     CPU then gets fewer and larger responses.</li>
 * <li>A partition has at most {@code replica.fetch.max.bytes} in flight, or a single larger batch. The whole stream
 *     exceeds {@code replica.fetch.response.max.bytes} by at most one batch. Reason: catching up must not queue ahead
 *     of new records.</li>
 * </ul>
 *
 * <h2>Distance</h2>
 * <p>A busy leader answers as late as a distant one, and a stream would add to its load. When requests take long, the
 * follower therefore also times up to six TCP handshakes, which the leader's kernel answers. The leader is distant if
 * none is fast and three are still incomplete after {@code replica.fetch.stream.min.rtt.ms}. Their duration alone would
 * include the follower's own wait for a core. A proxy answers handshakes itself, so six long round trips in a row that
 * differ by at most a quarter also count. Otherwise the follower measures again after 10 s.
 *
 * <h2>Reused buffers</h2>
 * <p>From level 3, a fetcher with a topic that requires several racks receives responses of 8 KiB or more in direct
 * buffers, with or without a stream. Before its next fetch it removes the records from the response and returns the
 * buffer. The broker's buffers take at most a sixteenth of the heap's size or of {@code MaxDirectMemorySize}, and at
 * most 256 MiB, outside the heap. A buffer is freed after 10 s without use. If none is available, or half of the JVM's
 * direct memory is taken, the fetcher uses the heap as stock Kafka does.
 */
package io.rackspan.replication;
