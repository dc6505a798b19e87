// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.util.MockTime;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Two producers write seven batches of two records each, in turn, and the broker then loads a snapshot. */
final class RecentBatchesTest {

    private static final int BATCHES = 7;
    private static final int EXPIRATION_MS = 3_600_000;
    private static final long IDEMPOTENT = 1;
    private static final long TRANSACTIONAL = 2;

    private final MockTime time = new MockTime();
    private final ProducerStateManagerConfig config = new ProducerStateManagerConfig(EXPIRATION_MS, false);

    @TempDir
    private File folder;

    private ProducerStateManager manager() throws IOException {
        return new ProducerStateManager(new TopicPartition("t", 0), folder, EXPIRATION_MS, config, time);
    }

    /** Timestamps fall, which clients may cause. */
    private ProducerStateManager written() throws IOException {
        ProducerStateManager manager = manager();
        for (int batch = 0; batch < BATCHES; batch++) {
            for (long producer : List.of(IDEMPOTENT, TRANSACTIONAL)) {
                long offset = manager.mapEndOffset();
                ProducerAppendInfo append = manager.prepareUpdate(producer, AppendOrigin.REPLICATION);
                append.appendDataBatch((short) 0, 2 * batch, 2 * batch + 1, time.milliseconds() - batch,
                    new LogOffsetMetadata(offset), offset + 1, producer == TRANSACTIONAL);
                manager.update(append);
                manager.updateMapEndOffset(offset + 2);
            }
        }
        return manager;
    }

    private ProducerStateManager reloaded() throws IOException {
        ProducerStateManager manager = manager();
        manager.truncateAndReload(0, 4 * BATCHES, time.milliseconds());
        return manager;
    }

    /** The batches of one or two records whose retry is recognized. */
    private static List<String> batches(ProducerStateManager manager, long producer) {
        ProducerStateEntry state = manager.lastEntry(producer).orElseThrow();
        return IntStream.range(0, 60)
            .mapToObj(n -> MemoryRecords.withIdempotentRecords(Compression.NONE, producer, state.producerEpoch(), n / 2,
                Collections.nCopies(1 + n % 2, new SimpleRecord(new byte[0])).toArray(SimpleRecord[]::new)))
            .flatMap(retry -> state.findDuplicateBatch(retry.firstBatch()).stream())
            .map(batch -> batch.firstSeq() + "-" + batch.lastSeq() + " at " + batch.firstOffset()).toList();
    }

    @Test
    void allRecentBatchesAndTheOpenTransactionSurvive() throws IOException {
        config.keepRecentBatches("t"::equals);
        ProducerStateManager before = written();
        before.takeSnapshot();
        var expected = List.of(batches(before, IDEMPOTENT), batches(before, TRANSACTIONAL));
        ProducerStateManager after = reloaded();
        assertEquals(BATCHES, batches(after, IDEMPOTENT).size());
        assertEquals(expected, List.of(batches(after, IDEMPOTENT), batches(after, TRANSACTIONAL)));
        assertEquals(OptionalLong.of(2), after.firstUndecidedOffset());
    }

    @Test
    void aFollowerKeepsTwentyBatchesOfOneFetchResponse() throws IOException {
        config.keepRecentBatches("t"::equals);
        ProducerStateManager manager = manager();
        ProducerAppendInfo append = manager.prepareUpdate(IDEMPOTENT, AppendOrigin.REPLICATION);
        for (int batch = 0; batch < 23; batch++) {
            append.appendDataBatch((short) 0, batch, batch, time.milliseconds(), new LogOffsetMetadata(batch), batch,
                false);
        }
        manager.update(append);
        assertEquals(20, batches(manager, IDEMPOTENT).size());
        assertEquals("3-3 at 3", batches(manager, IDEMPOTENT).get(0));
    }

    @Test
    void aNewEpochEndsTheHistory() throws IOException {
        config.keepRecentBatches("t"::equals);
        ProducerStateManager manager = written();
        ProducerAppendInfo append = manager.prepareUpdate(IDEMPOTENT, AppendOrigin.CLIENT);
        append.appendDataBatch((short) 1, 0, 1, time.milliseconds(), new LogOffsetMetadata(28), 29, false);
        manager.update(append);
        assertEquals(List.of("0-1 at 28"), batches(manager, IDEMPOTENT));
    }

    @Test
    void aLoweredMinimumKeepsTheBatchesWhileRetriesAreExpected() throws IOException {
        config.keepRecentBatches("t"::equals);
        ProducerStateManager manager = written();
        config.keepRecentBatches(topic -> false);
        manager.takeSnapshot();
        assertEquals(BATCHES, batches(reloaded(), IDEMPOTENT).size());
        time.sleep(RecentBatches.RETRY_MS);
        assertEquals(1, batches(reloaded(), IDEMPOTENT).size());
    }

    @Test
    void withoutReadAheadFiveBatchesAreKept() throws IOException {
        config.keepRecentBatches("another"::equals);
        assertEquals(5, batches(written(), IDEMPOTENT).size());
    }

    @Test
    void raisingTheLevelKeepsMoreBatchesOfAKnownProducer() throws IOException {
        ProducerStateManager manager = written();
        config.keepRecentBatches("t"::equals);
        ProducerAppendInfo append = manager.prepareUpdate(IDEMPOTENT, AppendOrigin.CLIENT);
        append.appendDataBatch((short) 0, 14, 14, time.milliseconds(), new LogOffsetMetadata(28), 28, false);
        manager.update(append);
        assertEquals(6, batches(manager, IDEMPOTENT).size());
    }

    @Test
    void withoutReadAheadKafkasFiveBatchesSurviveARestart() throws IOException {
        ProducerStateManager before = written();
        before.takeSnapshot();
        ProducerStateManager after = reloaded();
        for (long producer : List.of(IDEMPOTENT, TRANSACTIONAL)) {
            assertEquals(batches(before, producer), batches(after, producer));
            ProducerStateEntry state = after.lastEntry(producer).orElseThrow();
            assertEquals(before.lastEntry(producer).orElseThrow().lastTimestamp(), state.lastTimestamp());
            assertNull(state.history, "the budget is for read-ahead");
        }
        assertEquals(OptionalLong.of(2), after.firstUndecidedOffset());
    }

    @Test
    void aProducerThatRetriesNoMoreHasOneEntry() throws IOException {
        ProducerStateManager manager = written();
        time.sleep(RecentBatches.RETRY_MS);
        assertEquals(2, ProducerStateManager.readSnapshot(manager.takeSnapshot(false).orElseThrow()).size());
    }

    @Test
    void aBrokerThatDoesNotMergeEntriesEndsWithTheLastBatch() throws IOException {
        config.keepRecentBatches("t"::equals);
        List<ProducerStateEntry> entries =
            ProducerStateManager.readSnapshot(written().takeSnapshot(false).orElseThrow());
        ProducerStateManager stock = manager();
        entries.forEach(stock::loadProducerEntry);
        assertEquals(List.of("12-13 at 24"), batches(stock, IDEMPOTENT));
        assertEquals(OptionalLong.of(2), stock.firstUndecidedOffset());
        long last = stock.lastEntry(IDEMPOTENT).orElseThrow().lastTimestamp();
        assertTrue(entries.stream().allMatch(entry -> entry.lastTimestamp() <= last), "an entry outlives the last");
    }
}
