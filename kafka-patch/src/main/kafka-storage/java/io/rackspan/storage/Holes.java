// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.ValidGaps.Gap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds records that a power cut took from the middle of a log. Each unflushed file loses data independently, so a
 * segment can be short although its successor exists. Kafka's recovery notices that only if a batch is torn.
 */
public final class Holes {

    /** The subdirectory of a partition for the segments behind holes. It has one entry OFFSET-EPOCH for each hole. */
    public static final String SET_ASIDE = "set-aside";

    private static final Logger LOG = LoggerFactory.getLogger(Holes.class);

    private Holes() { }

    /** The first gap between unflushed segments that is not valid. */
    public static Optional<Gap> first(UnifiedLog log, Predicate<Gap> isValid) throws IOException {
        List<LogSegment> unflushed = log.logSegments(log.recoveryPoint(), Long.MAX_VALUE);
        for (int i = 1; i < unflushed.size(); i++) {
            Gap gap = new Gap(unflushed.get(i - 1).readNextOffset(), unflushed.get(i).baseOffset());
            if (gap.from() < gap.to() && !isValid.test(gap)) {
                return Optional.of(gap);
            }
        }
        return Optional.empty();
    }

    /** Ends the log before a hole. The segments behind it may be the last copy of their records, so they are kept. */
    public static void cut(UnifiedLog log, Gap hole, ObjLongConsumer<UnifiedLog> truncate) throws IOException {
        List<LogSegment> behind = log.logSegments(hole.to(), Long.MAX_VALUE).stream()
            .filter(segment -> segment.size() > 0).toList();
        LOG.warn("The log in {} has a hole: offsets {} to {} were lost before they were flushed. It is truncated there "
            + "and fetched again.", log.dir(), hole.from(), hole.to() - 1);
        if (!behind.isEmpty()) {
            setAside(log, behind);
        }
        truncate.accept(log, Math.max(hole.from(), log.logStartOffset()));
        Utils.flushDir(log.dir().toPath());
    }

    private static void setAside(UnifiedLog log, List<LogSegment> segments) throws IOException {
        var first = segments.get(0).log().batches().iterator().next();
        Path folder = log.dir().toPath().resolve(SET_ASIDE)
            .resolve(first.lastOffset() + "-" + first.partitionLeaderEpoch());
        Files.createDirectories(folder);
        for (LogSegment segment : segments) {
            Path file = segment.log().file().toPath();
            Path kept = folder.resolve(file.getFileName());
            if (kept.toFile().length() < segment.size()) {
                Files.deleteIfExists(kept);
                try {
                    Files.createLink(kept, file);
                } catch (FileSystemException | UnsupportedOperationException e) {
                    Files.copy(file, kept);
                }
                Utils.flushFileIfExists(kept);
            }
        }
        Utils.flushDir(folder);
        LOG.warn("The segments behind the hole are kept in {}.", folder);
    }

    /**
     * Deletes the segments that were set aside if the partition's history continues with them, or has expired there.
     * Call it when the replica is in sync.
     */
    public static void deleteRefetched(UnifiedLog log) throws IOException {
        File parent = new File(log.dir(), SET_ASIDE);
        File[] folders = parent.listFiles((unused, name) -> name.matches("\\d{1,18}-\\d{1,9}"));
        for (File folder : folders == null ? new File[0] : folders) {
            String[] name = folder.getName().split("-");
            long offset = Long.parseLong(name[0]);
            if (offset < log.logStartOffset() || offset < log.logEndOffset()
                && log.leaderEpochCache().epochForOffset(offset).orElse(-1) == Integer.parseInt(name[1])) {
                Utils.delete(folder);
            } else {
                LOG.warn("{} holds records that the partition no longer has. Read them with kafka-dump-log.sh if you "
                    + "need them, and then delete that directory.", folder);
            }
        }
        String[] left = parent.list();
        if (left != null && left.length == 0) {
            Files.delete(parent.toPath());
        }
    }

    /**
     * Cuts the metadata log at a hole that no snapshot covers, and returns any other log unchanged. Brokers do not
     * flush their copy, and would skip the missing records. A voter has acknowledged nothing behind a hole.
     */
    public static UnifiedLog cutIfMetadataLog(UnifiedLog log) throws IOException {
        if (Topic.CLUSTER_METADATA_TOPIC_PARTITION.equals(log.topicPartition())) {
            long covered = latestSnapshot(log.dir().toPath());
            Optional<Gap> hole = first(log, gap -> gap.to() <= covered);
            if (hole.isPresent()) {
                cut(log, hole.get(), UnifiedLog::truncateTo);
            }
            if (log.logEndOffset() == 0) {
                QuorumStateFile.forgetLeader(log.dir().toPath());
            }
        }
        return log;
    }

    private static long latestSnapshot(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString())
                .filter(name -> name.matches("\\d{20}-\\d{10}\\.checkpoint"))
                .mapToLong(name -> Long.parseLong(name.split("-")[0])).max().orElse(0);
        }
    }
}
