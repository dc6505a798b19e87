// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.SegmentList;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Segments that Kafka removes or shortens are no damage. */
final class HarmlessChangesTest extends ThreeReplicas {

    private Path list;

    @BeforeEach
    void write() throws IOException {
        write(Map.of());
        list = first.folder.toPath().resolve(SegmentList.FILE_NAME);
    }

    private void assertHarmless(List<Long> offsets) throws IOException {
        first.log.damage().files().check(true);
        assertFalse(SegmentList.hasNewLoss(first.folder));
        assertHas(first, offsets);
    }

    private void deleteBelow(long offset) throws IOException {
        first.log.maybeIncrementLogStartOffset(offset, LogStartOffsetIncrementReason.ClientRecordDeletion);
        first.log.deleteOldSegments();
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 12})
    void deletion(long offset) throws IOException {
        deleteBelow(offset);
        time.sleep(120_000);
        assertHarmless(allBut(0, offset));
    }

    @Test
    void powerCutThatLosesTheListAfterADeletion() throws IOException {
        byte[] old = Files.readAllBytes(list);
        deleteBelow(8);
        first.stop(false);
        Files.write(list, old);
        assertFalse(SegmentList.hasNewLoss(first.folder));
        first.start();
        assertHarmless(allBut(0, 8));
    }

    @Test
    void crashInTheMiddleOfARemoval() throws IOException {
        first.log.damage().beforeDeletion(8);
        restartWithout(first, false, 0);
        assertHarmless(allBut(0, 4));
        first.log.damage().beforeCompaction(first.log.logSegments(4, 12));
        restartWithout(first, false, 8);
        assertHarmless(List.of(4L, 5L, 6L, 7L, 12L, 13L, 14L, 15L));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 4, 6, 13})
    void truncationAndOtherSegmentsAfterIt(long offset) throws IOException {
        first.log.truncateTo(offset);
        first.append(2, offset, 15);
        first.log.roll();
        first.append(2, 15, 16);
        assertHarmless(ALL);
    }

    @Test
    void newStart() throws IOException {
        first.log.truncateFullyAndStartAt(20, Optional.empty());
        first.append(2, 20, 21);
        assertHarmless(List.of(20L));
    }

    @Test
    void compaction() throws IOException {
        compact(first, 0, 8);
        compact(first, 8, 12, 9);
        assertHarmless(List.of(9L, 12L, 13L, 14L, 15L));
        restartWithout(first, true, 8);
        assertRefuses(first);
    }

    @Test
    void renamedFolder() throws IOException {
        first.log.renameDir(UnifiedLog.logDeleteDirName(first.log.topicPartition()), false);
        first.log.delete();
        first.log.damage().files().check(true);
        assertEquals(List.of(), List.of(first.folder.getParentFile().list()));
    }

    /** Another build deletes the list when it loads the log. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void missingOrTornList(boolean isTorn) throws IOException {
        deleteBelow(4);
        time.sleep(120_000);
        first.stop(true);
        byte[] bytes = Files.readAllBytes(list);
        Files.delete(list);
        if (isTorn) {
            bytes[20]++;
            Files.write(list, bytes);
        }
        first.start();
        assertTrue(SegmentList.FILE_NAME.endsWith(".deleted"));
        assertHarmless(allBut(0, 4));
    }

    /** A copy of a running broker can have a list from before a compaction. */
    @Test
    void outdatedListHidesNoRecord() throws IOException {
        byte[] old = Files.readAllBytes(list);
        for (Replica replica : replicas) {
            compact(replica, 0, 12, 5, 9, 11);
        }
        time.sleep(120_000);
        first.stop(false);
        Files.write(list, old);
        first.start();
        repair(first);
        assertHas(first, second.consume());
    }
}
