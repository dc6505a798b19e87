// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.log.EpochEntry;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.SegmentList;
import io.rackspan.storage.ValidGaps.Gap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;

/**
 * Finds the lost segments of a log that has no {@link SegmentList}, because another build wrote it or the list was
 * deleted too. This reads the last batch headers of each segment, once.
 */
public final class UnlistedLosses {

    private static final Logger LOG = LoggerFactory.getLogger(UnlistedLosses.class);

    private UnlistedLosses() { }

    /**
     * Lists what is missing, so that it is repaired like any other loss. Call it before the log is loaded.
     *
     * @param storedStart the log start in Kafka's checkpoint, which has none that is the base of the first segment
     */
    public static void find(File folder, LogConfig config, long storedStart, long recoveryPoint) {
        if (!folder.getName().matches(".+-\\d+") || SegmentList.exists(folder)) {
            return;
        }
        try {
            NavigableSet<Long> bases = SegmentList.bases(folder);
            List<Gap> lost = new ArrayList<>();
            if (!bases.isEmpty() && bases.first() > storedStart && !config.remoteStorageEnable()) {
                long start = firstEpochStart(folder, bases.first());
                if (start < bases.first()) {
                    // A stored start can be inside a batch, and holds whatever the base of the first segment is.
                    lost.add(new Gap(start > storedStart ? start : 0, bases.first()));
                }
            }
            // Gaps above the recovery point are the holes of a power cut.
            List<Gap> gaps = config.compact ? List.of() : gaps(folder, bases.headSet(recoveryPoint, true));
            if (!gaps.isEmpty() && !wasCompacted(folder)) {
                lost.addAll(gaps);
            }
            if (!lost.isEmpty()) {
                SegmentList.listMissing(folder, lost);
            }
        } catch (IOException | KafkaException e) {
            LOG.warn("Cannot check {} for missing segments: {}", folder, e.toString());
        }
    }

    /** Every build moves the first leader epoch with the log start, but not when it finds segments missing. */
    private static long firstEpochStart(File folder, long ifEmpty) throws IOException {
        File file = LeaderEpochCheckpointFile.newFile(folder);
        return !file.exists() ? 0 : new LeaderEpochCheckpointFile(file, new LogDirFailureChannel(1)).read().stream()
            .mapToLong(EpochEntry::startOffset).min().orElse(ifEmpty);
    }

    private static List<Gap> gaps(File folder, NavigableSet<Long> bases) throws IOException {
        List<Gap> gaps = new ArrayList<>();
        for (long base : bases) {
            Long next = bases.higher(base);
            if (next != null) {
                long end = Math.max(base, SegmentFiles.endOfSegment(LogFileUtils.logFile(folder, base)));
                if (end < next) {
                    gaps.add(new Gap(end, next));
                }
            }
        }
        return gaps;
    }

    private static boolean wasCompacted(File folder) throws IOException {
        File file = new File(folder.getParentFile(), FlushedOffsets.CLEANED);
        return file.exists() && new OffsetCheckpointFile(file, new LogDirFailureChannel(1)).read()
            .containsKey(UnifiedLog.parseTopicPartitionName(folder));
    }
}
