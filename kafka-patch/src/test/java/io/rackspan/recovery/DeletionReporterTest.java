// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import kafka.cluster.Partition;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.purgatory.DeleteRecordsPartitionStatus;
import org.apache.kafka.server.replica.Replica;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.recovery.DeletedRecords;
import io.rackspan.metadata.recovery.DeletionReports;
import io.rackspan.storage.LogStart;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import scala.Option;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;

/** Broker 1 leads in epoch 5 and deletes the records below offset 4. Broker 2 has followed, and broker 3 has not. */
final class DeletionReporterTest extends LogOnDisk {

    private static final Deletion DELETION = new Deletion(4, 5);

    private final Partition partition = mock(Partition.class);

    private void delete(LogStartOffsetIncrementReason reason, Integer... inSync) throws IOException {
        isr = List.of(inSync);
        reporter = new DeletionReporter(this::image, name -> partition, () -> { }, time.scheduler);
        writeThreeSegments();
        doReturn(Option.apply(log)).when(partition).leaderLogIfLocal();
        doReturn(Option.apply(TOPIC_ID)).when(partition).topicId();
        doReturn(DELETION.leaderEpoch()).when(partition).getLeaderEpoch();
        doReturn(Option.empty()).when(partition).getReplica(1);
        fetch(2, DELETION.offset());
        fetch(3, 0);
        log.updateHighWatermark(log.logEndOffset());
        log.maybeIncrementLogStartOffset(DELETION.offset(), reason);
    }

    private void fetch(int follower, long logStart) {
        // A mock would instrument Replica for all later tests, which count its allocations.
        Replica replica = new Replica(follower, log.topicPartition(), mock(MetadataCache.class));
        replica.updateFetchStateOrThrow(new LogOffsetMetadata(logStart), logStart, 0, logStart, -1);
        doReturn(Option.apply(replica)).when(partition).getReplica(follower);
    }

    private List<Deletion> heartbeat() {
        BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData();
        reporter.addTo(heartbeat);
        return List.copyOf(DeletionReports.in(heartbeat).values());
    }

    private CompletableFuture<Errors> respond() {
        return respond(DELETION.offset(), Integer.MAX_VALUE);
    }

    private CompletableFuture<Errors> respond(long offset, long timeoutMs) {
        CompletableFuture<Errors> response = new CompletableFuture<>();
        DeleteRecordsPartitionResult result = new DeleteRecordsPartitionResult();
        reporter.respond(Map.of(log.topicPartition(), new DeleteRecordsPartitionStatus(offset, result)), timeoutMs,
            () -> response.complete(Errors.forCode(result.errorCode())));
        time.scheduler.tick();
        return response;
    }

    @ParameterizedTest
    @EnumSource(names = {"ClientRecordDeletion", "SegmentDeletion"})
    void aDeletionIsReportedFromWhenTheReplicaLeavesTheIsrUntilItIsRecorded(LogStartOffsetIncrementReason reason)
            throws IOException {
        delete(reason, 1, 2, 3);
        assertEquals(List.of(), heartbeat());
        isr = List.of(1, 2);
        assertEquals(List.of(DELETION), heartbeat());
        assertEquals(List.of(DELETION), heartbeat());
        deleted = new DeletedRecords(DELETION, 0);
        assertEquals(List.of(), heartbeat());
    }

    @Test
    void aDeletionThatAllReplicasHaveCostsNoMetadataAndNoWait() throws IOException {
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        fetch(3, DELETION.offset());
        assertEquals(Errors.NONE, respond().getNow(null));
        assertEquals(List.of(), heartbeat());
    }

