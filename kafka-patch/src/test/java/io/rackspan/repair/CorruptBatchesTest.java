// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.storage.internals.log.LogCleaningAbortedException;

import io.rackspan.storage.Holes;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A read that meets a corrupt batch is refused, and the batch is copied again. */
final class CorruptBatchesTest extends ThreeReplicas {

    private static void corrupt(Replica replica, int offset, String how) throws IOException {
        replica.edit(offset - offset % 4, data -> {
            int size = data.length / 4;
            int at = offset % 4 * size;
            ByteBuffer bytes = ByteBuffer.wrap(data);
            switch (how) {
                case "value" -> data[at + size - 2]++;
                case "zeros" -> Arrays.fill(data, at, at + size, (byte) 0);
                case "long" -> bytes.putInt(at + 8, 1 << 30);
                case "short" -> bytes.putInt(at + 8, 30);
                case "raised" -> bytes.putLong(at, offset + 1);
                default -> bytes.putLong(at, offset - 1);
            }
            return data;
        });
        replica.log.damage().reads().age();
        replica.log.damage().reads().age();
    }

    @ParameterizedTest
    @CsvSource({"5, value", "13, value", "15, value", "4, zeros", "6, zeros", "4, long", "7, long", "14, long",
        "5, short", "5, raised", "7, raised", "6, lowered", "4, lowered"})
    void batchIsCopiedAgain(int offset, String how) throws IOException {
        write(Map.of());
        corrupt(first, offset, how);
        assertRefuses(first);
        repair(first);
        assertHas(first, ALL);
        assertFalse(new File(first.folder, Holes.SET_ASIDE).exists());
    }

    @Test
    void corruptBatchesOfOthersAreNotCopied() throws IOException {
        write(Map.of());
        corrupt(first, 5, "value");
        corrupt(second, 5, "value");
        corrupt(third, 6, "value");
        assertRefuses(first);
        repair(first);
        assertHas(first, ALL);
    }

    @ParameterizedTest
    @CsvSource({"delete, value", "delete, zeros", "compact, value"})
    void lastCopyIsSetAsideAndItsValidBatchesStay(String policy, String how) throws IOException {
        write(Map.of("cleanup.policy", policy));
        for (Replica replica : replicas) {
            corrupt(replica, 5, how);
        }
        assertRefuses(first);
        repair(first);
        assertHas(first, allBut(5, 6));
        assertTrue(new File(first.folder, Holes.SET_ASIDE).exists());
    }

    @Test
    void cleanerDoesNotGiveACorruptBatchANewChecksum() throws IOException {
        write(Map.of("cleanup.policy", "compact"));
        corrupt(first, 5, "value");
        assertThrows(LogCleaningAbortedException.class, () -> compact(first, 0, 8, 5));
        repair(first);
        assertHas(first, ALL);
    }

    @Test
    void coordinatorWaitsForTheRepair() throws IOException {
        write(Map.of("cleanup.policy", "compact"));
        restartWithout(first, true, 4);
        assertThrows(NotLeaderOrFollowerException.class, () -> first.log.damage().reads().load(0, 1000, () -> false));
        var loaded = first.log.damage().reads().load(4, 1, () -> {
            try {
                repair(first);
                return true;
            } catch (IOException e) {
                return false;
            }
        });
        assertEquals(4, loaded.records.batches().iterator().next().baseOffset());
    }
}
