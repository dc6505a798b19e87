// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** A topic has batches of 2 MiB from the time before its segment.bytes was lowered to 1 MiB. */
final class LargeCopyTest {

    private final MockTime time = new MockTime();

    @TempDir
    private Path directory;

    private UnifiedLog open() throws IOException {
        LogConfig config = new LogConfig(Map.of("segment.bytes", 1 << 20, "max.message.bytes", 4 << 20));
        return UnifiedLog.create(directory.resolve("events-0").toFile(), config, 0, 0, time.scheduler,
            new BrokerTopicStats(), time, 60_000, new ProducerStateManagerConfig(600_000, false), 600_000,
            new LogDirFailureChannel(1), false, Optional.empty(), new ConcurrentHashMap<>(), false,
            LogOffsetsListener.NO_OP_OFFSETS_LISTENER);
    }

    private static MemoryRecords batch(long offset) {
        return MemoryRecords.withRecords(offset, Compression.NONE, 0, new SimpleRecord(new byte[2 << 20]));
    }

    @Test
    void aFollowerCopiesThemAndALeaderAcceptsNoMore() throws IOException {
        try (UnifiedLog log = open()) {
            log.appendAsFollower(batch(0), 0);
            log.appendAsFollower(batch(1), 0);
            assertThrows(RecordBatchTooLargeException.class, () -> log.appendAsLeader(batch(0), 0));
        }
        try (UnifiedLog log = open()) {
            assertEquals(List.of(0L, 1L), log.logSegments().stream().map(LogSegment::baseOffset).toList());
            assertEquals(2, log.logEndOffset());
        }
    }
}
