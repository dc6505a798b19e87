// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.DirectorySpace.Use;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.apache.kafka.storage.internals.log.WatchedDisk.RESERVE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Writes stop before the space runs out, and only then. */
final class DirectorySpaceTest {

    private static final int MB = 1_000_000;

    @TempDir
    private Path directory;
    private WatchedDisk disk;

    @BeforeEach
    void watch() {
        disk = new WatchedDisk(directory.toString());
    }

    @AfterEach
    void close() {
        disk.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1000, MB, 3 * MB})
    void fullLoadStopsAtTheReserveWithoutTheTimer(int batch) {
        disk.setFree(5 * RESERVE);
        while (disk.freeBytes > 0 && disk.space.admits(Use.CLIENT, batch)) {
            disk.freeBytes -= batch;
        }
        assertTrue(disk.freeBytes < RESERVE && disk.freeBytes > RESERVE * 3 / 4, "free: " + disk.freeBytes);
    }

    @Test
    void appendsInProgressCountAsWritten() {
        disk.setFree(RESERVE + 5 * MB);
        try (DirectoryAppends appends = DirectoryAppends.watch(directory.toString())) {
            assertFalse(
                DirectoryAppends.run(directory.toString(), 8 * MB, () -> disk.space.admits(Use.CLIENT, 2 * MB)));
            assertFalse(appends.isPending(appends.begun()));
        }
    }

    @Test
    void batchThatDoesNotFitIsRejectedAlone() {
        disk.setFree(2 * RESERVE);
        assertFalse(disk.space.admits(Use.CLIENT, 50 * MB));
        assertTrue(disk.space.admits(Use.CLIENT, MB));
    }

    @Test
    void writesDoNotFlapAroundALimit() {
        disk.setFree(RESERVE - 1);
        disk.setFree(RESERVE + 4096);
        assertEquals(Set.of(Use.CLIENT), disk.space.state().stopped());
        disk.setFree(RESERVE + 2 * MB);
        assertEquals(Set.of(), disk.space.state().stopped());
    }

    /** A release ends with a measurement, so the state shows whether it ran. */
    private boolean releases(XfsPreallocation preallocation, long freeAfterwards) {
        disk.freeBytes = freeAfterwards;
        preallocation.releaseIfShort(List.of());
        return disk.space.state().freeBytes() == freeAfterwards;
    }

    @Test
    void releaseIsRepeatedOnceIfTheDiskFillsUpMeanwhile() {
        XfsPreallocation preallocation = new XfsPreallocation(directory.toFile(), disk.space);
        disk.setFree(RESERVE + 5 * MB);
        assertTrue(releases(preallocation, RESERVE - 1));
        assertTrue(releases(preallocation, RESERVE - 2));
        assertFalse(releases(preallocation, RESERVE - 3));
    }

    @Test
    void largeDiskKeepsOneGibibyte() {
        disk.totalBytes = 1L << 42;
        assertEquals(1L << 30, disk.space.measure().reserveBytes());
    }

    @Test
    void nothingStopsWithoutTheSettingOrAKnownSize() {
        disk.settings = new DirectorySpace.Settings(false, 1L << 30, 2);
        disk.setFree(0);
        assertTrue(disk.space.admits(Use.CLIENT, MB));
        disk.settings = new DirectorySpace.Settings(true, 1L << 30, 2);
        disk.totalBytes = 0;
        disk.setFree(0);
        assertTrue(disk.space.admits(Use.CLIENT, MB));
    }

    private LogSegment copy() throws IOException {
        Path partition = Files.createDirectory(directory.resolve("t-0"));
        return LogSegment.open(partition.toFile(), 0, new LogConfig(Map.of()), Time.SYSTEM, 0, false);
    }

    private static void compact(LogSegment copy, int bytes, Runnable whileWaiting) {
        CompactionSpace.require(copy, bytes, new MockTime(), whileWaiting);
    }

    @Test
    void compactionLeavesRoomForOtherWritesButRunsOnAFullDisk() throws IOException {
        try (LogSegment copy = copy()) {
            disk.setFree(RESERVE + 6 * MB);
            compact(copy, MB, Assertions::fail);
            assertThrows(LogCleaningAbortedException.class, () -> compact(copy, 2 * MB, Assertions::fail));
            disk.setFree(RESERVE - 1);
            compact(copy, 7 * MB, Assertions::fail);
            assertThrows(LogCleaningAbortedException.class, () -> compact(copy, 8 * MB, Assertions::fail));
        }
    }

    @Test
    void compactionWaitsForTheSegmentsThatItHasReplaced() throws IOException {
        try (LogSegment copy = copy()) {
            Files.createFile(directory.resolve("t-0/00000000000000000007.log.deleted"));
            disk.setFree(RESERVE + MB);
            assertThrows(LogCleaningAbortedException.class, () -> compact(copy, MB, () -> { }));
            compact(copy, MB, () -> disk.freeBytes += MB);
            assertEquals(RESERVE + 6 * MB, disk.freeBytes);
        }
    }
}
