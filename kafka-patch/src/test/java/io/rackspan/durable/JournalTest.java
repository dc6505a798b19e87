// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.storage.internals.log.DirectorySpace;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The files of the journal: their space, their reuse and their end. */
@Timeout(120)
final class JournalTest extends OnPowerDisk {

    @Test
    void aJournalFileIsNotReusedIfItsSegmentsCannotBeFlushed() throws Exception {
        broker.write(log, 0, 2);
        broker.disk.before = path -> {
            if (path.endsWith(SEGMENT)) {
                throw new IOException("Input/output error");
            }
        };
        assertThrows(Exception.class, () -> {
            for (int i = 0; i < 100; i++) {
                broker.append(log, log.logEndOffset(), 0, 70_000);
                Broker.await(log);
            }
        });
        broker.flushers.close();
        assertTrue(hasFailed());
        assertTrue(afterCut().batches(ORDERS).size() >= durableEnd());
    }

    @Test
    void withoutRoomTheSegmentsAreFlushed() throws Exception {
        broker.disk.freeBytes = Tuning.MIN_FREE_BYTES;
        broker.write(log, 0, 3);
        assertEquals(List.of(), broker.journal());
        assertAllSurvives();
    }

    @Test
    void theJournalStaysOutOfTheReserve() throws Exception {
        try (DirectorySpace space = DirectorySpace.watch(broker.directory.toFile(),
            () -> new DirectorySpace.Settings(true, 100 << 20, 50))) {
            broker.disk.freeBytes = 2 * space.measure().reserveBytes();
            broker.write(log, 0, 3);
            assertEquals(List.of(), broker.journal());
            broker.disk.freeBytes += Tuning.STEP_BYTES;
            broker.write(log, 0, 1);
            assertEquals(1, broker.journal().size());
        }
    }

    @Test
    void aFullDiskThatRefusesAnOverwriteDoesNotFailTheDirectory() throws Exception {
        broker.write(log, 0, 2);
        broker.disk.freeBytes = 0;
        broker.disk.before = path -> {
            if (broker.disk.isJournal(path)) {
                throw new IOException("No space left on device");
            }
        };
        broker.write(log, 0, 2);
        assertFalse(hasFailed());
        assertAllSurvives();
    }

    @Test
    void aJournalThatWasNotReplayedIsNotOverwritten() throws Exception {
        Path former = Files.writeString(broker.directory.resolve(JOURNAL), "former");
        broker.write(log, 0, 3);
        broker.flushers.close();
        assertEquals("former", Files.readString(former));
        assertAllSurvives();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTokenOrAJournalThatSomebodyDeletesIsReplaced(boolean isToken) throws Exception {
        broker.write(log, 0, 3);
        if (isToken) {
            Token.in(log.dir()).get(0).delete(log.dir().toPath());
        } else {
            Files.delete(broker.journal().get(0));
        }
        TimeUnit.NANOSECONDS.sleep(Tuning.LOOKUP_NANOS);
        CompletableFuture<Void> segmentFlushed = new CompletableFuture<>();
        broker.disk.after = path -> {
            if (path.endsWith(SEGMENT)) {
                segmentFlushed.complete(null);
            }
        };
        broker.write(log, 0, 1);
        segmentFlushed.get();
        broker.write(log, 0, 2);
        assertAllSurvives();
    }

    @Test
    void aJournalThatIsHardlyUsedIsDeleted() throws Exception {
        broker.disk.freeBytes = 0;
        broker.write(log, 0, 1);
        Tail.Point from = new Tail.Point(log.activeSegment(), log.logEndOffsetMetadata(), 0);
        broker.write(log, 0, 1);
        JournalFormat.Owner owner = new JournalFormat.Owner(Token.in(log.dir()).get(0), log.topicId().get(), 0);
        broker.disk.freeBytes = Long.MAX_VALUE;
        broker.disk.takeFlushes();
        try (Workers workers = new Workers()) {
            Journal journal = new Journal(broker.directory, broker.disk, Tuning.FILE_BYTES, workers, e -> { });
            journal.write(List.of(new Tail(null, 0, null, from, from, List.of(), 10, owner, true, false, false)));
            journal.expire(System.nanoTime());
            assertEquals(1, broker.journal().size());
            journal.expire(System.nanoTime() + Tuning.FILE_NANOS + 1);
            journal.close();
        }
        assertEquals(List.of("", JOURNAL, SEGMENT), broker.disk.takeFlushes());
        assertEquals(List.of(), broker.journal());
    }
}
