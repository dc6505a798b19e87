// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Random histories on Kafka's logs: damage, then compaction, retention, leader changes and new replicas that copy the
 * leader. A replica is good until it is damaged or follows a leader that is not good. The environment variable
 * VERIFY_SEEDS sets the number of histories.
 */
final class SeededDamageTest extends ThreeReplicas {

    private static final int SEEDS = Integer.parseInt(System.getenv().getOrDefault("VERIFY_SEEDS", "65"));
    private static final long ROUND_MS = 180_000;
    private static final long RETENTION_MS = 6 * ROUND_MS;
    private static final int PRODUCERS = 3;
    private static final List<Target.Cleanup> CLEANUPS = List.of(COMPACTED, COMPACTED,
        new Target.Cleanup(true, RETENTION_MS, -1, false), new Target.Cleanup(false, RETENTION_MS, -1, false),
        new Target.Cleanup(false, -1, 3000, false));
    private static final Map<String, Integer> OUTCOMES = new TreeMap<>();

    private final Set<Integer> bad = new HashSet<>();
    private final List<String> history = new ArrayList<>();
    private Random random;
    private int keyCount;

    static IntStream seeds() {
        return IntStream.range(0, SEEDS);
    }

    @AfterAll
    static void everyOutcomeOccurred() {
        System.out.println("Outcomes of verify: " + OUTCOMES);
        assertEquals(Set.of("clean", "inspect", "rebuild"), OUTCOMES.keySet());
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void adviceIsNeverWrong(int seed) throws Exception {
        random = new Random(new Random(seed).nextLong());
        cleanup = CLEANUPS.get(seed % CLEANUPS.size());
        keyCount = random.nextBoolean() ? 8 : 60;
        for (DiskReplica replica : replicas) {
            replica.responseBytes = random.nextBoolean() ? 200 + random.nextInt(500) : Integer.MAX_VALUE;
        }
        for (int round = 0; round < 3; round++) {
            runRound();
        }
        checkAdvice();
        harm(seed % (Damage.values().length + 3));
        for (int round = 0; round < 4; round++) {
            checkAdvice();
            runRound();
            if (random.nextInt(8) == 0) {
                harm(random.nextInt(Damage.values().length));
            }
        }
        checkAdvice();
    }

    static IntStream fewerSeeds() {
        return IntStream.range(0, SEEDS / 2);
    }

    /** Brokers 0 and 1 are damaged in the same segment. Broker 2 is not verified, and has the right records. */
    @ParameterizedTest
    @MethodSource("fewerSeeds")
    void oneDamageDoesNotHideAnother(int seed) throws Exception {
        random = new Random(new Random(seed).nextLong());
        cleanup = seed % 4 == 0 ? cleanup : COMPACTED;
        keyCount = 60;
        for (int round = 0; round < 3; round++) {
            write();
        }
        long segment = replicas.get(0).log.logSegments().get(random.nextInt(3)).baseOffset();
        Damage loss = List.of(Damage.LOST_SEGMENT, Damage.LOST_BATCH, Damage.CUT_SEGMENT).get(seed % 3);
        damageSegment(1, loss, segment);
        damageSegment(0, random.nextBoolean() ? Damage.CHANGED_BYTE : Damage.CUT_SEGMENT, segment);
        assigned = List.of(0, 1);
        if (!verify().findings().isEmpty()) { // Both can have lost the same records without a trace.
            checkAdvice();
        }
    }

    private void runRound() throws Exception {
        write();
        time.sleep(ROUND_MS);
        for (int broker : assigned) {
            if (random.nextInt(3) == 0) {
                clean(broker);
            }
        }
        leader = random.nextInt(3);
        history.add("leader " + leader);
        if (random.nextInt(3) == 0) {
            copyLeader(follower(), 0);
        }
        adoptLogStart();
    }

    private void write() throws IOException {
        for (int batch = 0; batch < 8; batch++) {
            SimpleRecord[] records = random.ints(1 + random.nextInt(3), 0, keyCount)
                .mapToObj(key -> record(key, random.nextInt(4) == 0 ? null : "v" + end())).toArray(SimpleRecord[]::new);
            switch (random.nextInt(5)) {
                case 0 -> append(records);
                case 1, 2 -> appendInTransaction(random.nextInt(PRODUCERS), records);
                default -> endTransaction(random.nextInt(PRODUCERS), random.nextBoolean());
            }
            time.sleep(1);
        }
        roll();
    }

    private void clean(int broker) throws Exception {
        history.add("clean " + broker);
        try {
            replicas.get(broker).applyRetention(cleanup);
            if (cleanup.isCompacted()) {
                replicas.get(broker).compact();
            }
        } catch (RuntimeException e) { // The cleaner gives up on a log that it cannot read.
            assertTrue(bad.contains(broker), e::toString);
        }
    }

    private int follower() {
        return (leader + 1 + random.nextInt(2)) % 3;
    }

    private void adoptLogStart() {
        for (int broker : assigned) {
            if (replicas.get(broker).log.maybeIncrementLogStartOffset(replicas.get(leader).start(),
                LogStartOffsetIncrementReason.LeaderOffsetIncremented) && bad.contains(leader)) {
                bad.add(broker);
            }
        }
    }

    /** Replaces a follower's log from an offset on, unless it could not fetch that part and would stay out of sync. */
    private void copyLeader(int broker, long from) throws IOException {
        List<Batch> batches = read(leader, from, IsolationLevel.READ_UNCOMMITTED);
        if (batches != null && !batches.isEmpty() && batches.get(batches.size() - 1).next == end()) {
            history.add("copy " + leader + " to " + broker + " from " + from);
            replicas.get(broker).copy(replicas.get(leader), from);
            if (bad.contains(leader) || from > 0) {
                bad.add(broker);
            } else {
                bad.remove(broker);
            }
        }
    }

    /** Applies a damage by its ordinal. The next two kinds are missed changes, and any higher one is harmless. */
    private void harm(int kind) throws Exception {
        int broker = follower();
        if (kind < Damage.values().length) {
            damageSegment(broker, Damage.values()[kind]);
        } else if (kind == Damage.values().length) {
            stayAwayUntilTombstonesExpire(broker);
        } else if (kind == Damage.values().length + 1) {
            missDeleteRecordsAndLead(broker);
        }
    }

    private void damageSegment(int broker, Damage damage) throws IOException {
        DiskReplica replica = replicas.get(broker);
        List<Long> segments = replica.log.logSegments().stream().map(LogSegment::baseOffset).toList();
        if (segments.size() > 1 && read(broker, 0, IsolationLevel.READ_UNCOMMITTED) != null) {
            damageSegment(broker, damage, segments.get(random.nextInt(segments.size() - 1)));
        }
    }

    private void damageSegment(int broker, Damage damage, long segment) throws IOException {
        history.add(damage + " in segment " + segment + " of " + broker);
        bad.add(broker);
        replicas.get(broker).whileStopped(() -> damage.apply(replicas.get(broker), segment, random));
    }

    private void stayAwayUntilTombstonesExpire(int broker) throws Exception {
        long left = end();
        write();
        write();
        for (int round = 0; round < 3; round++) {
            time.sleep(2 * DiskReplica.TOMBSTONE_MS);
            clean(leader);
        }
        copyLeader(broker, left);
        adoptLogStart();
    }

    private void missDeleteRecordsAndLead(int broker) {
        long offset = random.nextLong(end());
        history.add(broker + " misses the deletion up to " + offset);
        assigned.stream().filter(other -> other != broker).forEach(other -> replicas.get(other).log
            .maybeIncrementLogStartOffset(offset, LogStartOffsetIncrementReason.ClientRecordDeletion));
        bad.add(broker);
        leader = broker;
        adoptLogStart();
    }

    private void checkAdvice() throws IOException {
        Result result = verify();
        String context = history + ", bad " + bad + ": " + result;
        if (bad.isEmpty()) {
            assertEquals(List.of(), result.findings(), context);
            assertTrue(result.isComplete(), context);
        }
        String outcome = result.findings().isEmpty() ? "clean" : result.intact().isEmpty() ? "inspect" : "rebuild";
        OUTCOMES.merge(outcome, 1, Integer::sum);
        for (int good : IntStream.range(0, replicas.size()).filter(broker -> !bad.contains(broker)).toArray()) {
            assertFalse(outcome.equals("rebuild") && result.names(good), "A good replica is rebuilt: " + context);
            for (int intact : result.intact()) {
                long from = Math.max(replicas.get(good).start(), isTrimmed(intact) ? replicas.get(intact).start() : 0);
                // An open transaction that began before the log start blocks only the replicas that saw it begin.
                boolean isBlocked = replicas.get(intact).log.lastStableOffset() <= replicas.get(intact).start();
                long stable = isBlocked ? from : replicas.get(good).log.lastStableOffset();
                assertEquals(content(good, from, stable), content(intact, from, stable),
                    intact + " is not intact: " + context);
            }
        }
    }

    private boolean isTrimmed(int broker) {
        return cleanup.retentionBytes() >= 0 && replicas.get(broker).log.size() >= cleanup.retentionBytes();
    }

    /**
     * The unexpired records that an application ends up with, by key if the topic is compacted and otherwise by offset.
     * Null if the application could not read them.
     */
    private Map<Long, Integer> content(int broker, long from, long to) throws IOException {
        List<Batch> batches = read(broker, from, IsolationLevel.READ_COMMITTED);
        if (batches == null) {
            return null;
        }
        Map<Long, Integer> content = new HashMap<>();
        for (Batch batch : batches) {
            boolean hasExpired = cleanup.retentionMs() >= 0 && time.milliseconds() - batch.timestamp > RETENTION_MS;
            if (batch.state == Batch.State.COMMITTED && !hasExpired) {
                new TreeMap<>(batch.entries()).subMap(from, Math.max(from, to)).forEach((offset, entry) -> {
                    if (cleanup.isCompacted()) {
                        content.compute(entry.key(), (key, old) -> entry.isTombstone() ? null : entry.content());
                    } else {
                        content.put(offset, entry.content());
                    }
                });
            }
        }
        return content;
    }

    /** Reads as a consumer or a follower does. Returns null if a batch is unreadable or out of order. */
    private List<Batch> read(int broker, long from, IsolationLevel isolation) throws IOException {
        DiskReplica replica = replicas.get(broker);
        List<Batch> batches = new ArrayList<>();
        long next = Math.max(from, replica.start());
        while (true) {
            Chunk chunk = new Chunk(replica.fetch(next, Integer.MAX_VALUE, isolation),
                isolation == IsolationLevel.READ_COMMITTED);
            if (chunk.isDamaged()) {
                return null;
            } else if (chunk.batches.isEmpty()) {
                return batches;
            }
            for (Batch batch : chunk.batches) {
                if (batch.next <= next || !batches.isEmpty() && batch.base < next) {
                    return null;
                }
                batches.add(batch);
                next = batch.next;
            }
        }
    }
}
