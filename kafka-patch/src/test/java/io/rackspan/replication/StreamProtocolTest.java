// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import io.rackspan.Seeds;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Random;

import static io.rackspan.replication.MemoryLogs.BATCH_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The rules of a fetch stream, one at a time and in random histories. */
final class StreamProtocolTest {

    private static final int LARGE = 1 << 20;

    private static StreamPair started(int partitions, int partitionBytes, int responseBytes) {
        StreamPair pair = new StreamPair(partitions, partitionBytes, responseBytes);
        pair.roundTrip();
        return pair;
    }

    private static void appendAndRespond(StreamPair pair, int times) {
        for (int i = 0; i < times; i++) {
            pair.append(0);
            assertTrue(pair.respond(false));
        }
    }

    @Test
    void recordsAreSentOnceAndCountOnlyWhenReported() {
        StreamPair pair = started(1, LARGE, LARGE);
        MemoryLogs.Log log = pair.logs.partitions.get(0);
        appendAndRespond(pair, 3);
        assertFalse(pair.respond(false));
        assertEquals(3 * BATCH_BYTES, log.sentBytes);
        pair.deliver(true);
        pair.request();
        assertEquals(0, log.acknowledged);
        pair.receive(true);
        assertEquals(1, log.acknowledged);
    }

    @Test
    void responsesAfterOneThatWasNotAppendedAreDroppedAndSentAgainOnce() {
        StreamPair pair = started(1, LARGE, LARGE);
        appendAndRespond(pair, 4);
        pair.deliver(false);
        while (!pair.responses.isEmpty()) {
            pair.request();
            pair.receive(false);
            pair.deliver(true);
        }
        assertEquals(0, pair.copies.get(0).end);
        pair.roundTrip();
        assertEquals(4, pair.copies.get(0).offsets.size());
        assertEquals(8 * BATCH_BYTES, pair.logs.partitions.get(0).sentBytes);
    }

    @Test
    void aFollowerOfABusyPartitionIsCaughtUpAsOfTheRecordsThatItReports() {
        StreamPair pair = started(1, LARGE, LARGE);
        for (long now = 1; now <= 5; now++) {
            pair.logs.nowMs = now;
            appendAndRespond(pair, 1);
        }
        pair.deliver(true);
        pair.deliver(true);
        pair.request();
        pair.receive(false);
        assertEquals(2, pair.logs.partitions.get(0).caughtUpMs);
    }

    @Test
    void aFollowerThatFallsBehindIsNotCaughtUpAndGetsNoMoreThanItsFetchSize() {
        StreamPair pair = started(1, 2 * BATCH_BYTES, LARGE);
        for (int i = 0; i < 5; i++) {
            pair.append(0);
        }
        assertTrue(pair.respond(false));
        assertFalse(pair.respond(false));
        pair.roundTrip();
        assertEquals(4, pair.copies.get(0).end);
        assertEquals(-1, pair.logs.partitions.get(0).caughtUpMs);
    }

    @Test
    void aBatchThatExceedsTheRestOfTheFetchSizeWaitsAndLetsOtherPartitionsPass() {
        StreamPair pair = started(2, 3 * BATCH_BYTES - 1, LARGE);
        MemoryLogs.Log log = pair.logs.partitions.get(0);
        appendAndRespond(pair, 2);
        pair.append(0);
        assertFalse(pair.respond(false));

        int reads = log.reads;
        pair.append(1);
        assertTrue(pair.respond(false));
        assertEquals(reads, log.reads);

        pair.deliver(true);
        pair.request();
        pair.receive(false);
        assertTrue(pair.respond(false));
        assertEquals(3 * BATCH_BYTES, log.sentBytes);
    }

    @Test
    void aBatchThatExceedsTheWholeFetchSizeIsSentAlone() {
        StreamPair pair = started(1, BATCH_BYTES - 1, LARGE);
        appendAndRespond(pair, 1);
        pair.append(0);
        assertFalse(pair.respond(false));
        pair.roundTrip();
        assertEquals(2, pair.copies.get(0).end);
    }

    @Test
    void noPartOfABatchIsSent() {
        StreamPair pair = started(1, 2 * BATCH_BYTES - 1, LARGE);
        pair.append(0);
        appendAndRespond(pair, 1);
        assertEquals(BATCH_BYTES, pair.logs.partitions.get(0).sentBytes);
    }

