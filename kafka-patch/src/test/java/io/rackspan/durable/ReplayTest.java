// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.storage.internals.log.EpochEntry;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.PowerDisk.Image;
import io.rackspan.recovery.LocalLogs;
import io.rackspan.storage.Holes;
import io.rackspan.storage.ValidGaps;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What the logs have after a power cut. */
final class ReplayTest extends OnPowerDisk {

    private record Cut(Image image, List<String> acknowledged) { }

    @Test
    void theStartOfABrokerRestoresWhatOnlyTheJournalHas() throws Exception {
        broker.write(log, 0, 2);
        broker.write(log, 3, 2);
        Broker next = on(broker.disk.cut(false));
        LocalLogs local = new LocalLogs(List.of(next.directory.toString()), false, UnifiedLog::truncateTo,
            (folder, partition) -> { }, next.failures);
        assertEquals(List.of("0@0"), next.load().batches(ORDERS));

        local.recover(next.logs.values(), MetadataImage.EMPTY);

        assertEquals(List.of("0@0", "1@0", "2@3", "3@3"), next.batches(ORDERS));
        assertEquals(log.leaderEpochCache().epochEntries(), next.logs.get(ORDERS).leaderEpochCache().epochEntries());
        assertEquals(List.of(), next.journal());
        assertEquals(List.of(), Token.in(next.logs.get(ORDERS).dir()));
    }

    @Test
    void aCutAtEachStepKeepsWhatWasAcknowledged() throws Exception {
        List<Cut> cuts = Collections.synchronizedList(new ArrayList<>());
        AtomicReference<List<String>> acknowledged = new AtomicReference<>(List.of());
        broker.disk.after = path -> {
            synchronized (broker.disk) {
                List<String> now = acknowledged.get();
                cuts.add(new Cut(broker.disk.cut(false), now));
                cuts.add(new Cut(broker.disk.cut(true), now));
            }
        };
        for (int step = 0; step < 18; step++) {
            switch (step) {
                case 3, 14 -> log.roll();
                case 8 -> {
                    acknowledged.set(acknowledged.get().subList(0, 2));
                    log.truncateTo(2);
                }
                case 11 -> {
                    log.durable().turnOff();
                    broker.append(log, log.logEndOffset(), step / 4, 10);
                    broker.flushers.turnOn(log, () -> { });
                }
                default -> broker.append(log, log.logEndOffset(), step / 4, step == 6 ? 300_000 : 10);
            }
            Broker.await(log);
            acknowledged.set(broker.batches(ORDERS));
            broker.disk.after.run(root);
        }
        broker.flushers.close();
        for (Cut cut : cuts) {
            try (Broker next = on(cut.image()).load().replay()) {
                List<String> found = next.batches(ORDERS);
                assertEquals(cut.acknowledged(), found.subList(0, Math.min(found.size(), cut.acknowledged().size())));
            }
        }
    }

    @Test
    void aCutAtEachStepOfTheStartLosesNothing() throws Exception {
        for (long offset : List.of(0, 1, 2, 10, 11, 20, 21)) {
            broker.append(log, offset, 0, 600_000 / (offset == 0 ? 1 : 6));
            Broker.await(log);
        }
        Broker first = on(broker.disk.cut(false));
        // The replay has to roll, at a gap.
        first.config.put("internal.segment.bytes", 850_000);
        List<Image> cuts = Collections.synchronizedList(new ArrayList<>());
        first.disk.after = path -> cuts.addAll(List.of(first.disk.cut(false), first.disk.cut(true)));
        first.disk.before = first.disk.after;
        first.load().disk.after.run(root);
        first.replay().disk.after.run(root);
        assertEquals(2, first.logs.get(ORDERS).numberOfSegments());
        for (Image cut : cuts) {
            try (Broker second = on(cut).load().replay()) {
                assertEquals(broker.batches(ORDERS), second.batches(ORDERS));
                UnifiedLog again = second.logs.get(ORDERS);
                assertEquals(Optional.empty(), Holes.first(again, new ValidGaps(again)::contains));
            }
        }
    }

