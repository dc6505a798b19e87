// SPDX-License-Identifier: Apache-2.0

/**
 * The election of a complete replica for a partition without a leader: the state that the controller stores, the
 * brokers' reports of logs and deletions, and their comparison. The brokers' side is {@code io.rackspan.recovery}.
 *
 * <h2>Reports</h2>
 * <p>A report counts only for its broker epoch, leader epoch and directory. The controller stores reports in the
 * partition's metadata, so they survive a failover. The epochs begin at the log start, or after the last compacted gap
 * that precedes an epoch, because a follower never learns the epochs inside a gap.
 *
 * <h2>Comparison</h2>
 * <p>{@code docs/design/recovery.md} defines when the log of a replica P <em>abandons</em> a log Y. P may be a restored
 * backup, so a suspect is abandoned only if P is intact, it is not, and it has no record of the last leader. A suspect
 * wins a tie, an intact one first. A log without a proof abandons no log that supersedes it. With an intact suspect,
 * only live replicas are compared. Otherwise the partition waits if the winner is down and no live log equals it.
 *
 * <p>Without an intact suspect, every log Y that is not a prefix of the winner's must be ruled out by one of these
 * facts. With either of the first two, the winner <em>supersedes</em> Y.
 * <ul>
 * <li>The winner's last epoch is above Y's, and is the last leader's or at least that of Y's departure. Reason: the
 *     leader of that epoch had everything that was committed while Y was a holder.</li>
 * <li>The winner has a committed record of a later epoch than Y's last one, and no election since may have lost that
 *     epoch. Reason: no record of an earlier epoch can be committed behind it.</li>
 * <li>An intact replica departed no earlier than Y and after Y's last epoch, and its log is a prefix of the winner's.
 *     Reason: it has everything that was committed while Y was a holder.</li>
 * </ul>
 *
 * <p>A stored high watermark is no proof of a commit, because a backup can pair it with an older log. Each log
 * directory therefore keeps the latest epoch with a committed record of each partition in
 * {@code rackspan-committed-epoch-checkpoint}. That fact holds for every log that has records of the epoch, whenever it
 * was copied.
 *
 * <p>A log that retention or DeleteRecords has emptied has no epoch. It outranks shorter logs only up to
 * the epoch of its departure, because a later unclean election may have reused its offsets. For the same reason, such a
 * follower starts again at the leader's log start unless it is a holder. A stale log is compared with an intact suspect
 * only if both describe the suspect's last record.
 *
 * <p>For example, replica A departs in epoch 4 with an emptied log that ends at offset 100. It outranks a log that ends
 * at offset 80 with a record of epoch 4, because that log is only behind. It loses against a log that ends at offset 80
 * with a record of epoch 5, because an unclean election has replaced A's history.
 *
 * <h2>Deleted records</h2>
 * <ul>
 * <li>A leader reports its log start in a heartbeat while a replica outside the ISR lacks it. Reason: retention counts
 *     too, and a healthy partition causes no metadata.</li>
 * <li>A DeleteRecords response waits until that is recorded and the leader has flushed the deletion. It fails with a
 *     retriable error at the request's timeout, but not before 3 s, or when the leader is replaced. Reason: the leader
 *     could crash right after the response.</li>
 * <li>A leader also reports a requested deletion that does not move its log start. Reason: a client repeats its request
 *     at the next leader.</li>
 * <li>At level 0 nothing is recorded, so the response waits for the ELR. Reason: those replicas can be elected without
 *     a fetch.</li>
 * <li>Every replica, at every level, writes each deletion that a client or its leader orders to
 *     {@code rackspan-log-start.deleted}. Reason: Kafka stores log starts once a minute.</li>
 * <li>If the leader cannot write that file, it deletes the records, but returns the retriable KAFKA_STORAGE_ERROR.
 *     Reason: the deletion may be what frees a full disk. Each retry writes the file again.</li>
 * <li>A broker reads that file before it loads the log, and writes it again, limited to the log end. Reason: every
 *     build removes {@code *.deleted} files on loading, so a rollback cannot leave a stale one. A link covers a crash
 *     meanwhile, until Kafka's next checkpoint.</li>
 * <li>A suspect reports a deletion that a client ordered on it. It counts unless it predates the recorded one or an
 *     election without an intact suspect. Reason: the other replicas may have lost it in a power cut.</li>
 * <li>A log start that was copied from a leader, or moved by a follower's retention or by records that are gone, is not
 *     reported. Reason: the winner may have the last copy of those records.</li>
 * <li>An election without an intact suspect limits the deletion to the winner's log, or drops it if the winner missed
 *     the previous such election. Reason: the winner can have other records at those offsets.</li>
 * </ul>
 */
package io.rackspan.metadata.recovery;
