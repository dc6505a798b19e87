// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.record.internal.SimpleRecord;

import io.rackspan.tools.verify.Finding.Kind;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Kafka's cleaner compacts each replica at other times. */
final class CompactedReplicaTest extends ThreeReplicas {

    @BeforeEach
    void useCompaction() {
        cleanup = COMPACTED;
    }

    private void writeTombstoneSegment() throws IOException {
        append(record("deleted", "v"));
        roll();
        append(record("deleted", null));
        roll();
        append(record("kept", "v"));
        roll();
    }

    private void expireTombstones(DiskReplica replica) throws Exception {
        replica.compact();
        time.sleep(2 * DiskReplica.TOMBSTONE_MS);
        replica.compact();
    }

    private void loseSegment(int broker, long baseOffset) throws IOException {
        replicas.get(broker).whileStopped(() -> Files.delete(replicas.get(broker).file(baseOffset, ".log")));
    }

    @Test
    void tombstoneMayBeMissingOnlyWithItsRecord() throws Exception {
        writeTombstoneSegment();
        expireTombstones(replicas.get(2));
        assertFindings();
        loseSegment(1, 1);
        assertTrue(verify().findings().contains(new Finding(1, Kind.MISSING, 1, 2)));
    }

    @Test
    void replicaThatMissedATombstoneIsNoSourceForARebuild() throws Exception {
        writeTombstoneSegment();
        expireTombstones(replicas.get(0));
        expireTombstones(replicas.get(2));
        loseSegment(1, 1);
        assertTrue(verify().findings().contains(new Finding(1, Kind.EXTRA, 0, 1)));
        replicas.get(2).copy(replicas.get(1), 0);
        assertTrue(verify().findings().contains(new Finding(2, Kind.EXTRA, 0, 1)));
        assertEquals(List.of(), verify().intact());
    }

    @Test
    void abortedRecordReplacesNothing() throws IOException {
        writeThreeSegments();
        appendInTransaction(7, record(16, "aborted"));
        endTransaction(7, false);
        append(record(21, "newer"));
        loseSegment(1, 6);
        assertFindings(new Finding(0, Kind.EXTRA, 6, 11), new Finding(1, Kind.MISSING, 6, 11),
            new Finding(2, Kind.EXTRA, 6, 11));
    }

    @Test
    void replicaThatWasCompactedWithoutItsTransactionIndexIsTheDamagedOne() throws Exception {
        appendInTransaction(7, record("a", "committed"));
        endTransaction(7, true);
        appendInTransaction(7, record("a", "aborted"));
        endTransaction(7, false);
        appendInTransaction(7, record("b", "committed"));
        endTransaction(7, true);
        roll();
        replicas.get(1).whileStopped(() -> Files.delete(replicas.get(1).file(0, ".txnindex")));
        for (DiskReplica replica : replicas) {
            replica.compact();
        }
        assertFindings(new Finding(1, Kind.MISSING, 0, 1), new Finding(1, Kind.NOT_ABORTED, 2, 3));
        assertEquals(List.of(0, 2), verify().intact());
        for (DiskReplica replica : replicas) {
            expireTombstones(replica); // The abort marker expires too.
        }
        assertTrue(verify().findings().contains(new Finding(1, Kind.EXTRA, 2, 3)));
        assertEquals(List.of(), verify().intact());
    }

    private void writeTransactionAndLaterRecord() throws IOException {
        appendInTransaction(7, record("a", "committed"));
        endTransaction(7, true);
        append(record("b", "later"));
        roll();
    }

    @Test
    void lostCommitMarkerIsFoundInTheReplicaAndInItsCopies() throws IOException {
        writeTransactionAndLaterRecord();
        DiskReplica bad = replicas.get(1);
        bad.whileStopped(() -> Damage.loseBatch(bad, 0, 1));
        assertFindings(new Finding(1, Kind.MISSING_MARKER, 1, 2));
        replicas.get(0).copy(bad, 0);
        assertEquals(List.of(2), verify().intact());
        replicas.get(2).copy(bad, 0);
        assertFindings(assigned.stream().map(id -> new Finding(id, Kind.MISSING_MARKER, 0, 1)).toArray(Finding[]::new));
    }

    @Test
    void markerAtAnotherOffsetIsNotLost() throws Exception {
        appendInTransaction(7, record("a", "committed"));
        append(record("b", "replaced"));
        endTransaction(7, true);
        append(record("b", "later"));
        roll();
        for (DiskReplica replica : replicas) {
            replica.compact();
        }
        DiskReplica bad = replicas.get(1);
        bad.whileStopped(() ->
            Damage.replace(bad, 0, 2, batch -> ByteBuffer.wrap(Damage.bytes(batch)).putLong(1).array()));
        assertTrue(verify().names(1));
        assertEquals(List.of(), verify().intact());
    }

    @Test
    void recordsOfAnOpenTransactionAreRequired() throws IOException {
        append(record("a", "first"));
        appendInTransaction(7, record("b", "open"));
        append(record("b", "later"));
        roll();
        assertFindings();
        replicas.get(1).whileStopped(() -> Damage.loseBatch(replicas.get(1), 0, 1));
        assertTrue(verify().findings().contains(new Finding(1, Kind.MISSING, 1, 2)));
    }

    @Test
    void tooManyKeysAreSampled() throws IOException {
        append(record("first", "v"));
        roll();
        append(IntStream.range(0, 5000).mapToObj(key -> record(key, "v")).toArray(SimpleRecord[]::new));
        roll();
        append(record("last", "v"));
        maxKeys = 200;
        assertFalse(verify().isSampled());
        loseSegment(1, 1);
        Result result = verify();
        assertTrue(result.isSampled());
        assertFalse(result.isComplete());
        assertEquals(Findings.MAX_RANGES, result.findings().stream().filter(found -> found.broker() == 1).count());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void cleanersAndProducersThatRunDuringTheCheckRaiseNoAlarm(int seed) throws Exception {
        Random random = new Random(seed);
        for (DiskReplica replica : replicas) {
            replica.responseBytes = 150 + random.nextInt(500);
            replica.beforeFetch = () -> {
                if (random.nextInt(12) == 0) {
                    change(random);
                }
            };
        }
        for (int round = 0; round < 8; round++) {
            change(random);
            assertFindings();
        }
    }

    private void change(Random random) throws Exception {
        for (int i = 0; i < 6; i++) {
            SimpleRecord[] records = random.ints(1 + random.nextInt(3), 0, 15)
                .mapToObj(key -> record(key, random.nextInt(4) == 0 ? null : "v" + end())).toArray(SimpleRecord[]::new);
            switch (random.nextInt(3)) {
                case 0 -> append(records);
                case 1 -> appendInTransaction(random.nextInt(2), records);
                default -> endTransaction(random.nextInt(2), random.nextBoolean());
            }
        }
        time.sleep(DiskReplica.TOMBSTONE_MS);
        DiskReplica replica = replicas.get(random.nextInt(3));
        replica.log.roll();
        replica.compact();
    }
}
