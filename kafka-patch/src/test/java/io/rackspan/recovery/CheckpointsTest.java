// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** A log directory in which orders-0 had ten records when the broker stopped. */
final class CheckpointsTest {

    private static final String SEGMENT = "orders-0/00000000000000000000.log";
    private static final String TOPIC_ID = "orders-0/partition.metadata";

    @TempDir
    private Path directory;

    @BeforeEach
    void stopCleanly() throws IOException {
        Files.createDirectory(directory.resolve("orders-0"));
        Files.writeString(directory.resolve(TOPIC_ID), "version: 0");
        Files.write(directory.resolve(SEGMENT), batch(0));
        Files.write(directory.resolve(SEGMENT), batch(5), StandardOpenOption.APPEND);
        Files.writeString(directory.resolve(Checkpoints.RECOVERY_POINTS), "0\n1\norders 0 10\n");
        Files.writeString(directory.resolve(Checkpoints.HIGH_WATERMARKS), "0\n1\norders 0 10\n");
    }

    private static byte[] batch(long baseOffset) {
        SimpleRecord[] five = Collections.nCopies(5, new SimpleRecord(new byte[1])).toArray(SimpleRecord[]::new);
        return Utils.toArray(MemoryRecords.withRecords(baseOffset, Compression.NONE, five).buffer());
    }

    private Checkpoints checkpoints() {
        return new Checkpoints(List.of(directory.toString()));
    }

    private boolean isTruncatedIfLogEndsAt(long offset) {
        UnifiedLog log = mock(UnifiedLog.class);
        when(log.logEndOffset()).thenReturn(offset);
        return checkpoints().isAnyLogTruncated(partition -> log);
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders-0", SEGMENT, TOPIC_ID, Checkpoints.RECOVERY_POINTS})
    void aDeletionIsNoticed(String deleted) throws IOException {
        assertFalse(checkpoints().areLogsMissing());
        Utils.delete(directory.resolve(deleted).toFile());
        assertTrue(checkpoints().areLogsMissing());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentThatLostAnyNumberOfBytesIsNoticed(boolean isIndexed) throws IOException {
        if (isIndexed) {
            Files.write(directory.resolve(SEGMENT.replace(".log", ".index")),
                ByteBuffer.allocate(8).putInt(9).putInt(batch(0).length).array());
        }
        assertFalse(checkpoints().areLogsMissing());
        byte[] whole = Files.readAllBytes(directory.resolve(SEGMENT));
        for (int length = 0; length < whole.length; length++) {
            Files.write(directory.resolve(SEGMENT), Arrays.copyOf(whole, length));
            assertTrue(checkpoints().areLogsMissing(), length + " bytes");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentOfAnyOtherSizeLosesItsIndexIfKafkaWouldNotRecoverIt(boolean isClean) throws Exception {
        if (isClean) {
            new CleanShutdownFileHandler(directory.toString()).write(1);
        }
        Path index = directory.resolve(SEGMENT.replace(".log", ".index"));
        byte[] whole = Files.readAllBytes(directory.resolve(SEGMENT));
        for (int length = 0; length < whole.length + 40; length++) {
            Files.write(directory.resolve(SEGMENT), Arrays.copyOf(whole, length));
            Files.write(index, ByteBuffer.allocate(8).putInt(9).putInt(batch(0).length).array());
            checkpoints().requestRecoveryOfDamagedLogs();
            assertEquals(isClean && length != whole.length, Files.notExists(index), length + " bytes");
        }
    }

    @Test
    void onlyTheNewestSegmentDecides() throws IOException {
        Files.writeString(directory.resolve(Checkpoints.RECOVERY_POINTS), "0\n1\norders 0 15\n");
        Path newest = Files.createFile(directory.resolve("orders-0/00000000000000000015.log"));
        assertFalse(checkpoints().areLogsMissing());
        Files.delete(newest);
        assertTrue(checkpoints().areLogsMissing());
    }

    @Test
    void aLogThatEndsBeforeItsHighWatermarkIsTruncated() {
        assertFalse(isTruncatedIfLogEndsAt(10));
        assertTrue(isTruncatedIfLogEndsAt(9));
    }

    @Test
    void aDamagedCheckpointProvesNothing() throws IOException {
        Files.writeString(directory.resolve(Checkpoints.HIGH_WATERMARKS), "0\n2\nord");
        assertTrue(isTruncatedIfLogEndsAt(10));
    }
}
