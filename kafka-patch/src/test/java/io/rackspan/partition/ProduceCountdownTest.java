// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.server.purgatory.DelayedOperationPurgatory;
import org.apache.kafka.server.purgatory.DelayedProduce;
import org.apache.kafka.server.purgatory.TopicPartitionOperationKey;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class ProduceCountdownTest {

    private static final int PARTITIONS = 100;

    @Test
    void changeOfOnePartitionChecksNoOther() throws Exception {
        Map<TopicIdPartition, DelayedProduce.ProducePartitionStatus> statuses = new HashMap<>();
        for (int index = 0; index < PARTITIONS; index++) {
            statuses.put(new TopicIdPartition(Uuid.ONE_UUID, index, "t"),
                new DelayedProduce.ProducePartitionStatus(1, new PartitionResponse(Errors.NONE)));
        }
        Map<TopicPartition, Errors> outcomes = new HashMap<>();
        Map<TopicPartition, Errors> response = new HashMap<>();
        List<TopicPartition> checked = new ArrayList<>();
        DelayedProduce request = new DelayedProduce(600_000, statuses, (name, offset) -> {
            checked.add(name);
            return new DelayedProduce.PartitionStatusValidator.Result(outcomes.get(name) == Errors.NONE,
                outcomes.getOrDefault(name, Errors.NONE));
        }, results -> results.forEach((id, result) -> response.put(id.topicPartition(), result.error)));
        List<TopicPartition> names = statuses.keySet().stream().map(TopicIdPartition::topicPartition).toList();
        outcomes.put(names.get(0), Errors.NONE);
        DelayedOperationPurgatory<DelayedProduce> purgatory = new DelayedOperationPurgatory<>("countdown", 1, 1000);
        try {
            purgatory.tryCompleteElseWatch(request, names.stream().map(TopicPartitionOperationKey::new).toList());
            for (TopicPartition name : names.subList(1, PARTITIONS)) {
                checked.clear();
                purgatory.checkAndComplete(new TopicPartitionOperationKey(name));
                assertEquals(Map.of(), response);
                outcomes.put(name, name.partition() % 2 == 0 ? Errors.NONE : Errors.NOT_LEADER_OR_FOLLOWER);
                purgatory.checkAndComplete(new TopicPartitionOperationKey(name));
                purgatory.checkAndComplete(new TopicPartitionOperationKey(name));
                assertEquals(List.of(name, name), checked);
            }
            assertEquals(outcomes, response);
        } finally {
            purgatory.shutdown();
        }
    }
}
