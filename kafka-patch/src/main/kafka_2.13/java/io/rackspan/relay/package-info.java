// SPDX-License-Identifier: Apache-2.0

/**
 * Relayed replication: each record enters a rack once. A follower, the <em>mate</em>, copies the records of a leader in
 * another rack from a replica in its own, the <em>relay</em>.
 *
 * <h2>The protocol</h2>
 * <ol>
 * <li>The mate fetches from the leader as always. An {@code Offer} in the fetch names the relays that answer it.</li>
 * <li>The leader replaces the records of a finished response by a {@code Reference}, which has their checksum.</li>
 * <li>The mate asks the relay for these bytes ({@code Copies}). The relay waits briefly if it lacks them yet.</li>
 * <li>The mate puts the bytes back into the response if they have the leader's length and checksum. Otherwise the
 *     partition stays empty, as under a throttle, and is fetched again.</li>
 * </ol>
 * <p>Errors, divergence and offsets come only from the leader, which counts only the mate's own fetches.
 *
 * <h2>Threads</h2>
 * <p>The mate's classes belong to its fetcher thread. The leader computes small checksums on the thread that responds,
 * and large ones on a pool. On the relay no thread waits: the fetcher that has appended the records, or a timer,
 * answers a request that came too early.
 */
package io.rackspan.relay;
