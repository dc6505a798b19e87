// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.Holes;
import io.rackspan.storage.ValidGaps;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Gaps between segments: those of a power cut end the log, and those of compaction do not. */
final class HolesTest extends LogOnDisk {

    private void restartWithShortSegment(long baseOffset, int batches) throws IOException {
        crash();
        keepBatches(baseOffset, batches);
        assertFalse(start(), "a hole ends the proof");
    }

    private void assertCrashesKeep(long endOffset) throws IOException {
        for (int i = 0; i < 2; i++) {
            crash();
            start();
            assertEquals(endOffset, log.logEndOffset());
        }
    }

    /** Replaces the first segment by an empty one, as the cleaner does if all of its records are superseded. */
    private void compactFirstSegment() throws IOException {
        LogSegment cleaned = UnifiedLog.createNewCleanedSegment(log.dir(), log.config(), 0);
        cleaned.onBecomeInactiveSegment();
        log.replaceSegments(List.of(cleaned), log.logSegments(0, 3));
    }

    @ParameterizedTest
    @CsvSource({"delete, 0, 0", "delete, 0, 2", "delete, 3, 0", "delete, 3, 1", "compact, 0, 0", "compact, 3, 2"})
    void logEndsBeforeItsHole(String cleanup, long segment, int batches) throws IOException {
        policy = cleanup;
        writeThreeSegments();
        recoveryPoint = segment;
        restartWithShortSegment(segment, batches);
        assertEquals(segment + batches, log.logEndOffset());
        append(0, segment + batches, 12);
        assertCrashesKeep(12);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void segmentsBehindAHoleAreKeptUnlessTheyAreFetchedAgain(boolean isLastCopy) throws IOException {
        writeThreeSegments();
        byte[] survived = Files.readAllBytes(file(6, ".log"));
        restartWithShortSegment(3, 1);
        Path aside = directory.resolve(name).resolve(Holes.SET_ASIDE);
        Holes.deleteRefetched(log);
        append(isLastCopy ? 1 : 0, 4, 9);
        assertTrue(Arrays.equals(survived, Files.readAllBytes(aside.resolve("6-0/00000000000000000006.log"))));
        Holes.deleteRefetched(log);
        assertEquals(isLastCopy, Files.exists(aside));
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 3, 4", "1, 1, 3, 4", "1, 2, 1, 9"})
    void onlyTheLogOfASingleReplicaKeepsItsHole(short at, int minRacks, int copies, long end) throws IOException {
        level = at;
        racks = minRacks;
        replicas = replicas.subList(0, copies);
        writeThreeSegments();
        restartWithShortSegment(3, 1);
        assertEquals(end, log.logEndOffset());
    }

    @ParameterizedTest
    @ValueSource(strings = {"compact", "delete"})
    void gapOfTheCleanerIsValidAndHidesNoLaterHole(String policyAtRestart) throws IOException {
        policy = "compact";
        writeThreeSegments();
        compactFirstSegment();
        policy = policyAtRestart;
        assertCrashesKeep(9);
        restartWithShortSegment(3, 1);
        assertEquals(4, log.logEndOffset());
    }

    @Test
    void fetchedGapIsValidUntilItGrows() throws IOException {
        writeThreeSegments();
        log.roll(Optional.of(20L));
        append(0, 20, 21);
        assertCrashesKeep(21);
        restartWithShortSegment(6, 2);
        assertEquals(8, log.logEndOffset());
    }

    @Test
    void truncatedGapExcusesNoHole() throws IOException {
        writeThreeSegments();
        log.roll(Optional.of(20L));
        append(0, 20, 21);
        log.truncateTo(9);
        append(1, 9, 12);
        log.roll();
        restartWithShortSegment(6, 4);
        assertEquals(10, log.logEndOffset());
    }

    @Test
    void gapsThatAnotherBuildMadeAreValid() throws IOException {
        policy = "compact";
        writeThreeSegments();
        log.close();
        log = load(true);
        compactFirstSegment();
        assertCrashesKeep(9);
        log.roll();
        assertCrashesKeep(9);
    }

    private void storeCleanedOffset(long offset) throws IOException {
        Files.writeString(directory.resolve(FlushedOffsets.CLEANED), "0\n1\norders 0 " + offset + "\n");
    }

    /** The file is from before the compaction in a backup, and after a crash that another build followed. */
    @ParameterizedTest
    @CsvSource({"compact, true", "delete, true", "delete, false"})
    void gapOfTheCleanerIsValidWithAnOldListOrWithoutOne(String policyAtRestart, boolean hasList) throws IOException {
        policy = "compact";
        writeThreeSegments();
        Path list = directory.resolve(name).resolve(ValidGaps.FILE_NAME);
        byte[] old = Files.readAllBytes(list);
        compactFirstSegment();
        storeCleanedOffset(3);
        Files.delete(list);
        if (hasList) {
            Files.write(list, old);
        }
        policy = policyAtRestart;
        assertCrashesKeep(9);
        assertEquals(List.of(), cleanerResets);
        restartWithShortSegment(3, 1);
        assertEquals(4, log.logEndOffset());
    }

    @Test
    void cleanedOffsetOfAFormerLogExcusesNoHole() throws IOException {
        writeThreeSegments();
        storeCleanedOffset(100);
        restartWithShortSegment(3, 1);
        assertEquals(4, log.logEndOffset());
        assertEquals(List.of(log.topicPartition()), cleanerResets);
    }

    @Test
    void gapIsKeptIfTheRecoveryPointsWereLost() throws IOException {
        writeThreeSegments();
        hasRecoveryPoints = false;
        restartWithShortSegment(3, 1);
        assertEquals(9, log.logEndOffset());
        assertEquals(9, log.recoveryPoint());
    }

    @Test
    void newDirectoryHasNotLostItsRecoveryPoints() throws IOException {
        hasRecoveryPoints = false;
        writeThreeSegments();
        assertTrue(new FlushedOffsets(directory.toString(), false).hasRecoveryPoints());
    }

    @ParameterizedTest
    @CsvSource({"101, 0, -1", "101, 1, 101", "1, 0, 1"})
    void nodeWithAnEmptiedMetadataLogForgetsAnotherLeader(int leader, int batches, int expected) throws IOException {
        name = "__cluster_metadata-0";
        writeThreeSegments();
        crash();
        keepBatches(0, batches);
        Files.writeString(directory.resolve("meta.properties"), "node.id=1\n");
        String state = "{\"leaderId\":%s,\"leaderEpoch\":4,\"votedId\":101}";
        Path file = Files.writeString(directory.resolve(name).resolve("quorum-state"), state.formatted(leader));
        log = load(false);
        assertEquals(state.formatted(expected), Files.readString(file));
    }

    @ParameterizedTest
    @CsvSource({"5, 4", "6, 9"})
    void metadataLogEndsBeforeAHoleThatNoSnapshotCovers(long snapshot, long expectedEnd) throws IOException {
        name = "__cluster_metadata-0";
        writeThreeSegments();
        crash();
        Files.createFile(file(snapshot, "-0000000000.checkpoint"));
        keepBatches(3, 1);
        log = load(false);
        assertEquals(expectedEnd, log.logEndOffset());
    }
}
