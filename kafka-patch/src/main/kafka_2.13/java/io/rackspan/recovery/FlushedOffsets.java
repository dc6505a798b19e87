// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What Kafka's checkpoints say about the segments of one log directory that a power cut cannot have shortened. A gap
 * between such segments is no hole, even if the list of valid gaps is lost or out of date.
 */
final class FlushedOffsets {

    static final String CLEANED = "cleaner-offset-checkpoint";

    private static final Logger LOG = LoggerFactory.getLogger(FlushedOffsets.class);

    private final boolean hasRecoveryPoints;

    /** The cleaner has rewritten and flushed the segments below these offsets. */
    private final Map<TopicPartition, Long> cleaned;

    /** Create it before the logs are loaded. */
    FlushedOffsets(String directory, boolean cleanStart) {
        File recoveryPoints = new File(directory, Checkpoints.RECOVERY_POINTS);
        if (!cleanStart && recoveryPoints.length() == 0 && isUnused(directory)) {
            writeEmptyList(recoveryPoints);
        }
        this.hasRecoveryPoints = read(recoveryPoints).isPresent();
        this.cleaned = new HashMap<>(read(new File(directory, CLEANED)).orElse(Map.of()));
    }

    /** False if the recovery points were lost, which no power cut does. All segments then look unflushed. */
    boolean hasRecoveryPoints() {
        return hasRecoveryPoints;
    }

    /** The offset below which the cleaner has rewritten this log, or 0. */
    long cleanedOffset(UnifiedLog log) {
        long offset = cleaned.getOrDefault(log.topicPartition(), 0L);
        return !log.isFuture() && offset <= log.activeSegment().baseOffset() ? offset : 0;
    }

    /** The partitions whose cleaned offsets belong to none of these logs, but to logs that were removed or cut. */
    Set<TopicPartition> outdated(Collection<UnifiedLog> logs) {
        Map<TopicPartition, Long> others = new HashMap<>(cleaned);
        logs.forEach(log -> others.remove(log.topicPartition(), cleanedOffset(log)));
        return others.keySet();
    }

    private static boolean isUnused(String directory) {
        File[] logs = new File(directory).listFiles(file -> file.isDirectory()
            && file.getName().matches(".+-\\d+") && !file.getName().startsWith(Topic.CLUSTER_METADATA_TOPIC_NAME));
        return logs != null && logs.length == 0;
    }

    /** Kafka leaves the file empty until its first checkpoint, which would look like a loss. */
    private static void writeEmptyList(File file) {
        try {
            new OffsetCheckpointFile(file, new LogDirFailureChannel(1)).write(Map.of());
        } catch (IOException | KafkaStorageException e) {
            LOG.warn("Cannot write {}: {}", file, e.toString());
        }
    }

    private static Optional<Map<TopicPartition, Long>> read(File file) {
        try {
            return file.length() == 0 ? Optional.empty()
                : Optional.of(new OffsetCheckpointFile(file, new LogDirFailureChannel(1)).read());
        } catch (IOException | KafkaStorageException e) {
            return Optional.empty();
        }
    }
}
