// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The rounds of a running broker. */
@Timeout(120)
final class FlusherTest extends OnPowerDisk {

    private final CompletableFuture<Void> released = new CompletableFuture<>();

    @AfterEach
    void release() {
        released.complete(null);
    }

    /** Appends to the log, and returns when the flush of that append hangs. Other flushes pass. */
    private void holdRound() {
        CompletableFuture<Void> began = new CompletableFuture<>();
        broker.disk.before = path -> {
            if (began.complete(null)) {
                released.join();
            }
        };
        broker.append(log, log.logEndOffset(), 0, 10);
        began.join();
    }

    @Test
    void theDurableEndAndTheListenerWaitForTheFlush() throws Exception {
        broker.write(log, 0, 2);
        holdRound();
        CompletableFuture<Long> told = new CompletableFuture<>();
        broker.flushers.turnOn(log, () -> told.complete(durableEnd()));
        assertEquals(2, durableEnd());
        assertTrue(log.durable().isDurable(2));
        assertFalse(log.durable().isDurable(3) || log.durable().pending().isDone() || told.isDone());
        assertTrue(broker.flushers.stalledNanos(broker.directory.toString()) > 0);

        release();

        assertEquals(3, told.get());
        assertEquals(0, broker.flushers.roundNanos(broker.directory.toString()));
    }

    @Test
    void smallTailsShareOneFlushAndALargeOneIsNotWrittenTwice() throws Exception {
        List<UnifiedLog> others = List.of(broker.create("a-0"), broker.create("b-0"), broker.create("c-0"));
        for (UnifiedLog other : others) {
            broker.write(other, 0, 2);
        }
        broker.write(log, 0, 1);
        broker.disk.takeFlushes();
        holdRound();
        others.forEach(other -> broker.append(other, 2, 0, 100));
        broker.append(log, 2, 0, Tuning.QUIET_TAIL_BYTES);
        release();
        Broker.await(log);
        assertEquals(List.of(JOURNAL, JOURNAL, SEGMENT), broker.disk.takeFlushes());
        assertAllSurvives();
    }

    @Test
    void aNewLogHasItsNamesFlushedWithTheFirstRecordAndNoJournalBefore() throws Exception {
        assertEquals(List.of(), broker.disk.takeFlushes());
        broker.write(log, 0, 1);
        assertEquals(List.of("", ORDERS, SEGMENT), broker.disk.takeFlushes());
        assertEquals(List.of(), broker.journal());
        assertEquals(log.topicId(), afterCut().logs.get(ORDERS).topicId());
    }

    @Test
    void nothingWaitsBehindARound() throws Exception {
        UnifiedLog plain = broker.open("plain-0", log.topicId());
        broker.write(log, 0, 3);
        holdRound();
        broker.write(plain, 0, 3);
        plain.roll();
        plain.truncateTo(1);

        log.truncateTo(1);
        broker.append(log, 1, 1, 10);
        assertEquals(1, durableEnd());
        // The held round covers offset 3 of the old history.
        CompletableFuture<Long> afterHeldRound = new CompletableFuture<>();
        broker.flushers.onRound((directory, nanos) -> afterHeldRound.complete(durableEnd()));
        release();

        assertEquals(1, afterHeldRound.get());
        Broker.await(log);
        assertEquals(List.of("0@0", "1@1"), afterCut().batches(ORDERS));
    }

    @Test
    void aLogThatIsTurnedOffLeavesTheJournalAndIsThenLeftAlone() throws Exception {
        broker.write(log, 0, 2);
        holdRound();
        CompletableFuture<Void> earlier = log.durable().pending();
        log.durable().turnOff();
        assertEquals(3, durableEnd());
        assertTrue(log.durable().pending().isDone());
        release();
        earlier.get();
        broker.write(broker.create("later-0"), 0, 1);

        assertEquals(List.of(), Token.in(log.dir()));
        assertAllSurvives();
        broker.disk.takeFlushes();
        broker.write(log, 0, 2);
        log.roll();
        log.truncateTo(1);
        assertEquals(List.of(), broker.disk.takeFlushes());
    }

    @Test
    void turningOnFlushesAllEarlierSegments() throws Exception {
        log.durable().turnOff();
        for (int i = 0; i < 3; i++) {
            broker.write(log, 0, 2);
            log.roll();
        }
        broker.disk.before = path -> released.join();
        broker.flushers.turnOn(log, () -> { });
        assertEquals(0, durableEnd());
        release();
        Broker.await(log);
        assertEquals(6, durableEnd());
        assertAllSurvives();
    }

