// SPDX-License-Identifier: Apache-2.0

/**
 * Checks and bookkeeping for the files of one log: damage, gaps, purges and the log start. They know neither the
 * cluster's metadata nor other replicas.
 *
 * <h2>Holes and gaps</h2>
 * <p>A hole is a gap behind an unflushed segment. Compaction also leaves gaps between segments, so a broker first
 * records those in the partition's {@code rackspan-gap-checkpoint}. That file can be out of date in a backup, so a gap
 * below the offset in Kafka's {@code cleaner-offset-checkpoint} is no hole either. Without
 * {@code recovery-point-offset-checkpoint}, every segment looks unflushed, so the broker only warns of a gap.
 *
 * <h2>Evidence of damage</h2>
 * <ul>
 * <li>The partition's file {@code .rackspan-segments.deleted} lists each flushed segment, with its size and that of its
 *     transaction index. When it is checked: at start-up, by file sizes. A new loss also makes the start count as
 *     unclean.</li>
 * <li>A log without that list starts above its first leader epoch, which Kafka moves with every deletion. Or it was
 *     never compacted, and has a gap between flushed segments. When it is checked: at start-up, from the last batch
 *     headers of each segment. That is once after an upgrade, or when the list was deleted.</li>
 * <li>The file of an open segment is missing or short. When it is checked: every 2 s if the partition's directory has
 *     changed, and otherwise every minute.</li>
 * <li>A batch has a wrong CRC, length or order of offsets. When it is checked: when a fetch or a coordinator reads it
 *     more than 2 to 4 s after its append, and before the cleaner replaces it.</li>
 * </ul>
 *
 * <p>A segment leaves the list before Kafka removes or shortens it. Stock Kafka and earlier releases delete files with
 * that suffix when they load a log, so a rollback leaves no outdated list.
 *
 * <h2>Purges</h2>
 * <p>A follower starts over if its log ends below the leader's last purge. The leader answers such a follower with a
 * divergence at offset 0, which every build understands. A holder that has reached the high watermark never starts
 * over. Another follower must also have reached the start of the leader's epoch, because a new leader's high watermark
 * can be outdated or lost.
 *
 * <p>The end of the purges is stored in the partition's {@code rackspan-purge-checkpoint} before the segments are
 * replaced. A new replica takes its leader's high watermark, and a move between log directories takes the source's
 * value. Everything that stock Kafka or an earlier build has compacted counts as purged. Those builds do not delay
 * their purges, so a replica that returns is protected only if its leader runs 4.3.1-6 or later.
 *
 * <h2>Producer history</h2>
 * <p>A producer can have five appended but unanswered batches at each broker that has led the partition. To recognize
 * their retries, every replica keeps its last 20 batches, in snapshots too. Stock Kafka keeps five and stores one, and
 * it still reads these snapshots. A broker does this for the 16,384 most recent pairs of producer and partition, and
 * treats the others as stock Kafka does. For ten minutes it prefers a producer whose batch arrived while the previous
 * one was above the high watermark, which indicates read-ahead. This holds from level 1 for every topic that has ever
 * required several racks, because a retry can outlast a lowered level or minimum. On other topics, a snapshot stores
 * Kafka's five batches of each producer that has written in the last ten minutes.
 */
package io.rackspan.storage;
