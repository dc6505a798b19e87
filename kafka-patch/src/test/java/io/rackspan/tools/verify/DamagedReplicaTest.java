// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import io.rackspan.tools.verify.Finding.Kind;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Damages the files of broker 1, which alone must be named unless the logs allow another explanation. */
final class DamagedReplicaTest extends ThreeReplicas {

    private static final long DAY_MS = 86_400_000;

    private DiskReplica bad;

    @BeforeEach
    void write() throws IOException {
        writeThreeSegments();
        bad = replicas.get(1);
    }

    private void assertNamed(long offset, boolean mayBeAmbiguous, String damage) {
        Result result = verify();
        assertEquals(result.isAmbiguous() ? List.of() : List.of(0, 2), result.intact(), () -> damage + ": " + result);
        assertTrue(!result.isAmbiguous() || mayBeAmbiguous, () -> damage + ": " + result);
        // A shifted batch can be blamed on its neighbour.
        assertTrue(result.findings().stream().anyMatch(new Finding(1, Kind.CORRUPT, offset - 1, offset + 3)::overlaps),
            () -> damage + ": " + result);
    }

    @ParameterizedTest
    @CsvSource({"false, 1000", "false, 100", "true, 1000", "true, 100"})
    void everyChangedByteIsFound(boolean isCompacted, int responseBytes) throws IOException {
        cleanup = isCompacted ? COMPACTED : cleanup;
        bad.responseBytes = responseBytes;
        for (int base = 0; base < 18; base += 6) {
            Path file = bad.file(base, ".log");
            byte[] original = Files.readAllBytes(file);
            for (int position = 0; position < original.length; position++) {
                int inBatch = position % (original.length / 3);
                for (int bit = 0; bit < (inBatch <= 16 ? 8 : 1); bit++) { // The checksum starts after byte 16.
                    byte[] changed = original.clone();
                    changed[position] ^= (byte) (1 << bit);
                    Files.write(file, changed, StandardOpenOption.WRITE);
                    int offset = base + position * 3 / original.length * 2;
                    // A changed offset or length can look like compaction, and any leader epoch can be right.
                    boolean mayBeAmbiguous = inBatch < 16 && (isCompacted || inBatch >= 12);
                    assertNamed(offset, mayBeAmbiguous,
                        "bit " + bit + " of byte " + inBatch + " of batch " + offset);
                }
            }
            Files.write(file, original);
        }
        assertFindings();
    }

