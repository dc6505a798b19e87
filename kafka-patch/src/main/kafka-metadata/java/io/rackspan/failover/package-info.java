// SPDX-License-Identifier: Apache-2.0

/**
 * How the controller finds out within seconds that a broker has failed or is cut off.
 *
 * <p>Each heartbeat carries a {@link io.rackspan.failover.ContactReport}. {@link io.rackspan.failover.Witnesses} keeps
 * the latest ones and combines them into a {@link io.rackspan.failover.Reachability}. From that,
 * {@link io.rackspan.failover.EarlyFencing} picks the brokers to fence and {@link io.rackspan.failover.Isolation} the
 * leaders to replace.
 *
 * <p>These decisions affect only availability. Elections follow the ordinary rules, so a wrong decision moves a leader
 * without need but loses no replicated record. For the others, the controller acts only on the promise in an
 * {@link io.rackspan.failover.AckReport}.
 *
 * <p>Only those promises are stored in the metadata log. The controller uses all classes in its event thread, and all
 * times are milliseconds of a monotonic clock.
 *
 * <h2>Early fencing</h2>
 * <p>The conditions are in {@code docs/design/failover.md}. With two sites the others never span the racks, and fencing
 * helps only readers. The site must then lead a partition that the other can take over. All of its brokers must be
 * silent for 1.5 s, while no other broker's heartbeats have a gap. The same silence is required if all witnesses were
 * cut off from the broker beforehand.
 *
 * <p>The broker's partitions first get leaders that the controller hears. A former leader is fenced 1.25 s later,
 * because librdkafka discards a new leader if the same response drops the old one. The session stays valid, so a
 * restarted broker still waits for it to expire. Followers retry a new leader after 50 ms.
 *
 * <p>A broker whose connection to a leader fails sends heartbeats every 50 ms, from just before the fencing timeout
 * until 1.5 s after it.
 *
 * <h2>The end of a shared fault</h2>
 * <p>Paused processes resume in turn, and TCP can wait as long as an outage lasted before it retransmits. The first
 * brokers to recover would therefore accuse the last. A witness that was paused for 1 s, or heard no other rack for
 * that long, <em>excuses</em> the brokers that it has not heard since. The excuse lasts twice as long as the fault did,
 * up to 30 s. It prevents early fencing and the replacement of an isolated leader. If the witnesses exchange fetches
 * only with silent brokers, the controller allows the same time after a gap in their heartbeats. A broker that returns
 * even later is treated like any paused broker. Failures that begin after the recovery are not delayed.
 *
 * <h2>Isolated leaders</h2>
 * <p>A follower is <em>cut off</em> if its fetches have been unanswered for 2 s and the running leader has sent it none
 * either. When the other replicas cannot meet the minimums, the controller elects an electable follower that is cut off
 * and could meet them. Replicas that it cannot reach leave the ISR, so leadership does not return until they have
 * caught up. Cuts are remembered for a minute. With two sites neither side meets the minimums, so the controller makes
 * this move only for a requested preferred election. No excuse delays that, because one request that passes a one-way
 * cut looks like the end of a shared fault. Racks that exchange no fetches are assumed to reach each other, so a cut of
 * all links can move a leader once if the other racks lead nothing.
 *
 * <p>A busy leader can be as silent as one that is cut off. After 750 ms, the follower therefore tries a TCP handshake
 * every 2 s, which the leader's kernel answers. It reports unanswered fetches only if the last handshake failed, or
 * after 10 s. That limit covers a hung leader, a link that drops only large packets, and a cut behind a proxy that
 * answers handshakes itself. A leader with a full request queue stops accepting connections, so a burst of new clients
 * can make handshakes fail. The controller therefore also waits 10 s if the leader reports that its queue was more than
 * half full in the last 4 s. A requested election between two sites ignores the queue, but still needs a failed
 * handshake or 10 s of silence.
 *
 * <h2>The promise</h2>
 * <p>An <em>early</em> write succeeds before it is replicated. A broker without such writes promises to acknowledge
 * none.
 * <ul>
 * <li>The first early write ends the promise. It is acknowledged once it is replicated, or once the controller has
 *     answered a heartbeat without the promise. Reason: a producer can start during a cut, of which the controller then
 *     learns nothing.</li>
 * <li>The broker first applies the metadata up to that answer. Reason: after a cut, a heartbeat can overtake the news
 *     that the leader has moved.</li>
 * <li>The promise returns 30 s after the last early write, and not before the high watermark has passed them all.
 *     Reason: an isolated leader can hold the only copy for hours.</li>
 * <li>A write with {@code acks=0} counts for ten minutes. Reason: it has no response that could wait.</li>
 * <li>It also holds back the other leaders of its topic. Reason: its producer can turn to another partition, or follow
 *     a moved leader, during a cut.</li>
 * <li>Heartbeats are numbered. Reason: a delayed one must not renew the promise.</li>
 * <li>The controller lists the promises in a no-op record when they change, and every 10 s. Reason: its successor may
 *     never hear a broker that failed together with it.</li>
 * <li>A broker without a known promise keeps Kafka's timing. Reason: earlier builds report nothing, and snapshots omit
 *     the list.</li>
 * <li>A process that refuses connections gets no exception. Reason: a firewall or a proxy refuses them too, while
 *     clients still reach the broker.</li>
 * </ul>
 *
 * <h2>Planned moves</h2>
 * <p>Before it moves a leader that has early writes, the controller asks its broker for the promise. The broker's early
 * writes then wait for replication, until 1.5 s after the move, and its heartbeats name the partitions with
 * unreplicated ones. A move off a full disk waits until the partition is no longer named, and until its topic has no
 * recent {@code acks=0} writes there. A preferred election, whether requested or automatic, a controlled shutdown and
 * the end of a reassignment that removes the leader wait for up to 4 s. After that, they wait only while a member of
 * the ISR may lack acknowledged records. Below level 3, heartbeats carry no promise, and these moves are Kafka's.
 * <ul>
 * <li>That wait has no limit of its own. Reason: the replica catches up or leaves the ISR, and a silent leader is
 *     fenced. A replica outside the ISR may never catch up.</li>
 * <li>Every electable replica counts, not only the successor. Reason: the successor does not learn which records were
 *     acknowledged, so its own move would not wait.</li>
 * <li>A shutdown and the end of a reassignment end the electability of lacking replicas outside the ISR. Reason:
 *     neither can be refused, and one of those replicas may be the next to run.</li>
 * <li>Writes with {@code acks=0} are not awaited. Reason: they continue, so a slow follower would lack more.</li>
 * <li>A requested election, or a cancellation that removes the leader, fails for the partition after at most half of
 *     its timeout. Automatic balancing skips it until its next round. Reason: the other partitions must not wait.</li>
 * <li>A forced {@link io.rackspan.failover.DrainMark} lifts all but the first 4 s. Reason: it is the operator's way out
 *     of a cut link.</li>
 * <li>A broker without contact reports promises only when asked, but its first acknowledgement waits all the same,
 *     for up to a session. Reason: the controller moves a broker without early writes at once.</li>
 * <li>A broker marks each log that has early acknowledgements, and after a restart counts its records above the high
 *     watermark. Reason: it can return as the leader, with records that outlived the failure.</li>
 * <li>A new controller moves no leader until it has the broker's report or recorded promise.</li>
 * </ul>
 */
package io.rackspan.failover;
