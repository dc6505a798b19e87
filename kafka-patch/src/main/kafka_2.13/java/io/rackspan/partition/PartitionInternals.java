// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import org.apache.kafka.server.partition.CommittedPartitionState;
import org.apache.kafka.server.partition.PendingPartitionChange;
import org.apache.kafka.server.replica.Replica;

import java.util.List;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/**
 * The private members of Kafka's partition that its hooks may use. Only the partition itself assigns its state.
 *
 * @param lock                 the leaderIsrUpdateLock
 * @param epochStartOffset     where the leader epoch starts; 0 on a follower
 * @param isCaughtUp           true for followers that replica.lag.time.max.ms would keep in the ISR
 * @param advanceHighWatermark does nothing on a follower; needs either lock
 * @param maybeExpandIsr       takes the lock itself
 * @param prepareShrink        makes the ISR without these followers the pending state; needs the write lock
 * @param prepareUnchanged     makes the same ISR the pending state; needs the write lock
 * @param submit               sends a pending state to the controller; the lock must not be held
 */
public record PartitionInternals(
    ReadWriteLock lock,
    LongSupplier epochStartOffset,
    IntPredicate isCaughtUp,
    Runnable advanceHighWatermark,
    Consumer<Replica> maybeExpandIsr,
    BiFunction<CommittedPartitionState, List<Integer>, PendingPartitionChange> prepareShrink,
    Function<CommittedPartitionState, PendingPartitionChange> prepareUnchanged,
    Consumer<PendingPartitionChange> submit
) { }
