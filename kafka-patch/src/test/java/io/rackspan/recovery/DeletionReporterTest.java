// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import kafka.cluster.Partition;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.replica.Replica;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.DeletedRecords;
import io.rackspan.metadata.DeletionReports;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import scala.Option;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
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

    private CompletableFuture<Void> respond() {
        CompletableFuture<Void> response = new CompletableFuture<>();
        reporter.respond(List.of(log.topicPartition()), () -> response.complete(null));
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
        assertTrue(respond().isDone());
        assertEquals(List.of(), heartbeat());
    }

    @Test
    void aLogStartThatWasCopiedFromAFormerLeaderIsNotReported() throws IOException {
        delete(LogStartOffsetIncrementReason.SegmentDeletion, 1, 2);
        doReturn(Option.empty()).when(partition).leaderLogIfLocal();
        assertEquals(List.of(), heartbeat());
        log.maybeIncrementLogStartOffset(6, LogStartOffsetIncrementReason.LeaderOffsetIncremented);
        doReturn(Option.apply(log)).when(partition).leaderLogIfLocal();
        assertTrue(respond().isDone());
        assertEquals(List.of(), heartbeat());
    }

    @Test
    void anUnprotectedPartitionStaysAsInStockKafka() throws IOException {
        racks = 1;
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        assertTrue(respond().isDone());
        assertEquals(List.of(), heartbeat());
    }

    @Test
    void theResponseWaitsForTheController() throws IOException {
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        long began = System.nanoTime();
        CompletableFuture<Void> response = respond();
        boolean wasSentEarly = response.isDone()
            && System.nanoTime() - began < TimeUnit.MILLISECONDS.toNanos(DeletionReporter.MAX_HOLD_MS);
        assertFalse(wasSentEarly);
        deleted = new DeletedRecords(DELETION, 0);
        reporter.onMetadataUpdate(null, image(), null);
        assertTrue(response.isDone());
    }

    @Test
    void theResponseIsSentWithoutAController() throws Exception {
        delete(LogStartOffsetIncrementReason.ClientRecordDeletion, 1, 2);
        respond().get(1, TimeUnit.MINUTES);
        assertEquals(List.of(DELETION), heartbeat());
    }
}
