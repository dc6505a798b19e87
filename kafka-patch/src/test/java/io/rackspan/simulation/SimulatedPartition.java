// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import kafka.cluster.DelayedOperations;
import kafka.cluster.Partition;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.server.partition.AlterPartitionListener;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpoints;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.partition.isr.StallWatch;

/** The real partition, with its log in memory. */
final class SimulatedPartition extends Partition {

    static final long LAG_MS = 10_000;

    private record Listener(StallWatch stallWatch) implements AlterPartitionListener, StallWatch.Provider {
        @Override
        public void markIsrExpand() { }

        @Override
        public void markIsrShrink() { }

        @Override
        public void markFailed() { }
    }

    /** Waiting requests are the broker's, not in purgatories. */
    private static final class Operations extends DelayedOperations {

        private final Runnable check;

        private Operations(TopicPartition name, Runnable check) {
            super(scala.Option.empty(), name, null, null, null, null);
            this.check = check;
        }

        @Override
        public void checkAndCompleteAll() {
            check.run();
        }

        @Override
        public void checkAndCompleteProduce() {
            check.run();
        }

        @Override
        public int numDelayedDelete() {
            return 0;
        }
    }

    private final HostedReplica replica;
    private final Uuid id;

    SimulatedPartition(World world, HostedReplica replica, Runnable checkWaiting) {
        super(replica.set.name, LAG_MS, replica.id, replica.broker::epoch, world.time, new Listener(replica.broker.rounds().watch),
            new Operations(replica.set.name, checkWaiting), replica.broker.cache(), null, replica.broker.alterPartitions(),
            scala.Option.apply(world.controller.topicId()));
        this.replica = replica;
        this.id = world.controller.topicId();
    }

    @Override
    public UnifiedLog createLog(boolean isNew, boolean isFuture, OffsetCheckpoints checkpoints, scala.Option<Uuid> topicId, scala.Option<Uuid> directory) {
        if (replica.broker.directory.hasFailed())
            throw new KafkaStorageException("the disk has failed");
        MemoryLog opened = MemoryLog.open(replica.disk, replica.set.name, id, replica.broker.newLogConfig());
        opened.updateHighWatermark(replica.disk.checkpoint);
        replica.flusher.opened(opened);
        return opened;
    }

    MemoryLog memory() {
        return (MemoryLog) localLogOrException();
    }
}
