// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.coordinator.share;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.MetadataImageBuilder;
import org.apache.kafka.server.share.SharePartitionKey;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A share partition's writes of its state can overtake each other. */
final class LateShareWritesTest {

    private static final Uuid TOPIC = Uuid.randomUuid();

    @ParameterizedTest
    @ValueSource(strings = {"0", "500"})
    void acknowledgedRecordsStayAcknowledged(String updatesPerSnapshot) {
        ShareCoordinatorShard shard = new ShareCoordinatorShardTest.ShareCoordinatorShardBuilder().setConfigOverrides(
            Map.of(ShareCoordinatorConfig.SNAPSHOT_UPDATE_RECORDS_PER_SNAPSHOT_CONFIG, updatesPerSnapshot)).build();
        CoordinatorMetadataImage image =
            new MetadataImageBuilder().addTopic(TOPIC, "orders", 1).buildCoordinatorMetadataImage();
        shard.onMetadataUpdate(image.emptyDelta(), image);
        Consumer<CoordinatorRecord> replay = record -> shard.replay(0, -1, (short) -1, record);
        shard.initializeState(new InitializeShareGroupStateRequestData().setGroupId("workers").setTopics(List.of(
            new InitializeShareGroupStateRequestData.InitializeStateData().setTopicId(TOPIC).setPartitions(
                List.of(new InitializeShareGroupStateRequestData.PartitionData()))))).records().forEach(replay);
        for (long start : List.of(20L, 10L)) {
            shard.writeState(new WriteShareGroupStateRequestData().setGroupId("workers").setTopics(List.of(
                new WriteShareGroupStateRequestData.WriteStateData().setTopicId(TOPIC).setPartitions(List.of(
                    new WriteShareGroupStateRequestData.PartitionData().setStartOffset(start))))))
                .records().forEach(replay);
        }
        assertEquals(20, shard.getShareStateMapValue(SharePartitionKey.getInstance("workers", TOPIC, 0)).startOffset());
    }
}
