// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.server.log.remote.storage;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogOffsetsListener;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** Size retention of a tiered log with ten closed segments, which are all on the local disk too. */
final class TieredSizeTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(Uuid.randomUuid(), 0, "events");

    @TempDir
    Path directory;

    private final MockTime time = new MockTime();
    private final List<RemoteLogSegmentMetadata> remote = new ArrayList<>();
    private final List<Long> logStarts = new ArrayList<>();
    private Runnable duringCount = () -> { };
    private int uploaded;
    private UnifiedLog log;

    private void write(int recordsPerSegment) throws IOException {
        log = UnifiedLog.create(directory.resolve("events-0").toFile(), config(-1), 0, 0, time.scheduler,
            new BrokerTopicStats(), time, 60_000, new ProducerStateManagerConfig(600_000, false), 600_000,
            new LogDirFailureChannel(1), true, Optional.of(PARTITION.topicId()), new ConcurrentHashMap<>(), true,
            LogOffsetsListener.NO_OP_OFFSETS_LISTENER);
        for (int i = 1; i <= 10 * recordsPerSegment; i++) {
            log.appendAsLeader(
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(time.milliseconds(), new byte[100])), 0);
            if (i % recordsPerSegment == 0) {
                log.roll();
            }
        }
    }

    @AfterEach
    void close() {
        log.close();
    }

    private static LogConfig config(long retentionBytes) {
        return new LogConfig(
            Map.of("remote.storage.enable", true, "retention.bytes", retentionBytes, "segment.index.bytes", 1200));
    }

    private void uploadUpTo(int segments) {
        for (; uploaded < segments; uploaded++) {
            LogSegment segment = log.logSegments().get(uploaded);
            long end = log.logSegments().get(uploaded + 1).baseOffset() - 1;
            remote.add(new RemoteLogSegmentMetadata(RemoteLogSegmentId.generateNew(PARTITION), segment.baseOffset(),
                end, time.milliseconds(), 1, time.milliseconds(), segment.size(), Optional.empty(),
                RemoteLogSegmentState.COPY_SEGMENT_FINISHED, Map.of(0, segment.baseOffset())));
        }
    }

    /** Runs one round of expiration with room for this many segments, and returns the new log starts. */
    private List<Long> expire(int segments) throws Exception {
        log.updateConfig(config(log.size() / 10 * segments));
        RemoteLogMetadataManager metadata = mock(RemoteLogMetadataManager.class);
        when(metadata.listRemoteLogSegments(any())).thenAnswer(call -> List.copyOf(remote).iterator());
        when(metadata.listRemoteLogSegments(any(), anyInt())).thenAnswer(call -> {
            duringCount.run();
            return List.copyOf(remote).iterator();
        });
        when(metadata.highestOffsetForEpoch(any(), anyInt()))
            .thenAnswer(call -> Optional.of(remote.get(remote.size() - 1).endOffset()));
        when(metadata.updateRemoteLogSegmentMetadata(any())).thenReturn(CompletableFuture.completedFuture(null));
        var settings =
            new RemoteLogManagerConfig(new AbstractConfig(RemoteLogManagerConfig.configDef(), Map.of(), false));
        try (var metrics = new Metrics(); var manager = new RemoteLogManager(settings, 1, directory.toString(),
            "cluster", time, partition -> Optional.of(log), (partition, start) -> logStarts.add(start),
            new BrokerTopicStats(true), metrics, Optional.empty()) {
                @Override
                RemoteStorageManager createRemoteStorageManager() {
                    return mock(RemoteStorageManager.class);
                }

                @Override
                RemoteLogMetadataManager createRemoteLogMetadataManager() {
                    return metadata;
                }
            }) {
            manager.new RLMExpirationTask(PARTITION).cleanupExpiredRemoteLogSegments();
        }
        return logStarts;
    }

    @ParameterizedTest(name = "{0} records in a segment, uploads known up to offset {1}")
    @CsvSource({"3,-1", "3,8", "3,23", "1,7"})
    void uploadedSegmentsCountOnce(int recordsPerSegment, long known) throws Exception {
        write(recordsPerSegment);
        uploadUpTo(8);
        log.updateHighestOffsetInRemoteStorage(known);
        assertEquals(List.of(), expire(10));
        assertEquals(List.of(2L * recordsPerSegment), expire(8));
    }

    @ParameterizedTest
    @CsvSource({"10,0", "7,9"})
    void uploadThatEndsDuringTheCountCountsOnce(int room, long start) throws Exception {
        write(3);
        uploadUpTo(5);
        log.updateHighestOffsetInRemoteStorage(14);
        remote.add(0, leftOverOfAnotherLeader());
        duringCount = () -> uploadUpTo(9);
        assertEquals(start == 0 ? List.of() : List.of(start), expire(room));
    }

    @Test
    void segmentsBelowTheLogStartReduceTheExcess() throws Exception {
        write(3);
        uploadUpTo(8);
        log.updateHighWatermark(30);
        log.maybeIncrementLogStartOffset(7, LogStartOffsetIncrementReason.ClientRecordDeletion);
        assertEquals(List.of(), expire(8));
    }

    @ParameterizedTest
    @CsvSource({"10,0", "7,9"})
    void recordsThatTwoLeadersHaveUploadedCountOnce(int room, long start) throws Exception {
        write(3);
        uploadUpTo(8);
        log.updateHighestOffsetInRemoteStorage(23);
        int twoSegments = 2 * remote.get(0).segmentSizeInBytes();
        remote.add(5, new RemoteLogSegmentMetadata(RemoteLogSegmentId.generateNew(PARTITION), 13, 18,
            time.milliseconds(), 2, time.milliseconds(), twoSegments, Optional.empty(),
            RemoteLogSegmentState.COPY_SEGMENT_FINISHED, Map.of(0, 13L)));
        assertEquals(start == 0 ? List.of() : List.of(start), expire(room));
    }

    /** It is no part of this log, but makes the first estimate exceed the retention. */
    private RemoteLogSegmentMetadata leftOverOfAnotherLeader() {
        return new RemoteLogSegmentMetadata(RemoteLogSegmentId.generateNew(PARTITION), 0, 2, time.milliseconds(), 2,
            time.milliseconds(), 100_000, Optional.empty(), RemoteLogSegmentState.COPY_SEGMENT_FINISHED, Map.of(7, 0L));
    }
}
