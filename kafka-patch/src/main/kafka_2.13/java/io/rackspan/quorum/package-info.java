// SPDX-License-Identifier: Apache-2.0

/**
 * Keeps the Raft quorum of the controllers safe after lost disks and wrong addresses, and shortens its elections. The
 * replicas that acknowledge a write are the subject of {@code io.rackspan.partition.acks}.
 *
 * <h2>Early election</h2>
 * <p>When the active controller's host refuses a connection, a voter ends its fetch timeout, as if that controller had
 * resigned. A paused or unreachable controller gets the whole timeout. Voters act 200 ms apart to avoid a split vote,
 * and Raft's pre-vote still needs a majority. If the later voter's log is shorter, an election timeout passes. A voter
 * that alone is refused starts no election, but stops fetching for up to 2 s.
 *
 * <p>A Kafka broker whose metadata fetch times out asks one random controller, and then the former leader again. Each
 * attempt on a silent machine takes 2 s, so the broker's session with the new controller can expire first. At level 3,
 * a broker whose fetch is unanswered for 750 ms also asks all other voters, every 250 ms. It gives up its fetch only
 * when one of them names a newer leader.
 *
 * <h2>Lost metadata</h2>
 * <p>A node stores the position of the last committed <em>change</em> in a file, and stops before Raft replaces that
 * record.
 * <ul>
 * <li>No-ops, control records, and the registration and fencing of nodes are not changes. Reason: their loss harms no
 *     log. The effects on partitions have their own records.</li>
 * <li>A change of an ISR counts. Reason: its loss makes a replica electable that lacks acknowledged records.</li>
 * <li>A node also stops if its snapshot, or its records of a reused epoch, cover lost no-ops. Reason: it would skip the
 *     quorum's changes at those offsets.</li>
 * <li>An only voter flushes a record before it commits it. Reason: Kafka flushes afterwards, so a reset could take back
 *     what brokers have applied.</li>
 * <li>A dedicated controller or an only voter continues if its own log lacks the change. Reason: it keeps nothing by
 *     stopping.</li>
 * <li>A copy of the file counts only for the changes in the node's log. Reason: a backup can copy it later than the
 *     log.</li>
 * </ul>
 *
 * <h2>New voters</h2>
 * <p>A controller is new while its log is empty, or lacks a change that it saw committed.
 * <ul>
 * <li>It supports a candidate, itself included, only if every other voter has named its log end and none is later.
 *     Reason: any absent voter may have the last copy. Two new disks of three look like a new cluster with one voter
 *     absent.</li>
 * <li>It learns those log ends from requests for votes. Reason: stock voters send them too, and every voter without a
 *     leader does.</li>
 * <li>A vote that it must not give or take becomes a rejection on its way. Reason: to Raft that equals a lost
 *     message.</li>
 * <li>The file {@code rackspan-new-voter} keeps the state over a restart. Reason: a part of the log looks like a stale
 *     but honest voter.</li>
 * <li>When a voter names it as the leader, it moves to the next epoch. Reason: its former disk has led, and Kafka would
 *     exit.</li>
 * </ul>
 */
package io.rackspan.quorum;