    /** Nothing waits between the steps, so they meet the rounds in many phases. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void whatIsReportedDurableSurvivesWhileTheLogChanges(int seed) throws Exception {
        Random random = new Random(seed);
        int epoch = 0;
        for (int step = 1; step <= 300; step++) {
            switch (random.nextInt(30)) {
                case 0 -> log.roll();
                case 1 -> {
                    log.truncateTo(Math.max(0, log.logEndOffset() - 1 - random.nextInt(5)));
                    epoch++;
                }
                case 2 -> log.durable().turnOff();
                case 3, 4, 5, 6 -> broker.flushers.turnOn(log, () -> { });
                case 7, 8, 9, 10, 11, 12 -> Broker.await(log);
                default -> broker.append(log, log.logEndOffset(), epoch, 10);
            }
            if (step % 50 == 0 && log.durable().isOn()) {
                int durable = (int) durableEnd();
                try (Broker next = on(broker.disk.cut(random.nextBoolean())).load().replay()) {
                    assertEquals(broker.batches(ORDERS).subList(0, durable),
                        next.batches(ORDERS).stream().limit(durable).toList());
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10, Tuning.QUIET_TAIL_BYTES})
    void aFailedFlushFailsTheDirectoryAndIsNotRepeated(int bytes) throws Exception {
        broker.write(log, 0, 2);
        AtomicInteger attempts = new AtomicInteger();
        broker.disk.before = path -> {
            if (attempts.incrementAndGet() == 1) {
                throw new IOException("Input/output error");
            }
        };
        broker.append(log, 2, 0, bytes);
        assertThrows(ExecutionException.class, () -> Broker.await(log));
        assertTrue(hasFailed());
        assertThrows(KafkaStorageException.class, log::roll);
        broker.flushers.close();

        assertEquals(1, attempts.get());
        assertEquals(2, durableEnd());
        assertEquals(List.of("0@0", "1@0"), afterCut().batches(ORDERS));
    }

    @Test
    void aLogThatIsDeletedDuringARoundHarmsNoOther() throws Exception {
        List<UnifiedLog> deleted = List.of(broker.create("new-0"), broker.create("old-0"));
        broker.write(deleted.get(1), 0, 2);
        holdRound();
        List<CompletableFuture<Void>> flushes = new ArrayList<>();
        for (UnifiedLog each : deleted) {
            broker.append(each, each.logEndOffset(), 0, 10);
            flushes.add(each.durable().pending());
            broker.logs.remove(each.name());
            each.renameDir(UnifiedLog.logDeleteDirName(each.topicPartition()), false);
            each.delete();
        }
        release();
        flushes.forEach(CompletableFuture::join);
        broker.flushers.close();
        assertFalse(hasFailed());
        assertAllSurvives();
    }

    @Test
    void aFutureLogIsFlushedBeforeItReplacesAFlushedOne() throws Exception {
        Broker other = on(new PowerDisk.Image(Map.of()));
        UnifiedLog future = other.open(UnifiedLog.logFutureDirName(log.topicPartition()), log.topicId());
        other.write(future, 0, 3);
        List<Path> flushed = new ArrayList<>();
        broker.disk.before = flushed::add;

        DurableLog.beforeReplacement(future, log);
        assertEquals(List.of(), flushed);
        DurableLog.beforeReplacement(log, future);
        assertEquals(List.of(future.activeSegment().log().file().toPath(), future.dir().toPath()), flushed);

        future.renameDir(ORDERS, true);
        other.flushers.turnOn(future, () -> { });
        assertTrue(future.durable().isDurable(3));
        other.write(future, 0, 2);
        assertNotEquals(List.of(), other.journal());
        assertEquals(5, on(other.disk.cut(false)).load().replay().batches(ORDERS).size());
    }

    @Test
    void aListenerCanNeitherFailNorInterruptTheFlusher() throws Exception {
        broker.flushers.turnOn(log, () -> {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("test");
        });
        broker.write(log, 0, 3);
        assertFalse(hasFailed());
        assertAllSurvives();
    }

    @Test
    void aSegmentThatAnInterruptHasClosedIsStillFlushed() throws Exception {
        broker.write(log, 0, 1);
        holdRound();
        broker.append(log, 2, 0, 10);
        log.activeSegment().log().channel().close();
        release();
        Broker.await(log);
        assertEquals(3, afterCut().batches(ORDERS).size());
    }

    @Test
    void aShutdownLeavesOrdinarySegmentsAndNoThread() throws Exception {
        broker.write(log, 0, 3);
        List<Thread> threads = Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().endsWith(broker.directory.toString())).toList();
        broker.flushers.close();
        threads.get(0).join();
        assertEquals(List.of(), broker.journal());
        assertEquals(broker.batches(ORDERS), on(broker.disk.cut(true)).load().batches(ORDERS));

        broker.append(log, 3, 0, 10);
        assertThrows(ExecutionException.class, () -> Broker.await(log));
        log.close();
        assertEquals(List.of(), Token.in(log.dir()));
        assertFalse(hasFailed());
    }
}
