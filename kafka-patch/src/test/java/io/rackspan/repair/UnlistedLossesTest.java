// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import io.rackspan.storage.LogDamage;
import io.rackspan.storage.SegmentList;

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

/** The first replica has no list of segments, as after an upgrade. */
final class UnlistedLossesTest extends ThreeReplicas {

    private void stopWithoutList(boolean clean) throws IOException {
        time.sleep(120_000);
        first.stop(clean);
        Files.deleteIfExists(first.folder.toPath().resolve(SegmentList.FILE_NAME));
    }

    private void assertRepaired(List<Long> offsets) throws IOException {
        first.start();
        assertEquals(offsets.get(0), first.log.logStartOffset());
        assertRefuses(first);
        repair(first);
        assertHas(first, offsets);
    }

    @ParameterizedTest
    @CsvSource({"delete, true, 0, 4", "delete, false, 0, 0", "compact, true, 0, 0", "delete, true, 4, 8",
        "delete, true, 0, 8"})
    void deletedSegmentsAreCopied(String policy, boolean clean, long one, long other) throws IOException {
        write(Map.of("cleanup.policy", policy));
        stopWithoutList(clean);
        first.delete(one, other);
        assertRepaired(ALL);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 140})
    void cutSegmentIsCopied(int bytes) throws IOException {
        write(Map.of());
        stopWithoutList(true);
        first.edit(4, data -> Arrays.copyOf(data, bytes));
        assertRepaired(ALL);
    }

    @Test
    void lossBehindRetentionIsCopiedFromTheFormerStart() throws IOException {
        write(Map.of());
        first.log.maybeIncrementLogStartOffset(4, LogStartOffsetIncrementReason.SegmentDeletion);
        first.log.deleteOldSegments();
        stopWithoutList(true);
        first.delete(4);
        assertRepaired(allBut(0, 4));
    }

    @Test
    void startInsideABatchIsCopied() throws IOException {
        for (Replica replica : replicas) {
            replica.start();
            replica.append(MemoryRecords.withRecords(0, Compression.NONE, 0, replica.record(0), replica.record(1)));
            replica.log.roll();
            replica.append(0, 2, 4);
            replica.log.maybeIncrementLogStartOffset(1, LogStartOffsetIncrementReason.ClientRecordDeletion);
            replica.storedStart = 1;
        }
        stopWithoutList(true);
        first.delete(0);
        first.start();
        repair(first);
        assertEquals(1, first.log.logStartOffset());
        assertHas(first, ALL.subList(0, 4));
    }

    @Test
    void lossOfTheLeaderEpochsHidesNothing() throws IOException {
        write(Map.of());
        stopWithoutList(true);
        first.delete(0);
        Files.delete(first.folder.toPath().resolve("leader-epoch-checkpoint"));
        assertRepaired(ALL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"compact", "delete"})
    void presentOrFormerCompactionIsNoLoss(String policy) throws IOException {
        write(Map.of("cleanup.policy", policy));
        compact(first, 0, 12, 5);
        if (policy.equals("delete")) {
            Files.writeString(first.folder.toPath().resolveSibling("cleaner-offset-checkpoint"), "0\n1\norders 0 12\n");
        }
        stopWithoutList(true);
        first.start();
        assertHas(first, List.of(5L, 12L, 13L, 14L, 15L));
    }

    @Test
    void newStartIsNoLoss() throws IOException {
        write(Map.of());
        first.log.truncateFullyAndStartAt(20, Optional.empty());
        stopWithoutList(true);
        first.start();
        first.append(2, 20, 21);
        stopWithoutList(false);
        first.start();
        assertHas(first, List.of(20L));
    }

    @Test
    void tieredStartIsNoLoss() throws IOException {
        write(Map.of("remote.storage.enable", true, "retention.ms", -1));
        stopWithoutList(true);
        first.delete(0);
        first.start();
        assertFalse(LogDamage.isDamaged(first.log));
    }
}
