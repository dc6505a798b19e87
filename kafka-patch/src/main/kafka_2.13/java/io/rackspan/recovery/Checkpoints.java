// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.checkpoint.PartitionMetadataFile;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.SegmentList;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Compares the log directories with the checkpoint files that the broker wrote before it stopped. This finds logs that
 * were deleted or cut while the broker was down. Create it before the logs are loaded, which rewrites the files.
 */
final class Checkpoints {

    static final String HIGH_WATERMARKS = "replication-offset-checkpoint";
    static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";

    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);

    private final List<String> directories;

    /** Empty if a file is damaged. */
    private final Optional<Map<TopicPartition, Long>> highWatermarks;

    /** The offset up to which each log is known to have had records. */
    private final Map<TopicPartition, Long> formerEnds;

    /** True if a log has lost segments before its last one. */
    private final boolean hasLostSegments;

    Checkpoints(Collection<String> directories) {
        this.directories = List.copyOf(directories);
        this.highWatermarks = read(HIGH_WATERMARKS);
        this.formerEnds = new HashMap<>(read(RECOVERY_POINTS).orElse(Map.of()));
        formerEnds.replaceAll((partition, point) ->
            Math.max(point, highWatermarks.orElse(Map.of()).getOrDefault(partition, 0L)));
        formerEnds.forEach((partition, end) -> {
            if (end > 0 && directories.stream().noneMatch(directory -> folder(directory, partition).exists())) {
                warnOfLostEnd(partition, "is missing", end);
            }
        });
        this.hasLostSegments = directories.stream().map(directory -> new File(directory).listFiles())
            .filter(Objects::nonNull).flatMap(Arrays::stream)
            .filter(folder -> folder.getName().matches(".+-\\d+")).anyMatch(SegmentList::hasNewLoss);
    }

    Map<TopicPartition, Long> highWatermarks() {
        return highWatermarks.orElse(Map.of());
    }

    /** After a clean shutdown, which stores every log end as a recovery point: true if a log is gone or shorter. */
    boolean areLogsMissing() {
        if (hasLostSegments
            || directories.stream().anyMatch(directory -> new File(directory, RECOVERY_POINTS).length() == 0)) {
            return true;
        }
        return read(RECOVERY_POINTS).map(points -> points.entrySet().stream()
            .anyMatch(point -> point.getValue() > 0 && endOffset(point.getKey()) < point.getValue()))
            .orElse(true);
    }

    /** Kafka trusts flushed segments, and after a clean shutdown it would append behind a damaged end of a log. */
    void requestRecoveryOfDamagedLogs() {
        Map<TopicPartition, Long> points = read(RECOVERY_POINTS).orElse(Map.of());
        for (String directory : directories) {
            boolean clean = new CleanShutdownFileHandler(directory).exists();
            points.forEach((partition, point) -> requestRecoveryIfDamaged(folder(directory, partition), point, clean));
        }
    }

    private static void requestRecoveryIfDamaged(File folder, long recoveryPoint, boolean clean) {
        try {
            if (clean && SegmentFiles.requestRecoveryIfDamaged(folder, recoveryPoint)) {
                LOG.warn("The newest segment in {} was damaged after the shutdown. It will be recovered.", folder);
            }
            OptionalLong recoveredFrom = clean ? OptionalLong.empty() : OptionalLong.of(recoveryPoint);
            if (TimeIndexes.requestRecoveryIfDamaged(folder, recoveredFrom)) {
                LOG.warn("A time index in {} was not written completely. It will be rebuilt.", folder);
            }
        } catch (IOException | NumberFormatException e) {
            LOG.warn("Cannot check the segments in {}: {}", folder, e.toString());
        }
    }

    /** True if a recovered log ends before its checkpointed high watermark, or has lost earlier segments. */
    boolean isAnyLogTruncated(Function<TopicPartition, UnifiedLog> logs) {
        formerEnds.forEach((partition, end) -> {
            UnifiedLog log = logs.apply(partition);
            if (log != null && log.logEndOffset() < end) {
                warnOfLostEnd(partition, "ends before offset " + log.logEndOffset(), end);
            }
        });
        return hasLostSegments || highWatermarks.map(offsets -> offsets.entrySet().stream().anyMatch(offset -> {
            UnifiedLog log = logs.apply(offset.getKey());
            return log != null && log.logEndOffset() < offset.getValue();
        })).orElse(true);
    }

    private static void warnOfLostEnd(TopicPartition partition, String state, long formerEnd) {
        LOG.warn("The log of {} {}, although it had records up to offset {}. They are fetched again if another replica "
            + "has them, and are otherwise gone.", partition, state, formerEnd - 1);
    }

    private long endOffset(TopicPartition partition) {
        // Kafka replaces a log without a topic id by an empty one, but only after the broker has registered.
        return directories.stream().map(directory -> folder(directory, partition))
            .filter(folder -> PartitionMetadataFile.newFile(folder).length() > 0)
            .mapToLong(SegmentFiles::endOffset).max().orElse(-1);
    }

    private static File folder(String directory, TopicPartition partition) {
        return new File(directory, UnifiedLog.logDirName(partition));
    }

    private Optional<Map<TopicPartition, Long>> read(String name) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        for (String directory : directories) {
            File file = new File(directory, name);
            try {
                if (file.exists()) {
                    // A log that is moving to another directory is in both.
                    new OffsetCheckpointFile(file, new LogDirFailureChannel(1)).read()
                        .forEach((partition, offset) -> offsets.merge(partition, offset, Math::max));
                }
            } catch (IOException | KafkaStorageException e) {
                LOG.warn("Cannot read {}: {}. This broker may have lost data.", file, e.toString());
                return Optional.empty();
            }
        }
        return Optional.of(offsets);
    }
}