    @Test
    void partitionsTakeTurnsWhenTheResponseSizeIsTheLimit() {
        StreamPair pair = started(3, LARGE, BATCH_BYTES);
        for (int i = 0; i < 30; i++) {
            pair.append(i % 3);
        }
        for (int i = 0; i < 6; i++) {
            pair.roundTrip();
        }
        assertEquals(List.of(2L, 2L, 2L), pair.copies.stream().map(copy -> copy.end).toList());
    }

    @Test
    void idlePartitionsAreNotRead() {
        StreamPair pair = started(2, LARGE, LARGE);
        int reads = pair.logs.partitions.get(1).reads;
        appendAndRespond(pair, 3);
        pair.deliver(true);
        pair.request();
        pair.receive(false);
        pair.respond(true);
        assertEquals(reads, pair.logs.partitions.get(1).reads);
    }

    @Test
    void idlePartitionsAreConfirmedInTurns() {
        StreamPair pair = started(10, LARGE, LARGE);
        pair.logs.partitions.forEach(log -> log.reads = 0);
        for (int request = 1; request <= 16; request++) {
            pair.request();
            pair.receive(0.125);
            assertEquals(request * 10 / 8, pair.logs.partitions.stream().mapToInt(log -> log.reads).sum());
        }
        pair.logs.partitions.forEach(log -> assertEquals(2, log.reads));
    }

    @Test
    void randomHistoriesLeaveNoGapAndConverge() {
        for (int seed : Seeds.take(500)) {
            Random random = new Random(seed);
            StreamPair pair =
                new StreamPair(3, 1 + random.nextInt(6 * BATCH_BYTES), 1 + random.nextInt(9 * BATCH_BYTES));
            for (int step = 0; step < 300; step++) {
                step(pair, random);
                assertNoGap(pair, seed);
            }
            for (int index = 0; index < 3; index++) {
                pair.copies.get(index).fetched = true;
                pair.copies.get(index).epoch = pair.logs.partitions.get(index).epoch;
            }
            for (int round = 0; round < 100; round++) {
                pair.roundTrip();
            }
            assertNoGap(pair, seed);
            for (int index = 0; index < 3; index++) {
                long end = pair.logs.partitions.get(index).end;
                assertEquals(end, pair.logs.partitions.get(index).acknowledged, "seed " + seed);
                assertEquals(end, pair.copies.get(index).highWatermark, "seed " + seed);
            }
            pair.leader.close();
            assertTrue(pair.watched.isEmpty());
        }
    }

    private static void assertNoGap(StreamPair pair, int seed) {
        for (int index = 0; index < 3; index++) {
            MemoryLogs.Log log = pair.logs.partitions.get(index);
            StreamPair.Copy copy = pair.copies.get(index);
            assertTrue(copy.offsets.containsAll(log.offsets.headSet(copy.end)), "A gap with seed " + seed);
            assertTrue(log.acknowledged <= copy.end, "A false acknowledgement with seed " + seed);
        }
    }

    private static void step(StreamPair pair, Random random) {
        int index = random.nextInt(3);
        switch (random.nextInt(6)) {
            case 0 -> pair.append(index);
            case 1 -> pair.request();
            case 2 -> {
                if (!pair.requests.isEmpty()) {
                    pair.receive(random.nextInt(4) == 0);
                }
            }
            case 3 -> pair.respond(random.nextInt(4) == 0);
            case 4 -> {
                if (!pair.responses.isEmpty()) {
                    pair.deliver(random.nextInt(8) > 0);
                }
            }
            default -> disturb(pair, random, pair.logs.partitions.get(index), pair.copies.get(index));
        }
    }

    private static void disturb(StreamPair pair, Random random, MemoryLogs.Log log, StreamPair.Copy copy) {
        switch (random.nextInt(12)) {
            case 0 -> log.epoch++;
            case 1, 2, 3 -> copy.epoch = log.epoch;
            case 4 -> copy.fetched = false;
            case 5, 6, 7 -> copy.fetched = true;
            case 8, 9 -> log.offsets.remove(Math.min(log.end - 2, random.nextLong(log.end + 1)));
            // TCP loses no response, but the follower must not depend on that to be safe.
            case 10 -> {
                if (pair.responses.size() > 1) {
                    pair.responses.removeFirst();
                    pair.deliver(true);
                    pair.copies.forEach(each -> each.fetched = false);
                }
            }
            default -> { }
        }
    }
}
