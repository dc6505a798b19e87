// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.Replay;
import io.rackspan.storage.Holes;
import io.rackspan.storage.LogEpochs;
import io.rackspan.storage.LogStart;
import io.rackspan.storage.ValidGaps;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;

/** Checks and repairs a broker's logs after Kafka has loaded them, and tracks them for the next start. */
public final class LocalLogs {

    private static final Logger LOG = LoggerFactory.getLogger(LocalLogs.class);

    private final Collection<String> directories;
    private final boolean cleanStart;
    private final ObjLongConsumer<UnifiedLog> truncate;
    private final BiConsumer<File, TopicPartition> resetCleaner;
    private final LogDirFailureChannel failures;
    private final Map<String, FlushedOffsets> flushed = new HashMap<>();
    private final Map<File, LogStart.Stored> deletions = new HashMap<>();
    private final Map<String, LogEnds> ends = new ConcurrentHashMap<>();
    private final Set<UnifiedLog> withSegmentsAside = ConcurrentHashMap.newKeySet();

    /** The entries that stand for lost logs until the {@link LogReporter} has judged the loss. */
    private final Set<LogEnds.Entry> missing = ConcurrentHashMap.newKeySet();

    private volatile Predicate<UnifiedLog> deleted = log -> false;
    private volatile MemoryEnds memoryEnds = new MemoryEnds();
    private boolean foundAllLogs = true;

    /**
     * Create it before the logs are loaded.
     *
     * @param directories  the absolute paths of the online log directories
     * @param truncate     truncates a log to an offset and updates the checkpoints
     * @param resetCleaner removes a partition from the cleaner's checkpoint in a log directory
     */
    public LocalLogs(Collection<String> directories, boolean cleanStart, ObjLongConsumer<UnifiedLog> truncate,
                     BiConsumer<File, TopicPartition> resetCleaner, LogDirFailureChannel failures) {
        this.directories = List.copyOf(directories);
        this.cleanStart = cleanStart;
        this.truncate = truncate;
        this.resetCleaner = resetCleaner;
        this.failures = failures;
        directories.forEach(directory -> flushed.put(directory, new FlushedOffsets(directory, cleanStart)));
        directories.forEach(directory -> deletions.putAll(LogStart.readAll(new File(directory))));
    }

    /** Sets what is told of each deletion, and decides whether it is stored. Call it before {@link #recover}. */
    public void onDeletion(Predicate<UnifiedLog> listener) {
        deleted = listener;
    }

    /** Sets where the log ends are recorded off the volume. Call it before {@link #recover}. */
    public void copyEndsTo(MemoryEnds copy) {
        memoryEnds = copy;
    }

    /** After {@link #recover}: true if every log of the previous process was loaded, and none is shorter. */
    public boolean foundAllLogs() {
        return foundAllLogs;
    }

    /** Call it before any log is changed or created. It ends the proof of an intact disk if records are missing. */
    public void recover(Collection<UnifiedLog> logs, MetadataImage image) {
        for (String directory : directories) {
            try {
                recover(directory, logs.stream().filter(log -> log.parentDir().equals(directory)).toList(), image);
            } catch (IOException | KafkaException e) {
                foundAllLogs = false;
                DiskState.invalidate(directories);
                failures.maybeAddOfflineLogDir(directory, "Error while checking the logs in " + directory,
                    new IOException(e));
            }
        }
    }

