// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.LogCleaningAbortedException;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import io.rackspan.storage.LogDamage;
import io.rackspan.storage.SegmentList;
import io.rackspan.storage.ValidGaps.Gap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A replica whose segments were deleted or cut hides that from nobody, and copies the records again. */
final class MissingSegmentsTest extends ThreeReplicas {

    @ParameterizedTest
    @CsvSource({"delete, true, 0, 4", "delete, false, 0, 4", "delete, true, 4, 4", "delete, false, 8, 8",
        "delete, true, 0, 8", "compact, true, 0, 0", "compact, false, 4, 8"})
    void deletedSegmentsAreCopied(String policy, boolean clean, long one, long other) throws IOException {
        write(Map.of("cleanup.policy", policy));
        first.stop(clean);
        first.delete(one, other);
        assertTrue(SegmentList.hasNewLoss(first.folder));
        first.start();
        restartWithout(first, !clean);
        assertEquals(0, first.log.logStartOffset());
        assertEquals(16, first.log.logEndOffset());
        assertRefuses(first);
        assertThrows(NotLeaderOrFollowerException.class, () -> first.log.fetchOffsetByTimestamp(0, Optional.empty()));
        assertEquals(12, first.read(12, FetchIsolation.TXN_COMMITTED).fetchOffsetMetadata.messageOffset);
        repair(first);
        assertHas(first, ALL);
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "true, 100", "false, 100", "true, 140"})
    void cutSegmentIsCopied(boolean clean, int bytes) throws IOException {
        write(Map.of());
        first.stop(clean);
        first.edit(4, data -> Arrays.copyOf(data, bytes));
        first.start();
        assertRefuses(first);
        repair(first);
        assertHas(first, ALL);
    }

    @Test
    void longLossIsCopiedInSegmentsOfTheUsualSize() throws IOException {
        write(Map.of("internal.segment.bytes", 300));
        restartWithout(first, true, 0, 4, 8);
        repair(first);
        assertEquals(4, first.log.numberOfSegments());
        assertHas(first, ALL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete", "compact"})
    void damagedReplicasCompleteEachOther(String policy) throws IOException {
        write(Map.of("cleanup.policy", policy));
        restartWithout(first, true, 0, 4);
        restartWithout(second, true, 4, 8);
        restartWithout(third, true, 0, 8);
        for (Replica replica : replicas) {
            repair(replica);
            assertHas(replica, ALL);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, delete", "4, delete", "4, compact"})
    void recordsAreGivenUpOnlyWhenEveryReplicaHasAnswered(long base, String policy) throws IOException {
        write(Map.of("cleanup.policy", policy));
        for (Replica replica : replicas) {
            restartWithout(replica, false, base);
        }
        third.isDown = true;
        repair(first);
        assertEquals(0, first.log.logStartOffset());
        assertRefuses(first);
        third.isDown = false;
        repair(first);
        assertEquals(base == 0 ? 4 : 0, first.log.logStartOffset());
        assertHas(first, allBut(base, base + 4));
    }

    @Test
    void recordsOfAnotherHistoryAreNotCopied() throws IOException {
        write(Map.of());
        second.log.truncateTo(6);
        second.append(0, 6, 12);
        third.log.truncateTo(10);
        restartWithout(first, true, 8);
        repair(first);
        assertHas(first, allBut(10, 12));
    }

    @Test
    void replicaWithALaterStartGivesWhatItHas() throws IOException {
        write(Map.of());
        for (Replica replica : List.of(second, third)) {
            replica.log.maybeIncrementLogStartOffset(2, LogStartOffsetIncrementReason.SegmentDeletion);
        }
        restartWithout(first, true, 0);
        repair(first);
        assertHas(first, allBut(0, 2));
    }

    /** The transaction begins at offset 2, and its abort marker is at offset 5. */
    @ParameterizedTest
    @CsvSource({"4, .log", "0, .log", "4, .txnindex", "-1, .txnindex"})
    void abortedRecordsStayAborted(long base, String lost) throws IOException {
        for (Replica replica : replicas) {
            replica.start();
            replica.append(0, 0, 2);
            replica.append(MemoryRecords.withTransactionalRecords(2, Compression.NONE, 7, (short) 0, 0, 0,
                replica.record(2)));
            replica.append(0, 3, 4);
            replica.log.roll();
            replica.append(0, 4, 5);
            replica.append(MemoryRecords.withEndTransactionMarker(5, 0, 0, 7, (short) 0,
                new EndTransactionMarker(ControlRecordType.ABORT, 0)));
            if (base >= 0) {
                replica.log.roll();
            }
            replica.append(0, 6, 8);
        }
        first.stop(true);
        Files.delete(first.file(base < 0 ? 4 : base, lost));
        first.start();
        assertThrows(NotLeaderOrFollowerException.class, () -> first.read(0, FetchIsolation.TXN_COMMITTED));
        repair(first);
        assertEquals(List.of(2L), first.read(0, FetchIsolation.TXN_COMMITTED).abortedTransactions.orElseThrow().stream()
            .map(aborted -> aborted.firstOffset()).toList());
        assertHas(first, ALL.subList(0, 8));
    }

    /** The other replica has removed a record at offset 1 and its tombstone at offset 5. */
    @Test
    void compactedLogIsCopiedFromOneReplica() throws IOException {
        write(Map.of("cleanup.policy", "compact"));
        compact(second, 0, 8, 3, 7);
        restartWithout(first, true, 4);
        assertThrows(LogCleaningAbortedException.class, () -> compact(first, 0, 12, 11));
        repair(first);
        assertHas(first, second.consume());
    }

    @Test
    void retentionPassesMissingRecordsOnlyWithLaterOnes() throws IOException {
        write(Map.of("retention.ms", 1000));
        time.sleep(2000);
        first.log.truncateTo(9);
        first.append(1, 9, 16);
        restartWithout(first, true, 4);
        first.log.deleteOldSegments();
        assertEquals(0, first.log.logStartOffset());
        time.sleep(2000);
        first.log.deleteOldSegments();
        assertHas(first, List.of());
    }

    @Test
    void truncationIntoTheLossKeepsTheRestOfIt() throws IOException {
        write(Map.of());
        restartWithout(first, true, 4);
        first.log.truncateTo(6);
        assertEquals(List.of(new Gap(4, 6)), first.log.damage().gaps());
        first.append(0, 6, 8);
        assertRefuses(first);
        repair(first);
        assertHas(first, ALL.subList(0, 8));
    }

    @ParameterizedTest
    @ValueSource(longs = {5, 7, 11})
    void tieredLogDropsWhatIsUploaded(long uploaded) throws IOException {
        write(Map.of("remote.storage.enable", true, "retention.ms", -1));
        restartWithout(first, true, 4);
        first.log.updateHighestOffsetInRemoteStorage(uploaded);
        repair(first);
        assertFalse(LogDamage.isDamaged(first.log));
        long start = Math.min(8, uploaded + 1);
        assertEquals(List.of(0L, start), List.of(first.log.logStartOffset(), first.log.localLogStartOffset()));
        assertEquals(start, first.read(start, FetchIsolation.LOG_END).fetchOffsetMetadata.messageOffset);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 4, 12, -1})
    void openFilesAreWrittenAgainWithoutAnotherReplica(long base) throws IOException {
        write(Map.of());
        second.isDown = true;
        third.isDown = true;
        first.log.damage().files().check(false);
        if (base < 0) {
            Utils.delete(first.folder);
        } else {
            first.delete(base);
        }
        first.log.damage().files().check(true);
        assertEquals(ALL, first.consume());
        repair(first);
        assertTrue(first.log.partitionMetadataFile().orElseThrow().exists());
        assertHas(first, ALL);
        assertEquals(0, first.log.leaderEpochCache().epochForOffset(7).orElseThrow());
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 12})
    void openFileThatWasCutIsCopied(long base) throws IOException {
        write(Map.of());
        first.edit(base, data -> Arrays.copyOf(data, 100));
        first.log.damage().files().check(true);
        assertRefuses(first);
        repair(first);
        assertHas(first, ALL);
    }

    @Test
    void retentionSurvivesAnOpenFileThatWasDeleted() throws IOException {
        write(Map.of());
        first.delete(0);
        first.log.maybeIncrementLogStartOffset(4, LogStartOffsetIncrementReason.ClientRecordDeletion);
        first.log.deleteOldSegments();
        assertHas(first, allBut(0, 4));
    }
}
