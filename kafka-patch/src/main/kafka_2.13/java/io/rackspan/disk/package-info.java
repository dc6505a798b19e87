// SPDX-License-Identifier: Apache-2.0

/**
 * Watches a broker's log directories for failures, stalls and a lack of space, and reports them to the controller.
 *
 * <h2>Hung and slow directories</h2>
 * <p>The broker counts its own checks instead of reading a clock, so a paused process is not hung. To find a
 * <em>slow</em> directory, the broker looks for pending appends every 250 ms. A sample counts as slow if one of them is
 * still pending 100 ms later. A busy disk that completes its appends is therefore not slow, and a pause of the process
 * counts once at most.
 *
 * <h2>Full directories</h2>
 * <p>The broker measures free space every 250 ms, and whenever it has admitted a thirty-second of the reserve. Appends
 * in progress count as written, so a full load cannot overrun the reserve. A kind of write resumes once that same
 * amount is free above its limit. Followers stop later than clients, so they stay in sync when all disks fill up
 * together.
 * <ul>
 * <li>Each measurement of a short volume adds up the broker's logs in all its directories there, so the default reserve
 *     grows as fast as they do, and an empty directory cannot use up that of its neighbour. Deleted segments stop
 *     counting before their files go, so writes can resume early, but never below the smallest reserve.</li>
 * <li>The error is NOT_ENOUGH_REPLICAS, because all clients and coordinators retry it. The batches that follow a
 *     rejected one keep their order.</li>
 * <li>A follower without room fetches 0 bytes. It still learns the log start offset, for which DeleteRecords waits on
 *     every running replica. The leader keeps it out of the ISR while it lacks a record.</li>
 * <li>The controller moves a leader from a full directory to an in-sync replica that has had twice the reserve free for
 *     2 s, and still has it 1 s after the leader ran short, because brokers notice full shared storage at different
 *     moments. In Kafka that directory would fail, which moves its leaders too. The move waits until the partition's
 *     early writes are replicated.</li>
 * <li>The cleaner copies a segment before it deletes one. It stays a quarter above the next limit, so on a full disk it
 *     may use a part of the reserve to free space. It waits up to two minutes for replaced segments to be deleted.
 *     Otherwise it gives up the copy, and tries that log again after a minute.</li>
 * <li>XFS allocates blocks ahead of a growing file, and reports them as used. Below twice the reserve, the broker
 *     releases them by truncating its recently written segments to their own length.</li>
 * </ul>
 */
package io.rackspan.disk;
