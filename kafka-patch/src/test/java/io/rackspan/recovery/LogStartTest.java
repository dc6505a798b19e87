// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import kafka.server.KafkaConfig;
import kafka.server.RemoteLeaderEndPoint;
import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.server.PartitionFetchState;
import org.apache.kafka.server.ReplicaState;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import io.rackspan.common.Deletion;
import io.rackspan.storage.LogStart;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

import static org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason.ClientRecordDeletion;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** Deletions in a log whose start offset Kafka has not stored. */
final class LogStartTest extends LogOnDisk {

    private void delete(long offset, LogStartOffsetIncrementReason reason) throws IOException {
        log.updateHighWatermark(log.logEndOffset());
        log.maybeIncrementLogStartOffset(offset, reason);
    }

    private long startAfterCrash() throws IOException {
        crash();
        start();
        return log.logStartOffset();
    }

    private long reported() {
        return log.observer().start().map(start -> start.deletion().offset()).orElse(0L);
    }

    private Path stored() {
        return directory.resolve(name).resolve(LogStart.FILE_NAME);
    }

    @ParameterizedTest
    @CsvSource({"ClientRecordDeletion, 2, 4, 4", "LeaderOffsetIncremented, 2, 9, 9", "SegmentDeletion, 2, 4, 0",
        "ClientRecordDeletion, 1, 4, 4"})
    void anOrderedDeletionSurvivesCrashes(LogStartOffsetIncrementReason reason, int minRacks, long offset,
                                          long expected) throws IOException {
        racks = minRacks;
        level = (short) (minRacks - 1);
        writeThreeSegments();
        delete(offset, reason);
        assertEquals(expected, startAfterCrash());
        assertEquals(expected, startAfterCrash());
        assertEquals(reason == ClientRecordDeletion ? expected : 0, reported(), "a leader may have lost segments");
        assertEquals(9, log.logEndOffset());
    }

    @ParameterizedTest
    @CsvSource({"false, 4", "true, 0"})
    void aDeletionSurvivesACrashWhileLoadingUnlessAnotherBuildRuns(boolean runs, long expected) throws IOException {
        writeThreeSegments();
        delete(4, ClientRecordDeletion);
        crash();
        LogStart.readAll(directory.toFile());
        log = load(false);
        if (runs) {
            Path checkpoint = Files.writeString(directory.resolve("log-start-offset-checkpoint"), "0\n0\n");
            assertTrue(checkpoint.toFile().setLastModified(System.currentTimeMillis() + 60_000));
        }
        assertEquals(expected, startAfterCrash());
    }

    @Test
    void segmentsThatAnOperatorRemovedAreNoDeletionToPassOn() throws IOException {
        writeThreeSegments();
        crash();
        Files.delete(file(0, ".log"));
        start();
        assertEquals(3, log.logStartOffset());
        assertEquals(0, reported());
    }

    @Test
    void aTruncationBelowTheDeletionEndsIt() throws IOException {
        writeThreeSegments();
        delete(7, ClientRecordDeletion);
        log.truncateTo(0);
        append(0, 0, 9);
        assertEquals(0, startAfterCrash());
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "5, false"})
    void aRunOfAnotherBuildEndsTheDeletion(int otherEpoch, boolean endsCleanly) throws IOException {
        start();
        append(4, 0, 9);
        delete(7, ClientRecordDeletion);
        crash();
        // A build that does not maintain the file follows an unclean leader.
        log = load(false);
        log.truncateTo(0);
        append(otherEpoch, 0, 9);
        if (endsCleanly) {
            log.close();
        }
        crash();
        start(endsCleanly);
        assertEquals(0, log.logStartOffset());
        assertEquals(0, reported());
    }

    @Test
    void aStoredDeletionEndsWhereAPowerCutHasEndedTheLog() throws IOException {
        writeThreeSegments();
        delete(9, ClientRecordDeletion);
        crash();
        keepBatches(6, 1);
        start();
        assertEquals(7, reported());
        append(0, 7, 12);
        assertEquals(7, startAfterCrash());
    }

    @Test
    void recordsThatReuseDeletedOffsetsAreKept() throws IOException {
        start();
        append(0, 0, 2);
        append(1, 2, 9);
        LogStart.apply(log, new Deletion(7, 0));
        assertEquals(2, log.logStartOffset());
    }

    @Test
    void aDeletionEndsWithAShorterLog() throws IOException {
        writeThreeSegments();
        LogStart.apply(log, new Deletion(20, 0));
        append(1, 9, 25);
        LogStart.apply(log, new Deletion(20, 0));
        assertEquals(9, log.logStartOffset());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 17})
    void aDamagedFileIsIgnored(int bytes) throws IOException {
        writeThreeSegments();
        delete(4, ClientRecordDeletion);
        byte[] content = Files.readAllBytes(stored());
        content[7] = 8;
        Files.write(stored(), content);
        resize(stored(), bytes);
        assertEquals(0, startAfterCrash());
    }

    @Test
    void aDeletionWorksIfTheFileCannotBeWritten() throws IOException {
        writeThreeSegments();
        Files.createDirectory(stored());
        delete(4, ClientRecordDeletion);
        assertEquals(4, log.logStartOffset());
    }

    @Test
    void aFollowerConfirmsADeletionOnlyOnceItSurvivesACrash() throws IOException {
        writeThreeSegments();
        Files.createDirectory(stored());
        delete(4, LogStartOffsetIncrementReason.LeaderOffsetIncremented);
        assertEquals(0, startInNextFetch());
        Files.delete(stored());
        assertEquals(4, startInNextFetch());
        assertEquals(4, startAfterCrash());
    }

    private long startInNextFetch() {
        ReplicaManager replicas = mock(ReplicaManager.class);
        when(replicas.localLogOrException(log.topicPartition())).thenReturn(log);
        var leader = new RemoteLeaderEndPoint("", null, new FetchSessionHandler(new LogContext(), 1),
            mock(KafkaConfig.class), replicas, mock(ReplicaQuota.class), MetadataVersion::latestProduction, () -> 1L);
        var state = new PartitionFetchState(Optional.of(TOPIC_ID), log.logEndOffset(), Optional.of(0L), 0,
            ReplicaState.FETCHING, Optional.of(0));
        return leader.buildFetch(Map.of(log.topicPartition(), state)).result().orElseThrow().partitionData()
            .get(log.topicPartition()).logStartOffset;
    }

    @Test
    void aClosedLogHasNoFile() throws IOException {
        writeThreeSegments();
        delete(4, ClientRecordDeletion);
        assertTrue(Files.exists(stored()));
        log.close();
        assertFalse(Files.exists(stored()));
    }
}
