// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.coordinator.group;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.MetadataImageBuilder;
import org.apache.kafka.coordinator.group.assignor.SimpleAssignor;
import org.apache.kafka.server.share.persister.PartitionStateData;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Groups must not start behind records that they have never seen. */
final class SkippedRecordsTest {

    private static final Uuid TOPIC = Uuid.randomUuid();

    private static CoordinatorMetadataImage image(Uuid topic, int partitions) {
        return new MetadataImageBuilder().addTopic(topic, "orders", partitions).buildCoordinatorMetadataImage();
    }

    private static GroupMetadataManagerTestContext coordinator() {
        return new GroupMetadataManagerTestContext.Builder().withMetadataImage(image(TOPIC, 1))
            .withShareGroupAssignor(new SimpleAssignor()).build();
    }

    /** The start offsets by partition that a new member makes the coordinator request. */
    private static Map<Integer, Long> join(GroupMetadataManagerTestContext context) {
        return context.shareGroupHeartbeat(new ShareGroupHeartbeatRequestData().setGroupId("workers")
                .setMemberId(Uuid.randomUuid().toString()).setSubscribedTopicNames(List.of("orders")))
            .response().getValue().orElseThrow().groupTopicPartitionData().topicsData().get(0).partitions().stream()
            .collect(Collectors.toMap(PartitionStateData::partition, PartitionStateData::startOffset));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shareGroupReadsAddedPartitionsFromTheirStart(boolean initialized) {
        var context = coordinator();
        assertEquals(Map.of(0, -1L), join(context));
        if (initialized) {
            context.groupMetadataManager.initializeShareGroupState("workers", Map.of(TOPIC, Set.of(0))).records()
                .forEach(context::replay);
        }
        CoordinatorMetadataImage grown = image(TOPIC, 3);
        context.groupMetadataManager.onMetadataUpdate(grown.emptyDelta(), grown);
        assertEquals(Map.of(1, 0L, 2, 0L), join(context));
    }

    @Test
    void retryOfTheFirstInitializationFollowsTheResetPolicy() {
        var context = coordinator();
        join(context);
        context.time.sleep(GroupCoordinatorConfig.SHARE_GROUP_INITIALIZE_RETRY_INTERVAL_MS_DEFAULT + 1);
        assertEquals(Map.of(0, -1L), join(context));
    }

    @Test
    void transactionalOffsetDoesNotApplyToANewTopicOfTheSameName() {
        var context = new OffsetMetadataManagerTest.OffsetMetadataManagerTestContext.Builder()
            .withMetadataImage(image(TOPIC, 1)).build();
        context.commitTransactionalOffset(new TxnOffsetCommitRequestData().setGroupId("job").setProducerId(7)
            .setTopics(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic().setName("orders")
                .setPartitions(List.of(
                    new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition().setCommittedOffset(100))))));
        context.offsetMetadataManager.replayEndTransactionMarker(7, TransactionResult.COMMIT);
        Function<Uuid, Long> committed = topic -> context.fetchOffsets("job", List.of(
            new OffsetFetchRequestData.OffsetFetchRequestTopics().setName("orders").setTopicId(topic)
                .setPartitionIndexes(List.of(0))), Long.MAX_VALUE).get(0).partitions().get(0).committedOffset();
        assertEquals(100, committed.apply(TOPIC));
        assertEquals(-1, committed.apply(Uuid.randomUuid()));
    }
}
