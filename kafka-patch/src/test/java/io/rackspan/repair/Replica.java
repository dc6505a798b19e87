// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.replica.ClientMetadata;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.LogOffsetsListener;
import org.apache.kafka.storage.internals.log.LogReadInfo;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import io.rackspan.recovery.UnlistedLosses;
import io.rackspan.storage.CheckedReads;
import io.rackspan.storage.SegmentList;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** One real log, which is loaded and read as a broker does it. */
final class Replica {

    static final Uuid TOPIC_ID = Uuid.randomUuid();

    final File folder;
    final Map<String, Object> config = new HashMap<>(Map.of("segment.index.bytes", 1200, "index.interval.bytes", 100));
    UnifiedLog log;
    boolean isDown;
    boolean wasClosed;
    long storedStart;
    private final MockTime time;

    Replica(Path directory, MockTime time) {
        this.folder = directory.resolve("orders-0").toFile();
        this.time = time;
    }

    /** The stored recovery point is 0, as in the minute after the first rolls. */
    void start() throws IOException {
        long stored = wasClosed ? log.logEndOffset() : 0;
        UnlistedLosses.find(folder, new LogConfig(config), storedStart, stored);
        long recoveryPoint = SegmentList.beforeLoading(folder, stored);
        log = UnifiedLog.create(folder, new LogConfig(config), storedStart, recoveryPoint, time.scheduler,
            new BrokerTopicStats(), time, 60_000, new ProducerStateManagerConfig(600_000, false), 600_000,
            new LogDirFailureChannel(1), wasClosed, Optional.of(TOPIC_ID), new ConcurrentHashMap<>(), true,
            LogOffsetsListener.NO_OP_OFFSETS_LISTENER);
        log.trackDamage();
        log.updateHighWatermark(log.logEndOffset());
    }

    void stop(boolean clean) {
        wasClosed = clean;
        if (clean) {
            log.flush(true);
            log.close();
        } else {
            log.closeHandlers();
        }
    }

    void append(int epoch, long from, long to) throws IOException {
        for (long offset = from; offset < to; offset++) {
            append(MemoryRecords.withRecords(offset, Compression.NONE, epoch, record(offset)));
        }
    }

    void append(MemoryRecords records) throws IOException {
        log.appendAsFollower(records, Integer.MAX_VALUE);
        log.updateHighWatermark(log.logEndOffset());
    }

    SimpleRecord record(long offset) {
        return new SimpleRecord(time.milliseconds(), new byte[] {(byte) offset}, new byte[] {1});
    }

    Path file(long base, String suffix) {
        return folder.toPath().resolve(LogFileUtils.filenamePrefixFromOffset(base) + suffix);
    }

    void delete(long... bases) throws IOException {
        for (long base : bases) {
            for (String suffix : List.of(".log", ".index", ".timeindex", ".txnindex", ".snapshot")) {
                Files.deleteIfExists(file(base, suffix));
            }
        }
    }

    /** Changes a segment in place. */
    void edit(long base, UnaryOperator<byte[]> change) throws IOException {
        Files.write(file(base, ".log"), change.apply(Files.readAllBytes(file(base, ".log"))));
    }

    /** The offsets that a consumer gets from the log start on. */
    List<Long> consume() {
        List<Long> offsets = new ArrayList<>();
        for (long next = log.logStartOffset(); next < log.highWatermark();) {
            for (var batch : read(next, FetchIsolation.HIGH_WATERMARK).records.batches()) {
                batch.ensureValid();
                batch.forEach(record -> offsets.add(record.offset()));
                next = batch.nextOffset();
            }
        }
        return offsets;
    }

    FetchDataInfo read(long offset, FetchIsolation isolation) {
        return read(FetchRequest.CONSUMER_REPLICA_ID, offset, 1 << 20, isolation, Optional.empty()).fetchedData();
    }

    private LogReadInfo read(int replicaId, long offset, int maxBytes, FetchIsolation isolation,
                             Optional<Integer> lastEpoch) {
        FetchParams params = new FetchParams(replicaId, -1, 0, 0, maxBytes, isolation,
            Optional.of(new ClientMetadata.DefaultClientMetadata("", "", null, null, "")));
        var fetch = new FetchRequest.PartitionData(TOPIC_ID, offset, -1, maxBytes, Optional.empty(), lastEpoch);
        return CheckedReads.fetch(log, params, fetch, () -> {
            if (lastEpoch.isPresent() && log.endOffsetForEpoch(lastEpoch.get())
                .filter(end -> end.epoch() == lastEpoch.get() && end.offset() >= offset).isEmpty()) {
                throw new OffsetOutOfRangeException("another history");
            }
            try {
                return new LogReadInfo(log.read(offset, maxBytes, isolation, true), Optional.empty(),
                    log.highWatermark(), log.logStartOffset(), log.logEndOffset(), log.lastStableOffset());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** Answers the fetch of another replica's repair. */
    Optional<FetchResponseData.PartitionData> serve(long offset, int maxBytes, Optional<Integer> lastEpoch) {
        if (isDown) {
            return Optional.empty();
        }
        FetchResponseData.PartitionData answer = new FetchResponseData.PartitionData().setRecords(MemoryRecords.EMPTY);
        try {
            LogReadInfo read =
                read(FetchRequest.FUTURE_LOCAL_REPLICA_ID, offset, maxBytes, FetchIsolation.LOG_END, lastEpoch);
            if (read.fetchedData().records instanceof FileRecords records) {
                ByteBuffer bytes = ByteBuffer.allocate(records.sizeInBytes());
                records.readInto(bytes, 0);
                answer.setRecords(MemoryRecords.readableRecords(bytes));
            }
            return Optional.of(answer.setLogStartOffset(read.logStartOffset()));
        } catch (ApiException e) {
            return Optional.of(answer.setErrorCode(Errors.forException(e).code()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
