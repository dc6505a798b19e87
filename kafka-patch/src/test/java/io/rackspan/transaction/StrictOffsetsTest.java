// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;
import kafka.coordinator.group.CoordinatorPartitionWriter;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.WriteShareGroupStateRequest;
import org.apache.kafka.common.requests.WriteShareGroupStateResponse;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.coordinator.share.ShareCoordinator;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import io.rackspan.common.Degrade;
import io.rackspan.partition.ClientRequests;
import io.rackspan.partition.LeaderFixture;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyBoolean;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.ArgumentMatchers.anyShort;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

/** Requests of groups through the real KafkaApis. Two sites, and only the topic payments requires both. */
final class StrictOffsetsTest {

    private static final TopicPartition OFFSETS = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, 0);
    private static final String SHARES = Topic.SHARE_GROUP_STATE_TOPIC_NAME;
    private static final String MIN_RACKS = "min.insync.racks";
    private static final Errors RETRY = Errors.COORDINATOR_NOT_AVAILABLE;

    private final GroupCoordinator groups = mock(GroupCoordinator.class);
    private final ShareCoordinator shares = mock(ShareCoordinator.class);
    private LeaderFixture broker;
    private Partition offsets;

    /** Runs while the coordinator's append waits for replication. */
    private Runnable duringWrite = () -> { };

    @BeforeEach
    void createTopics() throws Exception {
        broker = new LeaderFixture(Map.of());
        broker.brokers("a", "a", "b");
        offsets = broker.addTopic(OFFSETS.topic(), List.of(1, 2, 3));
        Stream.of(SHARES, "payments", "clicks").forEach(topic -> broker.addTopic(topic, List.of(1, 2, 3)));
        set("payments", MIN_RACKS, "2");
        when(groups.commitOffsets(any(), any(), any()))
            .then(call -> written(OffsetCommitRequest.getErrorResponse(call.getArgument(1), Errors.NONE)));
        when(groups.commitTransactionalOffsets(any(), any(), any()))
            .then(call -> written(TxnOffsetCommitRequest.getErrorResponse(call.getArgument(1), Errors.NONE)));
        when(groups.completeTransaction(any(), anyLong(), anyShort(), anyInt(), any(), anyShort()))
            .then(call -> written(null));
        when(groups.fetchOffsets(any(), any(), anyBoolean()))
            .then(call -> completedFuture(new OffsetFetchResponseGroup().setGroupId("group")));
    }

    @AfterEach
    void close() throws Exception {
        broker.close();
    }

    @Test
    void strictOffsetsAreNotAppendedInOneSite() {
        loseSite(OFFSETS.topic());
        assertEquals(RETRY, commit("clicks", "payments"));
        assertEquals(RETRY, commitInTransaction("payments"));
        verify(groups, never()).commitOffsets(any(), any(), any());
        assertEquals(Errors.NONE, commit("clicks"));
        assertEquals(Errors.NONE, commitInTransaction("clicks"));
    }

    @Test
    void siteThatLeavesDuringTheAppendFailsTheCommit() {
        assertEquals(Errors.NONE, commit("payments"));
        duringWrite = () -> loseSite(OFFSETS.topic());
        assertEquals(RETRY, commit("payments"));
    }

    @Test
    void onlyADegradeOfTheTopicFreesItsOffsets() {
        broker.publish(LeaderFixture.config(ConfigResource.Type.BROKER, "", MIN_RACKS, "2"));
        loseSite(OFFSETS.topic());
        degrade(OFFSETS.topic(), "");
        assertEquals(RETRY, commit("payments"));
        degrade("payments", "2");
        assertEquals(Errors.NONE, commit("payments"));
    }

    @Test
    void ownMinimumOfTheOffsetsTopicKeepsGroupsRunning() {
        loseSite(OFFSETS.topic());
        set(OFFSETS.topic(), MIN_RACKS, "1");
        assertEquals(Errors.NONE, commit("payments"));
    }

    @Test
    void markerNeedsTheRacksOfItsTransaction() {
        assertEquals(Errors.NONE, mark("payments"));
        duringWrite = () -> loseSite(OFFSETS.topic());
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, mark("payments"));
        duringWrite = () -> { };
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, mark("payments"));
        assertEquals(Errors.NONE, mark("clicks"));
        degrade("payments", "2");
        assertEquals(Errors.NONE, mark("payments"));
    }

    @Test
    void shareGroupFailsOnlyOnItsStrictTopics() {
        assertEquals(List.of(Errors.NONE, Errors.NONE), acknowledge("clicks", "payments"));
        loseSite(SHARES);
        assertEquals(List.of(Errors.NONE, RETRY), acknowledge("clicks", "payments"));
    }

    @Test
    void newCoordinatorReturnsNoOffsetsBeforeItsHighWatermarkHasCaughtUp() {
        broker.publish(LeaderFixture.level(0));
        broker.produceTo(1, AppendOrigin.COORDINATOR, 1000, OFFSETS);
        assertEquals(Errors.NONE, fetch(), "a write in flight delays no read");
        broker.publish(change(OFFSETS.topic()).setLeader(1));
        assertEquals(Errors.COORDINATOR_LOAD_IN_PROGRESS, fetch());
        replicateOffsets();
        assertEquals(Errors.NONE, fetch());
    }

    @Test
    void newListenerLearnsTheHighWatermark() {
        List<Long> reported = new ArrayList<>();
        CoordinatorPartitionWriter writer = new CoordinatorPartitionWriter(broker.replicas);
        broker.produceTo(1, AppendOrigin.COORDINATOR, 1000, OFFSETS);
        replicateOffsets();
        writer.registerListener(OFFSETS, (partition, offset) -> reported.add(offset));
        assertEquals(List.of(1L), reported);
    }

    private void replicateOffsets() {
        List.of(2, 3).forEach(follower -> broker.fetch(offsets, follower, 1));
    }

    private <T> CompletableFuture<T> written(T response) {
        duringWrite.run();
        return completedFuture(response);
    }

    private Errors commit(String... topics) {
        return error(new OffsetCommitRequest(new OffsetCommitRequestData().setGroupId("group").setTopics(
            Stream.of(topics).map(topic -> new OffsetCommitRequestTopic().setName(topic)
                .setPartitions(List.of(new OffsetCommitRequestPartition()))).toList()), (short) 9));
    }

    private Errors commitInTransaction(String topic) {
        return error(new TxnOffsetCommitRequest(new TxnOffsetCommitRequestData().setGroupId("group").setTopics(
            List.of(new TxnOffsetCommitRequestTopic().setName(topic)
                .setPartitions(List.of(new TxnOffsetCommitRequestPartition())))), (short) 4));
    }

    private Errors fetch() {
        return error(OffsetFetchRequest.Builder.forTopicNames(new OffsetFetchRequestData()
            .setGroups(List.of(new OffsetFetchRequestGroup().setGroupId("group").setTopics(null))), false).build());
    }

    /** The marker of the offsets follows that of the topic, which has therefore left the transaction. */
    private Errors mark(String topic) {
        TopicPartition written = new TopicPartition(topic, 0);
        TransactionMetadata transaction = new TransactionMetadata("job", 7, -1, -1, (short) 1, (short) 0, 1000,
            TransactionState.PREPARE_COMMIT, Set.of(OFFSETS, written), 0, 0, TransactionVersion.TV_2);
        OffsetMarkers markers = new OffsetMarkers(broker.cache, broker.time);
        markers.ending(transaction);
        transaction.topicPartitions().remove(written);
        var request = new WriteTxnMarkersRequest.Builder(List.of(new WriteTxnMarkersRequest.TxnMarkerEntry(7, (short) 1,
            0, TransactionResult.COMMIT, List.of(OFFSETS), (short) 2)));
        markers.declare(request.data, index -> transaction);
        return error(request.build());
    }

    private List<Errors> acknowledge(String... topics) {
        when(shares.writeState(any(), any())).thenReturn(completedFuture(new WriteShareGroupStateResponseData()
            .setResults(Stream.of(topics).map(topic -> WriteShareGroupStateResponse
                .toResponseData(broker.cache.getTopicId(topic), 0).results().get(0)).toList())));
        var request = new WriteShareGroupStateRequestData().setGroupId("group");
        WriteShareGroupStateResponse response = send(new WriteShareGroupStateRequest.Builder(request).build());
        return response.data().results().stream()
            .map(result -> Errors.forCode(result.partitions().get(0).errorCode())).toList();
    }

    private Errors error(AbstractRequest request) {
        Set<Errors> errors = send(request).errorCounts().keySet();
        assertEquals(1, errors.size(), errors.toString());
        return errors.iterator().next();
    }

    private <T extends AbstractResponse> T send(AbstractRequest request) {
        return LeaderFixture.now(ClientRequests.<T>send(broker, request, groups, shares));
    }

    private void loseSite(String topic) {
        broker.publish(change(topic).setIsr(List.of(1, 2)));
    }

    private PartitionChangeRecord change(String topic) {
        return new PartitionChangeRecord().setTopicId(broker.cache.getTopicId(topic)).setPartitionId(0);
    }

    private void degrade(String topic, String from) {
        Instant now = Instant.ofEpochMilli(broker.time.milliseconds());
        set(topic, MIN_RACKS, "1");
        set(topic, Degrade.NAME, new Degrade(1, from, now, now.plusSeconds(60), "me", "test").toString());
    }

    private void set(String topic, String name, String value) {
        broker.publish(LeaderFixture.config(ConfigResource.Type.TOPIC, topic, name, value));
    }
}
