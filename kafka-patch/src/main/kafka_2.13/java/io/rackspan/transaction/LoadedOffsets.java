// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

import scala.Option;

/**
 * Keeps a new group coordinator from returning offsets that are older than an acknowledged commit. It reads at its
 * high watermark, which can be behind that of its predecessor.
 */
public final class LoadedOffsets {

    private LoadedOffsets() {
    }

    /**
     * Runs a read of a group's offsets once the high watermark has reached the start of the leader epoch, as Kafka
     * does for ListOffsets. A read of stable offsets waits by itself.
     */
    public static <T> CompletableFuture<T> fetch(ReplicaManager replicas, GroupCoordinator groups, String group,
                                                 boolean isStable, Supplier<CompletableFuture<T>> read) {
        Partition partition = isStable || group == null ? null
            : partition(replicas, new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, groups.partitionFor(group)));
        UnifiedLog log = ledLog(partition);
        if (log != null && partition.leaderEpochStartOffsetOpt().exists(start -> log.highWatermark() < (Long) start)) {
            return CompletableFuture.failedFuture(Errors.COORDINATOR_LOAD_IN_PROGRESS.exception());
        }
        return read.get();
    }

    /**
     * Reports the high watermark to a listener that was just registered, because it can have moved since the loader
     * read it. A concurrent report can be overtaken, so this repeats until the last one is the newest.
     */
    public static void catchUp(ReplicaManager replicas, TopicPartition name, LongConsumer listener) {
        Partition partition = partition(replicas, name);
        UnifiedLog log = ledLog(partition);
        // The coordinator of an empty log has read nothing, and rejects any offset above 0.
        long reported = log == null ? 0 : log.logStartOffset();
        while (log != null) {
            long highWatermark = log.highWatermark();
            if (highWatermark <= reported || ledLog(partition) == null) {
                return;
            }
            listener.accept(highWatermark);
            reported = highWatermark;
        }
    }

    /** The mocks of Kafka's tests return null. */
    private static Partition partition(ReplicaManager replicas, TopicPartition name) {
        Option<Partition> partition = replicas.onlinePartition(name);
        return partition == null || partition.isEmpty() ? null : partition.get();
    }

    private static UnifiedLog ledLog(Partition partition) {
        Option<UnifiedLog> log = partition == null ? null : partition.leaderLogIfLocal();
        return log == null || log.isEmpty() ? null : log.get();
    }
}
