// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;

/** The tail of a real log returns the bytes of an ordinary read, or declines. */
final class LogTailTest {

    private static final int LARGE = 1 << 20;

    private final LogTail tail = new LogTail();
    @TempDir
    private Path folder;
    private UnifiedLog log;

    @BeforeEach
    void readFirstRecord() throws IOException {
        log = open("first");
        append(log, 10);
        assertNull(tail.read(log, 0, LARGE));
    }

    @AfterEach
    void close() {
        log.close();
    }

    private UnifiedLog open(String directory) throws IOException {
        return UnifiedLog.create(folder.resolve(directory).resolve("t-0").toFile(), new LogConfig(Map.of()), 0, 0,
            mock(Scheduler.class, RETURNS_MOCKS), new BrokerTopicStats(), Time.SYSTEM, 1000,
            new ProducerStateManagerConfig(1000, false), 1000, new LogDirFailureChannel(1), true, Optional.empty());
    }

    private static void append(UnifiedLog to, int bytes) throws IOException {
        to.appendAsLeader(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[bytes])), 0);
    }

    private void assertReadsFrom(long offset) throws IOException {
        FileRecords ordinary = (FileRecords) log.read(offset, LARGE, FetchIsolation.LOG_END, true).records;
        ByteBuffer expected = ByteBuffer.allocate(ordinary.sizeInBytes());
        ordinary.readInto(expected, 0);
        assertEquals(expected, tail.read(log, offset, expected.remaining()));
        assertEquals(log.logEndOffset(), tail.endOffset());
    }

    @Test
    void returnsWhatWasAppendedSinceThePreviousRead() throws IOException {
        append(log, 20);
        append(log, 30);
        assertReadsFrom(1);
        assertEquals(0, tail.read(log, 3, 0).remaining());
        append(log, 40);
        assertReadsFrom(3);
    }

    @Test
    void declinesAnotherOffsetAndTooManyBytesAndThenContinues() throws IOException {
        append(log, 20);
        assertNull(tail.read(log, 0, LARGE));
        append(log, 200);
        assertNull(tail.read(log, 2, 200));
        append(log, 20);
        assertReadsFrom(3);
    }

    @Test
    void declinesAfterANewSegmentAndThenContinues() throws IOException {
        log.roll();
        append(log, 200);
        assertNull(tail.read(log, 1, LARGE));
        append(log, 20);
        assertReadsFrom(2);
    }

    @Test
    void remembersThePositionsThatOrdinaryReadsFind() throws IOException {
        for (long offset = 1; offset < 5; offset++) {
            append(log, 20);
            assertReadsFrom(offset);
        }
        for (long offset = 2; offset <= 5; offset++) {
            KnownPosition known = tail.reported(offset);
            assertTrue(known.holds(log, offset));
            assertEquals(log.read(offset, 0, FetchIsolation.LOG_END, true).fetchOffsetMetadata, known.metadata());
        }
        assertNull(tail.reported(4));
        assertNull(tail.reported(6));
    }

    @Test
    void positionHoldsOnlyInTheActiveSegmentOfItsLog() throws IOException {
        KnownPosition known = tail.reported(1);
        append(log, 20);
        assertTrue(known.holds(log, 1));
        assertFalse(known.holds(log, 2));
        try (UnifiedLog moved = open("second")) {
            append(moved, 50);
            assertFalse(known.holds(moved, 1));
        }
        log.roll();
        assertFalse(known.holds(log, 1));
    }

    @Test
    void declinesDeletedRecords() throws IOException {
        append(log, 20);
        log.updateHighWatermark(2);
        log.maybeIncrementLogStartOffset(2, LogStartOffsetIncrementReason.ClientRecordDeletion);
        assertNull(tail.read(log, 1, LARGE));
        assertFalse(tail.reported(1).holds(log, 1));
    }

    @Test
    void declinesAfterAMoveToAnotherDirectory() throws IOException {
        try (UnifiedLog moved = open("second")) {
            append(moved, 50);
            append(moved, 20);
            assertNull(tail.read(moved, 1, LARGE));
        }
    }
}
