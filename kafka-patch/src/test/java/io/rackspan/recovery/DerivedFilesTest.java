// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;

import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.storage.LogEpochs;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A power cut leaves indexes, producer snapshots and epoch checkpoints stale, empty or zeroed. */
final class DerivedFilesTest extends LogOnDisk {

    private static void zero(Path file) throws IOException {
        Files.write(file, new byte[(int) Files.size(file)]);
    }

    private void beginTransaction(long producer) {
        log.appendAsFollower(MemoryRecords.withTransactionalRecords(log.logEndOffset(), Compression.NONE, producer,
            (short) 0, 0, 0, record()), 0);
    }

    @ParameterizedTest
    @CsvSource({".index, true", ".index, false", ".timeindex, true", ".timeindex, false", ".txnindex, true",
        ".txnindex, false", ".snapshot, true", ".snapshot, false"})
    void filesOfUnflushedSegmentsAreRebuilt(String suffix, boolean keepsLength) throws IOException {
        start();
        beginTransaction(7);
        beginTransaction(8);
        log.roll();
        log.appendAsFollower(MemoryRecords.withEndTransactionMarker(2, time.milliseconds(), 0, 7, (short) 0,
            new EndTransactionMarker(ControlRecordType.ABORT, 0)), 0);
        append(0, 3, 100);
        log.roll();
        crash();
        recoveryPoint = 2;
        Files.write(file(2, suffix), new byte[keepsLength ? (int) Files.size(file(2, suffix)) : 0]);
        assertTrue(start());
        log.updateHighWatermark(100);
        assertEquals(List.of(0L), log.collectAbortedTransactions(0, 100).stream().map(t -> t.firstOffset()).toList());
        assertEquals(1, log.lastStableOffset());
        assertEquals(90, log.read(90, 1, FetchIsolation.LOG_END, true).records.batchIterator().next().baseOffset());
        assertEquals(time.milliseconds(), log.logSegments().get(1).largestTimestamp());
    }

    @Test
    void segmentThatWasFlushedBeforeItsRollDoesNotExpireEarly() throws IOException {
        writeThreeSegments();
        crash();
        recoveryPoint = 9;
        zero(file(0, ".timeindex"));
        start();
        log.updateHighWatermark(9);
        assertEquals(0, log.deleteOldSegments());
    }

    @Test
    void recordsWithTimestampZeroSurviveTheRepairThatTheyCause() throws IOException {
        start();
        log.appendAsFollower(MemoryRecords.withRecords(0, Compression.NONE, 0, new SimpleRecord(0, new byte[1])), 0);
        log.roll();
        append(0, 1, 3);
        recoveryPoint = 3;
        crash();
        assertTrue(start());
        assertEquals(1, log.logSegments().get(0).readNextOffset());
        assertEquals(3, log.logEndOffset());
    }

    @Test
    void segmentThatWasClosedJustBeforeThePowerCutDoesNotExpireEarly() throws Exception {
        start();
        append(0, 0, 3);
        log.close();
        new CleanShutdownFileHandler(directory.toString()).write(1);
        recoveryPoint = 3;
        zero(file(0, ".timeindex"));
        start(true);
        log.updateHighWatermark(3);
        assertEquals(0, log.deleteOldSegments());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0\n2\n0 0\n5 7\n"})
    void epochCheckpointIsRebuiltIfItContradictsTheLog(String stale) throws IOException {
        writeThreeSegments();
        log.roll();
        crash();
        recoveryPoint = 9;
        Files.writeString(directory.resolve(name).resolve("leader-epoch-checkpoint"), stale);
        start();
        assertEquals(OptionalInt.of(0), log.leaderEpochCache().epochForOffset(8));
    }

    @Test
    void epochsAreExactOnlyBehindTheLastGapThatPrecedesOne() throws IOException {
        start();
        append(0, 0, 3);
        append(1, 3, 5);
        assertEquals(0, LogEpochs.exactFrom(log, LogReport.MAX_EPOCHS));
        append(3, 8, 9);
        append(4, 9, 10);
        assertEquals(8, LogEpochs.exactFrom(log, LogReport.MAX_EPOCHS));
    }
}