    @Test
    void checksumsOfASingleReplicaAreCheckedBeyondTheFirstDamage() throws IOException {
        assigned = List.of(1);
        for (int base : List.of(0, 12)) {
            byte[] bytes = Files.readAllBytes(bad.file(base, ".log"));
            bytes[bytes.length / 2]++;
            Files.write(bad.file(base, ".log"), bytes);
        }
        assertFindings(new Finding(1, Kind.CORRUPT, 2, 4), new Finding(1, Kind.CORRUPT, 14, 16));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cutAndPaddedSegmentsAreFound(boolean isCompacted) throws IOException {
        cleanup = isCompacted ? COMPACTED : cleanup;
        Path file = bad.file(6, ".log");
        byte[] original = Files.readAllBytes(file);
        int batch = original.length / 3;
        for (int change : List.of(-batch, -10, 5, 4096)) {
            bad.whileStopped(() -> Files.write(file, Arrays.copyOf(original, original.length + change)));
            assertNamed(10, isCompacted && change == -batch, change + " bytes");
        }
        bad.whileStopped(() -> Files.write(Files.write(file, original),
            Arrays.copyOfRange(original, 2 * batch, 3 * batch), StandardOpenOption.APPEND));
        assertNamed(12, false, "a repeated batch");
        bad.whileStopped(() -> Files.delete(file));
        assertNamed(8, isCompacted, "a lost segment");
        assertTrue(verify().findings().contains(new Finding(1, Kind.MISSING, 6, 12)));
    }

    @Test
    void holeInEveryReplicaLeavesNoneIntact() throws IOException {
        for (DiskReplica replica : replicas) {
            replica.whileStopped(() -> Files.delete(replica.file(6, ".log")));
        }
        assertFindings(assigned.stream().map(id -> new Finding(id, Kind.MISSING, 6, 12)).toArray(Finding[]::new));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void majorityDoesNotDecideBetweenValidBatches(boolean isCompacted) throws IOException {
        cleanup = isCompacted ? COMPACTED : cleanup;
        DiskReplica leader = replicas.get(0);
        leader.log.truncateTo(16);
        leader.log.appendAsFollower(
            MemoryRecords.withRecords(16, Compression.NONE, 0, record(26, "v"), record(27, "other")), 0);
        leader.log.updateHighWatermark(18);
        assertFindings(new Finding(0, Kind.DIFFERENT, 16, 18), new Finding(1, Kind.CONTRADICTED, 16, 18),
            new Finding(2, Kind.CONTRADICTED, 16, 18));
        assertEquals(List.of(), verify().intact());
        assigned = List.of(0, 1);
        assertEquals(List.of(), verify().intact());
    }

    @Test
    void lostTransactionIndexIsFound() throws IOException {
        appendInTransaction(7, record("a", "aborted"));
        endTransaction(7, false);
        appendInTransaction(7, record("a", "committed"));
        endTransaction(7, true);
        appendInTransaction(7, record("a", "open"));
        assertFindings();
        bad.whileStopped(() -> Files.delete(bad.file(12, ".txnindex")));
        assertFindings(new Finding(1, Kind.NOT_ABORTED, 18, 19));
    }

    @Test
    void markerDecidesBetweenTransactionIndexes() throws IOException {
        appendInTransaction(7, record("a", "committed"));
        endTransaction(7, true);
        appendInTransaction(7, record("a", "aborted"));
        endTransaction(7, false);
        byte[] index = Files.readAllBytes(bad.file(12, ".txnindex"));
        index[Damage.FIRST_OFFSET_BYTE] = 18;
        bad.whileStopped(() -> Files.write(bad.file(12, ".txnindex"), index));
        assertFindings(new Finding(1, Kind.NOT_COMMITTED, 18, 19));
        assigned = List.of(1);
        assertFindings(new Finding(1, Kind.NOT_COMMITTED, 18, 19));
    }

    @Test
    void indexThatMisleadsOnlySomeFetchesIsFound() throws IOException {
        for (int transaction = 0; transaction < 2; transaction++) {
            appendInTransaction(7, record("a", "aborted"));
            endTransaction(7, false);
            roll();
        }
        byte[] index = Files.readAllBytes(bad.file(20, ".txnindex"));
        index[Damage.FIRST_OFFSET_BYTE] = 19;
        bad.whileStopped(() -> Files.write(bad.file(20, ".txnindex"), index));
        assertFindings(new Finding(1, Kind.NOT_ABORTED, 20, 21));
    }

    @Test
    void lostStartIsFoundUnlessRetentionExplainsIt() throws IOException {
        bad.whileStopped(() -> Files.delete(bad.file(0, ".log")));
        cleanup = new Target.Cleanup(false, DAY_MS, 1 << 20, false);
        assertFindings(new Finding(0, Kind.EXTRA, 0, 6), new Finding(1, Kind.MISSING_START, 0, 6),
            new Finding(2, Kind.EXTRA, 0, 6));
        cleanup = new Target.Cleanup(false, DAY_MS, bad.log.size() * 3 / 2, false);
        assertTrue(verify().names(1));
        cleanup = new Target.Cleanup(false, DAY_MS, bad.log.size(), false);
        assertFindings();
        cleanup = new Target.Cleanup(false, -1, -1, true);
        assertFindings();
        assertEquals(List.of(0, 2), verify().intact());
        cleanup = new Target.Cleanup(false, DAY_MS, -1, false);
        time.sleep(DAY_MS);
        assertFindings();
    }

    @Test
    void recordsThatAreDeletedDuringTheCheckAreNotMissing() {
        for (DiskReplica replica : replicas) {
            replica.responseBytes = 100;
            replica.beforeFetch = () -> replicas.forEach(each -> each.log.maybeIncrementLogStartOffset(
                Math.min(18, each.start() + 1), LogStartOffsetIncrementReason.ClientRecordDeletion));
        }
        assertFindings();
    }

    @Test
    void replicaThatStopsRespondingIsNeitherIntactNorDamaged() {
        for (int fetches = 0; fetches < 4; fetches++) {
            bad.fetchesLeft = fetches;
            Result result = verify();
            assertEquals(List.of(), result.findings());
            assertEquals(Set.of(1), result.unchecked().keySet());
            assertEquals(List.of(), result.intact());
        }
        assertEquals(Set.of(1, 2), verify(List.of(0)).unchecked().keySet());
    }

    @Test
    void laggingBrokerIsAwaitedOnce() throws IOException {
        bad.log.updateHighWatermark(4);
        bad.beforeFetch = () -> bad.log.updateHighWatermark(bad.log.highWatermark() + 2);
        assertFindings();
        bad.beforeFetch = () -> bad.log.updateHighWatermark(4);
        long began = time.milliseconds();
        assertEquals(Set.of(1), verify().unchecked().keySet());
        assertEquals(Set.of(1), verify().unchecked().keySet());
        assertEquals(TIMEOUT_MS, time.milliseconds() - began);
    }
}