    @Test
    void aLogStartThatWasCopiedFromAFormerLeaderIsNotReported() throws IOException {
        delete(LogStartOffsetIncrementReason.SegmentDeletion, 1, 2);
        doReturn(Option.empty()).when(partition).leaderLogIfLocal();
        assertEquals(List.of(), heartbeat());
        log.maybeIncrementLogStartOffset(6, LogStartOffsetIncrementReason.LeaderOffsetIncremented);
        doReturn(Option.apply(log)).when(partition).leaderLogIfLocal();
        assertEquals(List.of(), heartbeat());
        assertFalse(respond().isDone(), "a client repeats its deletion at this leader");
        assertEquals(List.of(DELETION), heartbeat());
    }

    @Test
    void atLevel0TheResponseWaitsOnlyForEligibleReplicas() throws IOException {
        level = 0;
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        assertEquals(Errors.NONE, respond().getNow(null));
        assertEquals(List.of(), heartbeat());

        MetadataDelta delta = new MetadataDelta.Builder().setImage(image()).build();
        delta.replay(
            new PartitionChangeRecord().setTopicId(TOPIC_ID).setPartitionId(0).setEligibleLeaderReplicas(List.of(3)));
        MetadataImage withElr = delta.apply(MetadataProvenance.EMPTY);
        reporter = new DeletionReporter(() -> withElr, name -> partition, () -> { }, time.scheduler);
        CompletableFuture<Errors> response = respond();
        assertFalse(response.isDone());
        fetch(3, DELETION.offset());
        reporter.onMetadataUpdate(null, withElr, null);
        assertEquals(Errors.NONE, response.getNow(null));
    }

    @Test
    void theResponseWaitsForTheController() throws IOException {
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        CompletableFuture<Errors> response = respond();
        assertFalse(response.isDone());
        deleted = new DeletedRecords(DELETION, 0);
        reporter.onMetadataUpdate(null, image(), null);
        assertEquals(Errors.NONE, response.getNow(null));
    }

    @Test
    void theRequestTimesOutWithoutAController() throws Exception {
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        assertEquals(Errors.REQUEST_TIMED_OUT, respond(DELETION.offset(), 0).get(1, TimeUnit.MINUTES));
        assertEquals(List.of(DELETION), heartbeat());
    }

    @Test
    void aLeaderThatIsReplacedMeanwhileReportsNoSuccess() throws IOException {
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        CompletableFuture<Errors> response = respond();
        doReturn(Option.empty()).when(partition).leaderLogIfLocal();
        reporter.onMetadataUpdate(null, image(), null);
        assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, response.getNow(null));
    }

    @Test
    void aSmallerDeletionDoesNotReplaceTheRecordedOneOfAnEarlierEpoch() throws IOException {
        delete(LogStartOffsetIncrementReason.LeaderOffsetIncremented, 1, 2);
        deleted = new DeletedRecords(new Deletion(DELETION.offset(), 1), 0);
        reporter = new DeletionReporter(this::image, name -> partition, () -> { }, time.scheduler);
        respond(2, 0);
        assertEquals(List.of(DELETION), heartbeat());
    }

    /** A former follower has the deletion from its leader when the client repeats it. */
    @ParameterizedTest
    @EnumSource(names = {"ClientRecordDeletion", "LeaderOffsetIncremented"})
    void aDeletionWhoseFileCannotBeWrittenTakesEffectButFailsUntilItIs(LogStartOffsetIncrementReason reason)
            throws IOException {
        delete(LogStartOffsetIncrementReason.SegmentDeletion, 1, 2, 3);
        Path file = Files.createDirectory(log.dir().toPath().resolve(LogStart.FILE_NAME));
        log.maybeIncrementLogStartOffset(6, reason);
        fetch(2, 6);
        fetch(3, 6);
        assertEquals(6, log.logStartOffset());
        assertEquals(Errors.KAFKA_STORAGE_ERROR, respond(6, Integer.MAX_VALUE).getNow(null));
        Files.delete(file);
        assertEquals(Errors.NONE, respond(6, Integer.MAX_VALUE).getNow(null));
        assertEquals(6, LogStart.readAll(log.dir().getParentFile()).get(log.dir()).deletion().offset());
    }
}
