// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.Cleaner;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.LogToClean;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.SkimpyOffsetMap;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.utils.Throttler;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import org.junit.jupiter.api.function.Executable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

/** A real log that responds as its broker would. */
final class DiskReplica implements Replica {

    static final long TOMBSTONE_MS = 1000;

    private static final Map<String, Object> SETTINGS =
        Map.of("segment.index.bytes", 12_000, "index.interval.bytes", 100, "delete.retention.ms", TOMBSTONE_MS);

    UnifiedLog log;
    int metadataEpoch;
    int responseBytes = Integer.MAX_VALUE;
    int fetchesLeft = Integer.MAX_VALUE;
    Executable beforeFetch = () -> { };

    private final Path folder;
    private final MockTime time;

    DiskReplica(Path folder, MockTime time) throws IOException {
        this.folder = folder;
        this.time = time;
        load();
    }

    private void load() throws IOException {
        LogConfig config = new LogConfig(SETTINGS);
        log = UnifiedLog.create(folder.toFile(), config, 0, 0, time.scheduler, new BrokerTopicStats(), time, 60_000,
            new ProducerStateManagerConfig(600_000, false), 600_000, new LogDirFailureChannel(1), true,
            Optional.empty());
        log.updateHighWatermark(log.logEndOffset());
    }

    /** Changes the files after a clean shutdown. */
    void whileStopped(Executable change) throws IOException {
        createIndexes();
        log.close();
        assertDoesNotThrow(change);
        load();
    }

    /** Kafka creates the index files of an empty segment late, and logs their absence. */
    private void createIndexes() throws IOException {
        log.activeSegment().offsetIndex();
        log.activeSegment().timeIndex();
    }

    Path file(long baseOffset, String suffix) {
        return folder.resolve(LogFileUtils.filenamePrefixFromOffset(baseOffset) + suffix);
    }

    void compact() throws Exception {
        long end = log.logSegments(log.lastStableOffset(), Long.MAX_VALUE).get(0).baseOffset();
        if (end > log.logStartOffset()) {
            new Cleaner(0, new SkimpyOffsetMap(1 << 16), 1 << 16, 1 << 16, 0.9,
                new Throttler(Double.MAX_VALUE, Long.MAX_VALUE, "cleaner", "bytes", time), time, __ -> { })
                .clean(new LogToClean(log, log.logStartOffset(), end, false));
        }
    }

    void applyRetention(Target.Cleanup cleanup) throws IOException {
        Map<String, Object> settings = new HashMap<>(SETTINGS);
        settings.putAll(Map.of("retention.ms", cleanup.retentionMs(), "retention.bytes", cleanup.retentionBytes()));
        log.updateConfig(new LogConfig(settings));
        log.deleteOldSegments();
    }

    /** Replaces the log from an offset on by the leader's batches, in segments of ten. */
    void copy(DiskReplica leader, long from) throws IOException {
        if (from <= Math.max(start(), leader.start())) {
            createIndexes();
            long firstBase = leader.batchAt(0).firstBatch().baseOffset();
            log.truncateFullyAndStartAt(Math.min(leader.start(), firstBase), Optional.empty());
        } else {
            log.truncateTo(from);
        }
        for (int batches = 1; end() < leader.end(); batches++) {
            log.appendAsFollower(leader.batchAt(end()), Integer.MAX_VALUE);
            if (batches % 10 == 0 || end() == leader.end()) {
                log.roll();
            }
        }
        log.updateHighWatermark(end());
        log.maybeIncrementLogStartOffset(leader.start(), LogStartOffsetIncrementReason.LeaderOffsetIncremented);
    }

    /** The first batch that contains or follows an offset. It can begin before the log start. */
    private MemoryRecords batchAt(long offset) throws IOException {
        return (MemoryRecords) fetch(Math.max(offset, start()), 1, IsolationLevel.READ_UNCOMMITTED).records();
    }

    @Override
    public long start() {
        return log.logStartOffset();
    }

    @Override
    public long end() {
        return log.logEndOffset();
    }

    @Override
    public boolean hasReached(int leaderEpoch) {
        return metadataEpoch >= leaderEpoch;
    }

    @Override
    public FetchResponseData.PartitionData fetch(long offset, int maxBytes, IsolationLevel isolation)
            throws IOException {
        if (fetchesLeft-- <= 0) {
            throw new IOException("no response");
        }
        assertDoesNotThrow(beforeFetch);
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData();
        try {
            FetchDataInfo read =
                log.read(offset, Math.min(maxBytes, responseBytes), FetchIsolation.of(-1, isolation), true);
            ByteBuffer bytes = ByteBuffer.allocate(read.records.sizeInBytes());
            if (read.records instanceof FileRecords file) {
                file.readInto(bytes, 0);
            }
            return data.setHighWatermark(log.highWatermark()).setRecords(MemoryRecords.readableRecords(bytes))
                .setLastStableOffset(log.lastStableOffset())
                .setAbortedTransactions(read.abortedTransactions.orElse(null));
        } catch (RuntimeException e) {
            return data.setErrorCode(Errors.forException(e).code()).setHighWatermark(-1);
        }
    }
}
