// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The damage of broker 0 hides what broker 1 lacks. A rebuild of broker 0 would delete the only copy. */
final class HiddenDamageTest extends ThreeReplicas {

    private DiskReplica damaged;

    @BeforeEach
    void write() throws IOException {
        writeThreeSegments();
        damaged = replicas.get(0);
        assigned = List.of(0, 1);
    }

    private void corrupt(long segment, long... offsets) throws IOException {
        damaged.whileStopped(() -> {
            for (long offset : offsets) {
                Damage.replace(damaged, segment, offset, batch -> {
                    byte[] bytes = Damage.bytes(batch);
                    bytes[bytes.length - 2]++;
                    return bytes;
                });
            }
        });
    }

    private void loseSegment(int broker, long segment) throws IOException {
        replicas.get(broker).whileStopped(() -> Files.delete(replicas.get(broker).file(segment, ".log")));
    }

    private void assertIntact(Integer... expected) {
        Result result = verify();
        assertTrue(result.names(0), result::toString);
        assertEquals(Map.of(), result.unchecked());
        assertEquals(List.of(expected), result.intact(), result::toString);
    }

    @ParameterizedTest
    @CsvSource({"true, 6", "false, 6", "true, 0", "false, 0"})
    void gapOrLaterStartInACorruptRangeLeavesNoneIntact(boolean isCompacted, long segment) throws IOException {
        cleanup = isCompacted ? COMPACTED : cleanup;
        corrupt(segment, segment, segment + 2, segment + 4);
        assertIntact(1);
        loseSegment(1, segment);
        assertIntact();
        assigned = List.of(0, 1, 2);
        loseSegment(2, segment);
        assertIntact();
    }

    @Test
    void readableReplicaShowsThatAGapIsCompaction() throws Exception {
        cleanup = COMPACTED;
        append(record(16, "newer"), record(17, "newer"), record(18, "newer"));
        roll();
        replicas.get(1).compact();
        corrupt(6, 6, 8);
        assertIntact();
        assigned = List.of(0, 1, 2);
        assertIntact(1, 2);
    }

    @Test
    void gapBehindTheLastReportedDamageLeavesNoneIntact() throws IOException {
        cleanup = COMPACTED;
        roll();
        for (int key = 0; key < 2 * Findings.MAX_RANGES + 4; key++) {
            append(record("key" + key, "v"));
        }
        roll();
        for (int place = 0; place < Findings.MAX_RANGES; place++) {
            corrupt(18, 18 + 2 * place);
        }
        assertIntact(1);
        long last = end() - 1;
        replicas.get(1).whileStopped(() -> Damage.loseBatch(replicas.get(1), 18, last));
        assertIntact();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shorterEndThanAnUnreadableOneLeavesNoneIntact(boolean isCompacted) throws IOException {
        cleanup = isCompacted ? COMPACTED : cleanup;
        byte[] bytes = Files.readAllBytes(damaged.file(12, ".log"));
        ByteBuffer.wrap(bytes).putInt(bytes.length / 3 * 2 + Long.BYTES, 0); // The length of the last batch.
        Files.write(damaged.file(12, ".log"), bytes);
        assertIntact(1);
        replicas.get(1).log.truncateTo(16);
        assertEquals(Set.of(1), verify().unchecked().keySet());
        damaged.log.updateHighWatermark(17); // Each fetch now fails to find its position.
        assertIntact();
    }

    @Test
    void gapInAWronglyAbortedTransactionLeavesNoneIntact() throws IOException {
        cleanup = COMPACTED;
        appendInTransaction(7, record("a", "committed"));
        endTransaction(7, true);
        appendInTransaction(7, record("b", "aborted"));
        endTransaction(7, false);
        roll();
        byte[] index = Files.readAllBytes(damaged.file(12, ".txnindex"));
        index[Damage.FIRST_OFFSET_BYTE] = 18;
        damaged.whileStopped(() -> Files.write(damaged.file(12, ".txnindex"), index));
        assertIntact(1);
        replicas.get(1).whileStopped(() -> Damage.loseBatch(replicas.get(1), 12, 18));
        assertIntact();
    }
}
