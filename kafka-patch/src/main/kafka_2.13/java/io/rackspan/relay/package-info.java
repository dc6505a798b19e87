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
 *
 * <h2>Choice of the relay, and fallbacks</h2>
 * <p>The times of 50, 100 and 200 ms are fifths of {@code replica.early.removal.lag.ms}, of which at most 1 s counts.
 * Checksums of more than 256 KiB are computed on the pool.
 * <ul>
 * <li>The mate connects to relays beside its fetches, and offers the leader those that answer. Reason: a handshake, an
 *     older release or a cut link then delays no record.</li>
 * <li>The relay is in the ISR, has fetched in this epoch, and is neither full nor lagging for early removal. Reason:
 *     the leader already tells a stalled follower from a narrow link.</li>
 * <li>Repeated stalls do not raise the time after which a relay lags. Reason: its mate would wait as long.</li>
 * <li>The relay has reported the records, or precedes the mate in one fixed order for each leader. Reason: a new
 *     replica fills from its own rack, and no two fetchers wait for each other.</li>
 * <li>If the relay lacks the records 100 ms after the reference arrived, the mate asks the leader again. Reason: the
 *     leader decides anew, and the waits of queued responses do not add up.</li>
 * <li>After 200 ms without a byte, or a lost connection, the mate stops offering that relay until it answers again. Its
 *     own pauses do not count. Reason: replication continues as without a relay.</li>
 * <li>Other bytes than the leader's, or a batch that the relay lacks for 5 s, stop references for that partition only.
 *     Reason: replicas compact at different times, and one log can fail alone.</li>
 * <li>Other bytes are not reported if they are from a later leader, or if the mate knows of one. Reason: that leader
 *     reuses the offsets of unacknowledged records, and the mate is about to fetch from it.</li>
 * <li>Each fallback lasts at least 250 ms, and doubles up to 10 s while failures follow each other. Reason: a false
 *     alarm costs little traffic, and a broken relay little time.</li>
 * <li>The mate sends the leader a receipt every 50 ms while it waits. Reason: a hung relay must not take its mate out
 *     of the ISR.</li>
 * </ul>
 */
package io.rackspan.relay;
