// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import io.rackspan.partition.LeaderFixture;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import scala.jdk.javaapi.CollectionConverters;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** ListOffsets covers what acks=min.insync.replicas has acknowledged, while brokers 3 and 4 are slow. */
final class ReadYourWritesTest extends ElectableLeaderTest {

    private void acknowledgeOne() {
        CompletableFuture<PartitionResponse> answer = produce();
        fetch(2);
        assertAnswered(answer);
    }

    private CompletableFuture<ListOffsetsPartitionResponse> latest(IsolationLevel isolation) {
        CompletableFuture<ListOffsetsPartitionResponse> response = new CompletableFuture<>();
        ListOffsetsTopic topic = new ListOffsetsTopic().setName(LeaderFixture.TOPIC)
            .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP)));
        broker.replicas.fetchOffset(CollectionConverters.asScala(List.of(topic)),
            scala.collection.immutable.Set$.MODULE$.empty(), isolation, ListOffsetsRequest.CONSUMER_REPLICA_ID, "test",
            1, ApiKeys.LIST_OFFSETS.latestVersion(),
            (error, partition) -> new ListOffsetsPartitionResponse().setErrorCode(error.code()),
            topics -> response.complete(topics.iterator().next().partitions().get(0)), 0);
        return response;
    }

    @ParameterizedTest
    @EnumSource(IsolationLevel.class)
    void anOffsetThatTheSetAcknowledgedIsReturnedAtOnce(IsolationLevel isolation) {
        have(1, 2);
        acknowledgeOne();
        broker.produce(1);
        assertEquals(0, broker.highWatermark());
        assertEquals(1, LeaderFixture.now(latest(isolation)).offset());
    }

    @Test
    void aConsumerAtThatOffsetWaitsForRecordsUnlessTheLogWasTruncated() {
        have(1, 2);
        acknowledgeOne();
        assertTrue(broker.partition().isAwaitingHighWatermark(1));
        assertFalse(broker.partition().isAwaitingHighWatermark(2));
    }

    @Test
    void atLevel1TheRequestWaitsForWhatWasAcknowledgedBeforeItArrived() {
        broker.publish(LeaderFixture.level(1));
        acknowledgeOne();
        CompletableFuture<ListOffsetsPartitionResponse> response = latest(IsolationLevel.READ_UNCOMMITTED);
        acknowledgeOne();
        broker.time.sleep(HeldListOffsets.POLL_MS);
        assertFalse(response.isDone());
        broker.fetch(3, 1);
        broker.fetch(4, 1);
        broker.time.sleep(HeldListOffsets.POLL_MS);
        assertEquals(1, LeaderFixture.now(response).offset());
    }

    @Test
    void aHighWatermarkThatDoesNotMoveGivesARetriableError() {
        broker.publish(LeaderFixture.level(1));
        acknowledgeOne();
        CompletableFuture<ListOffsetsPartitionResponse> response = latest(IsolationLevel.READ_UNCOMMITTED);
        broker.time.sleep(HeldListOffsets.MAX_WAIT_MS);
        assertEquals(Errors.OFFSET_NOT_AVAILABLE.code(), LeaderFixture.now(response).errorCode());
    }

    @Test
    void readCommittedNeverPassesAnOpenTransaction() throws Exception {
        have(1, 2);
        acknowledgeOne();
        broker.partition().localLogOrException().appendAsLeader(MemoryRecords.withTransactionalRecords(Compression.NONE,
            7L, (short) 0, 0, new SimpleRecord("v".getBytes())), 1, AppendOrigin.COORDINATOR);
        acknowledgeOne();
        assertEquals(3, LeaderFixture.now(latest(IsolationLevel.READ_UNCOMMITTED)).offset());
        CompletableFuture<ListOffsetsPartitionResponse> response = latest(IsolationLevel.READ_COMMITTED);
        assertFalse(response.isDone(), "the transaction may be complete above the high watermark");
        fetch(3, 4);
        broker.time.sleep(HeldListOffsets.POLL_MS);
        assertEquals(1, LeaderFixture.now(response).offset());
    }
}