    private void recover(String directory, List<UnifiedLog> logs, MetadataImage image) throws IOException {
        Path path = Path.of(directory);
        Replay.run(path, logs, failures);
        if (Files.exists(path.resolve(DiskState.FILE_NAME))) {
            LogEnds.findLoss(path, logs).ifPresent(reason -> {
                LOG.info("This broker cannot prove that its disks are intact, because {}.", reason);
                DiskState.invalidate(directories);
            });
        }
        boolean foundAll = LogEnds.recordsExactly(path, logs);
        FlushedOffsets offsets = flushed.get(directory);
        offsets.outdated(logs).forEach(partition -> resetCleaner.accept(path.toFile(), partition));
        LogEnds current = new LogEnds(path);
        if (!foundAll) {
            foundAllLogs = false;
            missing.add(current.addMissing());
        }
        for (UnifiedLog log : logs) {
            LogStart.Stored stored = deletions.getOrDefault(log.dir(), LogStart.Stored.NONE);
            LogStart.apply(log, stored.deletion());
            ValidGaps gaps = new ValidGaps(log);
            if (!cleanStart) {
                repair(log, gaps, offsets, image);
            }
            LogStart start = new LogStart(log);
            start.keep(stored);
            log.setObserver(new TrackedLog(log, start, current.add(log), memoryEnds.add(log), gaps, deleted));
            if (new File(log.dir(), Holes.SET_ASIDE).exists()) {
                withSegmentsAside.add(log);
            }
        }
        current.publish();
        Replay.flush(logs);
        ends.put(directory, current);
        // Kafka has deleted the clean shutdown marker, which a power cut must not bring back.
        Utils.flushDir(path);
    }

    private void repair(UnifiedLog log, ValidGaps gaps, FlushedOffsets offsets, MetadataImage image)
            throws IOException {
        PartitionRegistration partition = partition(log, image);
        boolean isReplicated = partition != null && partition.replicas.length > 1;
        long cleaned = offsets.cleanedOffset(log);
        Optional<ValidGaps.Gap> hole = Holes.first(log, gap -> gap.to() <= cleaned || gaps.contains(gap));
        if (hole.isPresent()) {
            DiskState.invalidate(directories);
            if (!isReplicated) {
                LOG.warn("The log in {} lacks offsets {} to {}. The partition has no other replica, so they are "
                    + "not fetched again.", log.dir(), hole.get().from(), hole.get().to() - 1);
            } else if (offsets.hasRecoveryPoints()) {
                Holes.cut(log, hole.get(), truncate);
            } else {
                LOG.warn("The log in {} lacks offsets {} to {}. {} is missing or unreadable, so compaction may have "
                    + "removed them, and the log is kept. Compare the replicas with kafka-racks.sh verify.", log.dir(),
                    hole.get().from(), hole.get().to() - 1, Checkpoints.RECOVERY_POINTS);
                // Otherwise the next checkpoint would call the gap unflushed.
                log.flush(false);
            }
        }
        if (isReplicated) {
            try {
                LogEpochs.repair(log);
            } catch (CorruptRecordException e) {
                LOG.warn("Cannot check the leader epochs in {}: {}", log.dir(), e.toString());
            }
            DueFlush.complete(log, image);
        }
    }

    /** Call it for each new log, before its first append. */
    public void track(UnifiedLog log) {
        LogEnds current = ends.get(log.parentDir());
        if (current != null) {
            log.setObserver(new TrackedLog(log, new LogStart(log), current.add(log), memoryEnds.add(log),
                new ValidGaps(log), deleted));
        }
    }

    /**
     * Deletes the segments behind former holes, for the replicas that are back in the ISR. Call it periodically, once
     * the recovered logs have been checked.
     */
    public void deleteRefetchedSegments(MetadataImage image, int brokerId, long brokerEpoch) {
        missing.forEach(entry -> entry.release(true));
        missing.clear();
        BrokerRegistration own = image.cluster().broker(brokerId);
        if (own == null || own.epoch() != brokerEpoch) {
            return;
        }
        for (UnifiedLog log : withSegmentsAside) {
            PartitionRegistration partition = partition(log, image);
            if (partition == null || Replicas.contains(partition.isr, brokerId)) {
                withSegmentsAside.remove(log);
                try {
                    Holes.deleteRefetched(log);
                } catch (IOException e) {
                    LOG.warn("Cannot delete {} in {}: {}", Holes.SET_ASIDE, log.dir(), e.toString());
                }
            }
        }
    }

    static PartitionRegistration partition(UnifiedLog log, MetadataImage image) {
        return log.topicId().map(id -> image.topics().getPartition(id, log.topicPartition().partition())).orElse(null);
    }
}
