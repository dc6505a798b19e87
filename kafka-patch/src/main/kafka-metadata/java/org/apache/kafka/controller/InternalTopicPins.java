// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.metadata.InternalTopics;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Makes the internal topics recover by log comparison once any topic requires several racks. A transaction or a group
 * is only as safe as its coordinator's topic. A pin of one rack changes no minimum, and nodes of 4.3.1-2 honour it.
 */
final class InternalTopicPins {

    private InternalTopicPins() { }

    static List<ApiMessageAndVersion> records(ReplicationControlManager partitions, FeatureControlManager features) {
        if (features.rackspanLevel() == 0) {
            return List.of();
        }
        Predicate<String> requiresRacks = topic -> partitions.recovery(topic).rules().declaredRacks() > 1;
        List<PartitionChangeRecord> pins = new ArrayList<>();
        for (String topic : InternalTopics.NAMES) {
            Uuid id = partitions.topicIds().get(topic);
            if (id != null && !requiresRacks.test(topic)) {
                partitions.partitionsOf(id).forEach((index, partition) -> {
                    if (!partition.recovery.pinned()) {
                        pins.add(partition.recovery.withPin(1)
                            .intoChange(new PartitionChangeRecord().setTopicId(id).setPartitionId(index)));
                    }
                });
            }
        }
        if (pins.isEmpty() || partitions.topicIds().keySet().stream().noneMatch(requiresRacks)) {
            return List.of();
        }
        short version = features.metadataVersionOrThrow().partitionChangeRecordVersion();
        return pins.stream().map(pin -> new ApiMessageAndVersion(pin, version)).toList();
    }
}
