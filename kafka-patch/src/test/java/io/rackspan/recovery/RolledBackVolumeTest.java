// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** Broker 1 has written offsets 0 to 4 under broker epoch 10. A rollback keeps the inodes, as a snapshot does. */
final class RolledBackVolumeTest extends LogOnDisk {

    private final Uuid directoryId = Uuid.randomUuid();
    private final Map<Path, byte[]> snapshot = new HashMap<>();
    private final BrokerRegistrationRequestData registration = new BrokerRegistrationRequestData();
    private LogReporter broker;

    @TempDir
    private Path memory;

    @BeforeEach
    void write() throws IOException {
        Files.writeString(directory.resolve("meta.properties"), "");
        writeRecoveryPoint(0);
        restart(10);
        append(0, 0, 5);
    }

    /** Returns the broker epochs that the proof covers. */
    private List<Long> restart(long epoch) throws IOException {
        if (log != null) {
            log.closeHandlers();
        }
        Map<String, Uuid> directories = Map.of(directory.toString(), directoryId);
        CleanShutdownFileHandler marker = new CleanShutdownFileHandler(directory.toString());
        broker = new LogReporter(1, () -> directories, partition -> log, marker.exists(), () -> { }, memory);
        broker.addTo(registration.setPreviousBrokerEpoch(marker.read().orElse(-1)));
        logs = new LocalLogs(directories.keySet(), marker.exists(), UnifiedLog::truncateTo, (folder, partition) -> { },
            new LogDirFailureChannel(1));
        logs.copyEndsTo(broker.memoryEnds());
        log = load(marker.exists());
        Files.deleteIfExists(directory.resolve(CleanShutdownFileHandler.CLEAN_SHUTDOWN_FILE_NAME));
        logs.recover(List.of(log), image());
        broker.checkRecoveredLogs(image(), logs.foundAllLogs());
        broker.start(epoch);
        return new DiskState(directories).previous().orElseThrow().epochs();
    }

    private void stopCleanly(long epoch) throws Exception {
        log.flush(true);
        log.close();
        writeRecoveryPoint(log.logEndOffset());
        new CleanShutdownFileHandler(directory.toString()).write(epoch);
        broker.afterShutdown();
    }

    private void writeRecoveryPoint(long offset) throws IOException {
        Files.writeString(directory.resolve(Checkpoints.RECOVERY_POINTS), "0\n1\norders 0 " + offset + "\n");
    }

    private static List<Path> files(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(file -> Files.isRegularFile(file) && !file.endsWith("meta.properties")).toList();
        }
    }

    private void takeSnapshot() throws IOException {
        for (Path file : files(directory)) {
            snapshot.put(file, Files.readAllBytes(file));
        }
    }

    private void copyBack() throws IOException {
        log.closeHandlers();
        for (Map.Entry<Path, byte[]> file : snapshot.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }

    private void rollBack() throws IOException {
        for (Path file : files(directory)) {
            if (!snapshot.containsKey(file)) {
                Files.delete(file);
            }
        }
        copyBack();
    }

    @Test
    void crashesAndCleanStopsKeepTheProofAndLeaveNoFiles() throws Exception {
        assertEquals(List.of(10L, 20L), restart(20));
        append(1, 5, 9);
        log.truncateTo(7);
        assertEquals(List.of(10L, 20L, 30L), restart(30));
        assertEquals(1, files(memory).size());
        stopCleanly(30);
        assertEquals(List.of(), files(memory));
        assertEquals(List.of(10L, 20L, 30L, 40L), restart(40));
        assertEquals(30, registration.previousBrokerEpoch());
    }

    @Test
    void deletingAllRecordsKeepsTheProof() throws IOException {
        log.updateHighWatermark(5);
        log.maybeIncrementLogStartOffset(5, LogStartOffsetIncrementReason.ClientRecordDeletion);
        log.deleteOldSegments();
        assertEquals(List.of(10L, 20L), restart(20));
    }

    @Test
    void aRollbackAfterACrashEndsIt() throws IOException {
        takeSnapshot();
        append(0, 5, 6);
        rollBack();
        assertEquals(List.of(20L), restart(20));
    }

    @Test
    void aRollbackToALongerLogEndsIt() throws IOException {
        takeSnapshot();
        log.truncateTo(2);
        append(1, 2, 4);
        rollBack();
        assertEquals(List.of(20L), restart(20));
    }

    @Test
    void aRollbackAfterACleanStopEndsIt() throws Exception {
        takeSnapshot();
        append(0, 5, 6);
        stopCleanly(10);
        rollBack();
        assertEquals(List.of(20L), restart(20));
    }

    @Test
    void aBackupThatIsCopiedOverACleanStopMakesItUnclean() throws Exception {
        takeSnapshot();
        append(0, 5, 6);
        stopCleanly(10);
        copyBack();
        assertEquals(List.of(20L), restart(20));
        assertEquals(-1, registration.previousBrokerEpoch());
    }

    @Test
    void theSnapshotOfAStoppedBrokerProvesNothingAboutLaterProcesses() throws Exception {
        stopCleanly(10);
        takeSnapshot();
        restart(20);
        append(0, 5, 6);
        rollBack();
        assertFalse(restart(30).contains(20L));
    }

    @Test
    void aLinkInPlaceOfTheFileIsNotFollowed() throws IOException {
        Path file = files(memory).get(0);
        Files.createSymbolicLink(file, Files.move(file, memory.resolve("elsewhere")));
        assertEquals(List.of(20L), restart(20));
    }

    @Test
    void withoutSharedMemoryOnlyACleanStopKeepsTheProof() throws Exception {
        memory = memory.resolve("missing");
        assertEquals(List.of(20L), restart(20));
        assertEquals(List.of(30L), restart(30));
        stopCleanly(30);
        assertEquals(List.of(30L, 40L), restart(40));
    }
}