    @Test
    void aTornGroupEndsTheJournal() throws Exception {
        broker.write(log, 0, 4);
        Image image = broker.disk.cut(false);
        byte[] torn = image.files().get(Path.of(JOURNAL)).clone();
        torn[2 * JournalFormat.BLOCK_BYTES + 100] ^= 1;
        image.files().put(Path.of(JOURNAL), torn);
        assertEquals(List.of("0@0", "1@0", "2@0"), on(image).load().replay().batches(ORDERS));
    }

    @Test
    void bothFilesAreReused() throws Exception {
        UnifiedLog idle = broker.create("idle-0");
        broker.write(idle, 0, 3);
        String directory = broker.directory.toString();
        for (int files = 1; files <= 4; files++) {
            while (broker.flushers.journalBytes(directory) < files * Tuning.STEP_BYTES + 100_000) {
                broker.append(log, log.logEndOffset(), 0, 70_000);
                Broker.await(log);
            }
            assertAllSurvives();
        }
        for (Path file : JournalFile.paths(broker.directory)) {
            assertEquals(Tuning.STEP_BYTES, Files.size(file));
        }
    }

    @Test
    void noReplayUndoesATruncation() throws Exception {
        broker.write(log, 0, 5);
        log.truncateTo(3);
        assertAllSurvives();
        broker.write(log, 1, 3);
        assertAllSurvives();
        log.truncateFullyAndStartAt(4, Optional.empty());
        assertAllSurvives();
        broker.write(log, 2, 2);
        assertEquals(List.of("4@2", "5@2"), afterCut().batches(ORDERS));
    }

    @Test
    void aTruncationIntoABatchLeavesNoGapForTheReplay() throws Exception {
        broker.write(log, 0, 1);
        log.appendAsFollower(MemoryRecords.withRecords(1, Compression.NONE, 0, broker.record(1), broker.record(1)), 0);
        log.truncateTo(2);
        broker.write(log, 1, 3);
        assertAllSurvives();
    }

    @Test
    void aRollLeavesNoHole() throws Exception {
        broker.write(log, 0, 3);
        log.roll();
        assertAllSurvives();
        broker.write(log, 0, 3);
        assertAllSurvives();
    }

    @Test
    void aPreallocatedSegmentIsFlushedAfterItsTrim() throws Exception {
        broker.config.putAll(Map.of("preallocate", true, "segment.bytes", 1 << 20));
        UnifiedLog large = broker.create("large-0");
        broker.write(large, 0, 3);
        large.roll();
        broker.write(large, 0, 3);
        assertAllSurvives();
    }

    @Test
    void compactedGapsAreKept() throws Exception {
        for (long offset : List.of(5, 6, 40, 41, 1000)) {
            broker.append(log, offset, 0, 10);
            Broker.await(log);
        }
        assertAllSurvives();
    }

    @Test
    void transactionsAndProducersAreRebuilt() throws Exception {
        broker.write(log, 0, 1);
        log.appendAsFollower(MemoryRecords.withTransactionalRecords(1, Compression.NONE, 7, (short) 0, 0, 0,
            broker.record(1)), 0);
        log.appendAsFollower(MemoryRecords.withEndTransactionMarker(2, 0, 0, 7, (short) 0,
            new EndTransactionMarker(ControlRecordType.ABORT, 0)), 0);
        Broker.await(log);
        UnifiedLog restored = afterCut().logs.get(ORDERS);
        assertEquals(log.activeProducers(), restored.activeProducers());
        assertEquals(1, restored.activeSegment().txnIndex().allAbortedTxns().size());
    }

