// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.LogDamage;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The brokers 0, 1 and 2. Their logs have the offsets 0 to 15 in segments of four, with one record in each batch. */
abstract class ThreeReplicas implements LogRepair.Host {

    static final List<Long> ALL = LongStream.range(0, 16).boxed().toList();

    @TempDir
    Path directory;

    final MockTime time = new MockTime();
    List<Replica> replicas;
    Replica first;
    Replica second;
    Replica third;
    final Peers peers = (broker, id, offset, maxBytes, epoch) -> replicas.get(broker).serve(offset, maxBytes, epoch);
    private final Map<UnifiedLog, LogRepair> repairs = new HashMap<>();

    @BeforeEach
    void create() {
        replicas = IntStream.range(0, 3).mapToObj(id -> new Replica(directory.resolve("" + id), time)).toList();
        first = replicas.get(0);
        second = replicas.get(1);
        third = replicas.get(2);
    }

    @AfterEach
    void crash() {
        replicas.forEach(replica -> replica.stop(false));
    }

    /** The leader epoch changes at offset 8. */
    void write(Map<String, Object> config) throws IOException {
        for (Replica replica : replicas) {
            replica.config.putAll(config);
            replica.start();
            for (int base = 0; base < 16; base += 4) {
                if (base > 0) {
                    replica.log.roll();
                }
                replica.append(base / 8, base, base + 4);
                time.scheduler.tick();
            }
        }
    }

    void restartWithout(Replica replica, boolean clean, long... bases) throws IOException {
        replica.stop(clean);
        replica.delete(bases);
        replica.start();
    }

    /** Repairs as much as is possible at present. */
    void repair(Replica replica) throws IOException {
        LogRepair repair = repairs.computeIfAbsent(replica.log, log -> new LogRepair(log, peers, this, time));
        List<Integer> others = IntStream.range(0, 3).filter(id -> replicas.get(id) != replica).boxed().toList();
        for (int round = 0; round < 2; round++) {
            for (int steps = 0; repair.step(others); steps++) {
                assertTrue(steps < 20, "the repair does not end");
            }
            time.sleep(LogRepair.GIVE_UP_MS);
        }
    }

    /** The log has these offsets, also after a crash and after a clean shutdown. */
    void assertHas(Replica replica, List<Long> offsets) throws IOException {
        for (boolean clean : List.of(false, true, false)) {
            assertFalse(LogDamage.isDamaged(replica.log), () -> "" + replica.log.damage().gaps());
            assertEquals(offsets, replica.consume());
            restartWithout(replica, clean);
        }
    }

    static void assertRefuses(Replica replica) {
        assertThrows(NotLeaderOrFollowerException.class, replica::consume);
    }

    static List<Long> allBut(long from, long to) {
        return ALL.stream().filter(offset -> offset < from || offset >= to).toList();
    }

    /** Replaces the segments in a range by one with these offsets, as the cleaner does. */
    static void compact(Replica replica, long from, long to, long... kept) throws IOException {
        UnifiedLog log = replica.log;
        LogSegment cleaned = UnifiedLog.createNewCleanedSegment(log.dir(), log.config(), from);
        for (long offset : kept) {
            cleaned.append(offset,
                MemoryRecords.withRecords(offset, Compression.NONE, (int) offset / 8, replica.record(offset)));
        }
        cleaned.onBecomeInactiveSegment();
        log.replaceSegments(List.of(cleaned), log.logSegments(from, to));
    }

    @Override
    public void abortCleaning(UnifiedLog log) {
    }

    @Override
    public void beforeChange(UnifiedLog log) {
    }
}
