// SPDX-License-Identifier: Apache-2.0

/**
 * Rackspan's rules for coordinators and transaction markers. {@link io.rackspan.transaction.StrictCommits} and
 * {@link io.rackspan.transaction.StrictOffsets} keep a commit in as many racks as the records that it concerns.
 *
 * <p>Pipelining shortens a transaction between distant racks. Clients, requests and log records are those of Kafka.
 *
 * <ul>
 * <li>{@link io.rackspan.transaction.EarlyAppends} lets the coordinator continue before its last record is
 *     replicated.</li>
 * <li>{@link io.rackspan.transaction.MarkerBatches} combines the markers that wait for the same broker.</li>
 * <li>{@link io.rackspan.transaction.AdditionRetries} lets a leader repeat an addition until the previous transaction
 *     is complete.</li>
 * </ul>
 *
 * <p>{@link io.rackspan.transaction.TransactionPipelining} is the switch. It is read when an append or a request
 * begins, and never by the code that guards or ends one, so it can change at any moment.
 *
 * <p>{@link io.rackspan.transaction.StalledJobs} works around a defect of librdkafka, regardless of that switch.
 *
 * <h2>Locks</h2>
 * <p>An addition takes the lock of its transactional id before any lock of Kafka. No callback takes it.
 *
 * <h2>Rules of pipelining</h2>
 * <p>With version 2 of the protocol, a leader repeats an addition for up to 1 s, also for the offsets partition. The
 * backoff is a tenth of the time waited, and at least 5 ms.
 * <ul>
 * <li>A repeated addition is confirmed at once, and a verification succeeds, only if the last Ongoing record is
 *     replicated. Reason: a failover could lose the record after the leader has written, and the transaction would
 *     hang.</li>
 * <li>Complete records wait for replication while a loaded outcome is above the high watermark. Reason: the client
 *     would get a new epoch that a second failover could take back.</li>
 * <li>The additions of one transactional id take turns. Reason: one that arrived during another's local append would
 *     cost a further round trip.</li>
 * <li>A failed local append applies nothing. Reason: an outage would otherwise start the transaction's timeout.</li>
 * <li>The response to an addition checks the coordinator epoch, and leaves the transaction's state alone. Reason: the
 *     record may have been truncated, and a pending state belongs to a later change.</li>
 * <li>InitProducerId, PrepareCommit and PrepareAbort wait for replication. Reason: epochs and outcomes must survive a
 *     failover.</li>
 * <li>After a disconnection, the leaders of the collected markers are looked up again. Reason: they would wait for a
 *     second timeout of a failed broker.</li>
 * <li>Each entry of a marker request handles only the results of its own partitions, at every level. Reason: its
 *     transaction can be complete before the next entry is handled.</li>
 * </ul>
 *
 * <h2>Loaded state</h2>
 * <p>These rules apply at every level:
 * <ul>
 * <li>The markers of a loaded outcome wait until it is below the high watermark, and in the racks of its topics.
 *     Reason: the next coordinator could abort a transaction that has commit markers.</li>
 * <li>A loaded addition is confirmed only then. Reason: the next coordinator would send that partition no marker.</li>
 * <li>Both need the leader epoch in which the record was loaded. Reason: Kafka stops reading when that epoch ends, and
 *     uses what it has read.</li>
 * <li>After a read error, the partition has no coordinator until it gets another leader. Reason: a part of the log
 *     shows outdated transactions.</li>
 * <li>A group or share coordinator becomes active only when its own load ends. Reason: the load of an earlier leader
 *     epoch would activate it while it is still empty.</li>
 * <li>OffsetFetch returns COORDINATOR_LOAD_IN_PROGRESS until the high watermark reaches the start of the leader epoch.
 *     Reason: it would return an older offset than an acknowledged commit.</li>
 * </ul>
 *
 * <h2>Coordinators behind a cut link</h2>
 * <p>A group coordinator that cannot reach the controller does not learn that it was replaced. When it then fails to
 * add its partition to a transaction, Kafka returns errors after which the client retries at the same broker. From
 * level 1, where a topic requires several racks, Rackspan returns COORDINATOR_NOT_AVAILABLE if the transaction
 * coordinator is unreachable. At level 3, it also does so after it has retried the addition for 1 s. The client then
 * looks up the group coordinator again.
 *
 * <p>A replaced transaction coordinator lacks the partitions and epochs that its successor has recorded. In Kafka, it
 * rejects a correct commit with a fatal error such as INVALID_TXN_STATE, or with CONCURRENT_TRANSACTIONS until the link
 * returns. At level 3, all its errors become COORDINATOR_NOT_AVAILABLE while the controller and a follower of the
 * transaction log have both been silent for 750 ms. A partition leader in that state answers a transactional write with
 * NOT_LEADER_OR_FOLLOWER, where the producer would otherwise retry without refreshing its metadata. The first rule
 * applies once any topic requires several racks, and the second only to such topics. Without early failover, heartbeats
 * are further apart than 750 ms, so a silent follower alone can postpone an error until the next heartbeat.
 *
 * <p>Kafka adds the current leader to NOT_LEADER_OR_FOLLOWER (KIP-951), and some clients follow that hint without
 * refreshing their metadata. On those topics, a leader therefore never names itself to a producer, and a follower that
 * sends a consumer back names no leader.
 *
 * <h2>Stalled librdkafka jobs</h2>
 * <p>After AddOffsetsToTxn, librdkafka can wait for a lost group coordinator until one of its connections opens or
 * closes. A failover usually causes such events, but a job that has waited for a degrade sees no more of them. From
 * level 1, where a topic requires several racks, the transaction coordinator therefore closes the idle connection of a
 * librdkafka producer that has not ended its transaction 3 s after that request. The transaction stays open. A broker
 * does this once for each job and each new leader epoch of its offsets partition, and remembers the last 1,024 such
 * jobs. A transaction that added its offsets before that epoch does not use up the attempt, because its producer may
 * not be waiting yet.
 */
package io.rackspan.transaction;
