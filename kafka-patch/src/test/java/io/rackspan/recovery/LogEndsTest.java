// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The proof of an intact disk continues over a crash only if no log has become shorter. */
final class LogEndsTest extends LogOnDisk {

    @BeforeEach
    void write() throws IOException {
        writeThreeSegments();
    }

    private Path endsFile() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().contains(LogEnds.PREFIX)).findAny().orElseThrow();
        }
    }

    private void assertProofStartsAnew() throws IOException {
        assertFalse(start());
        crash();
        assertTrue(start());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 10, 70, 210})
    void lostTailEndsIt(int bytes) throws IOException {
        crash();
        resize(file(6, ".log"), Files.size(file(6, ".log")) - bytes);
        assertProofStartsAnew();
    }

    @Test
    void lostSegmentEndsIt() throws IOException {
        crash();
        Files.delete(file(6, ".log"));
        assertProofStartsAnew();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 4, 15, 21})
    void truncationIsNoLoss(long offset) throws IOException {
        append(0, 20, 21);
        log.truncateTo(offset);
        crash();
        assertTrue(start());
    }

    @Test
    void replicaThatWasRemovedAndAddedAgainIsNoLoss() throws IOException {
        UnifiedLog removed = log;
        removed.renameDir(UnifiedLog.logDeleteDirName(removed.topicPartition()), false);
        log = load(true);
        logs.track(log);
        append(0, 0, 2);
        removed.delete();
        crash();
        assertTrue(start());
    }

    @Test
    void backupCopiedOverTheDirectoryEndsIt() throws IOException {
        crash();
        Path ends = endsFile();
        byte[] backup = Files.readAllBytes(ends);
        assertTrue(start());
        append(0, 9, 12);
        crash();
        Files.write(ends, backup);
        keepBatches(6, 3);
        assertProofStartsAnew();
    }

    @Test
    void allLogsAreFoundUnlessOneIsGoneOrShorter() throws IOException {
        logs.deleteRefetchedSegments(image(), 1, 1);
        crash();
        start();
        assertTrue(logs.foundAllLogs());
        assertFalse(LogEnds.recordsExactly(directory, List.of()));
        crash();
        keepBatches(6, 2);
        start();
        assertFalse(logs.foundAllLogs());
        crash();
        start();
        assertFalse(logs.foundAllLogs(), "the previous start was interrupted");
    }

    @Test
    void copyOfTheFileProvesNothing() throws IOException {
        crash();
        Files.move(Files.copy(endsFile(), directory.resolve("copy")), endsFile(), StandardCopyOption.ATOMIC_MOVE);
        assertProofStartsAnew();
    }

    /** A page fault on a hung disk would keep the JVM from its next safepoint. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void fileIsNotMapped() throws IOException {
        assertFalse(Files.readString(Path.of("/proc/self/maps")).contains(endsFile().getFileName().toString()));
    }

    @Test
    void failedWriteLeavesNoOutdatedEnd() throws IOException {
        LogEnds ends = new LogEnds(directory);
        ends.publish();
        LogEnds.Entry entry = ends.add(log);
        Path proof = Files.writeString(directory.resolve(DiskState.FILE_NAME), "");
        Thread.currentThread().interrupt();
        entry.set(10);
        assertTrue(Thread.interrupted());
        assertFalse(Files.exists(proof), "the log ends may be undeletable");
        entry.set(11);
        entry.release(false);
        ends.add(log).release(true);
        assertEquals(Optional.of(directory + " has no record of its log ends"),
            LogEnds.findLoss(directory, List.of(log)));
    }

    @Test
    void directoryWhoseLastLogWasDeletedRecordsTheNext() throws IOException {
        LogEnds ends = new LogEnds(directory);
        ends.publish();
        ends.add(log).release(true);
        ends.add(log).release(false);
        assertTrue(LogEnds.recordsExactly(directory, List.of(log)));
    }

    @Test
    void fileGrowsWithTheNumberOfLogs() throws IOException {
        LogEnds ends = new LogEnds(directory);
        ends.publish();
        List<LogEnds.Entry> entries = IntStream.range(0, 600).mapToObj(unused -> ends.add(log)).toList();
        entries.subList(0, 599).forEach(entry -> entry.release(true));
        assertEquals(Optional.empty(), LogEnds.findLoss(directory, List.of(log)));
        entries.get(599).set(10);
        assertTrue(LogEnds.findLoss(directory, List.of(log)).isPresent());
    }
}