    @Test
    void theAppendsOfALeaderAreRestored() throws Exception {
        for (int epoch : List.of(4, 4, 5)) {
            log.appendAsLeader(MemoryRecords.withRecords(Compression.gzip().build(), broker.record(500)), epoch);
            Broker.await(log);
        }
        assertAllSurvives();
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4})
    void aLogStartBeyondTheRecoveredEndKeepsTheLaterRecords(long start) throws Exception {
        broker.write(log, 0, 2);
        log.appendAsFollower(MemoryRecords.withRecords(2, Compression.NONE, 0, broker.record(1), broker.record(1)), 0);
        broker.write(log, 0, 2);
        Broker next = on(broker.disk.cut(false));
        next.logStart = start;
        assertEquals(start < 4 ? List.of("2@0", "4@0", "5@0") : List.of("4@0", "5@0"),
            next.load().replay().batches(ORDERS));
        assertEquals(start, next.logs.get(ORDERS).logStartOffset());
    }

    @Test
    void anOutdatedEpochCheckpointIsRepairedFirst() throws Exception {
        broker.write(log, 4, 1);
        broker.append(log, 1, 4, 300_000);
        Broker.await(log);
        broker.write(log, 4, 2);
        Image image = broker.disk.cut(false);
        image.files().put(Path.of(ORDERS, "leader-epoch-checkpoint"), "0\n2\n4 0\n5 1\n".getBytes());
        assertEquals(List.of(new EpochEntry(4, 0)),
            on(image).load().replay().logs.get(ORDERS).leaderEpochCache().epochEntries());
    }

    @Test
    void aRecreatedLogGetsNothingOfTheOldOne() throws Exception {
        broker.write(log, 0, 5);
        log.renameDir(UnifiedLog.logDeleteDirName(log.topicPartition()), false);
        log.delete();
        // A replica that moves away and back even has the same topic id.
        UnifiedLog again = broker.open(ORDERS, log.topicId());
        broker.flushers.turnOn(again, () -> { });
        broker.write(again, 0, 2);
        assertEquals(List.of("0@0", "1@0"), afterCut().batches(ORDERS));
    }

    @Test
    void nothingIsReplayedAfterAnotherBuildHasLoadedTheLog() throws Exception {
        broker.write(log, 0, 5);
        Image image = broker.disk.cut(false);
        image.files().keySet().removeIf(file -> file.toString().endsWith(".deleted"));
        Broker next = on(image).load().replay();
        assertEquals(List.of("0@0"), next.batches(ORDERS));
        assertEquals(List.of(), next.journal());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void nothingIsAppendedToRestoredFilesOfAnotherHistory(int restoredBatches) throws Exception {
        broker.write(log, 0, restoredBatches);
        byte[] backup = Files.readAllBytes(broker.directory.resolve(SEGMENT));
        log.truncateTo(0);
        broker.write(log, 1, 5);
        Image image = broker.disk.cut(false);
        image.files().put(Path.of(SEGMENT), backup);
        assertEquals(restoredBatches, on(image).load().replay().batches(ORDERS).size());
    }

    @Test
    void nothingIsAppendedBehindAHole() throws Exception {
        broker.write(log, 0, 5);
        Image image = broker.disk.cut(false);
        image.files().put(Path.of(SEGMENT), Arrays.copyOf(image.files().get(Path.of(SEGMENT)), 20));
        assertEquals(List.of(), on(image).load().replay().batches(ORDERS));
    }

    @Test
    void theJournalStaysIfALogCouldNotBeLoaded() throws Exception {
        broker.write(log, 0, 3);
        Broker next = on(broker.disk.cut(false));
        next.failures.maybeAddOfflineLogDir(next.directory.toString(), "Cannot load a log", new IOException("test"));
        assertFalse(next.replay().journal().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whatACrashLeftInThePageCacheIsFlushed(boolean wasOn) throws Exception {
        UnifiedLog written = wasOn ? log : broker.open("plain-0", log.topicId());
        broker.write(written, 0, 3);
        broker.disk.forceEntries(broker.directory);
        String name = written.name();
        UnifiedLog loaded = broker.open(name, Optional.empty());
        broker.replay();
        assertEquals(3, afterCut().batches(name).size());

        broker.disk.takeFlushes();
        broker.flushers.turnOn(loaded, () -> { });
        assertTrue(loaded.durable().isDurable(3));
        Broker.await(loaded);
        assertEquals(List.of(), broker.disk.takeFlushes());
        written.closeHandlers();
    }
}
