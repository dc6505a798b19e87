// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ClearElrRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.common.RackspanVersion;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static org.apache.kafka.common.config.TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

/**
 * Changes min.insync.replicas at level 0, where any leader and the next controller may be those of stock Kafka. Such a
 * leader moves its high watermark whenever its ISR meets the minimum that it has read last.
 *
 * <p>Kafka clears all eligible leader replicas (ELR) on a change. They stay complete unless a lowered minimum lets the
 * leader continue without them, so only those are cleared. A raise bumps the partition epochs. A leader then cannot
 * shrink its ISR, and continue without the new members of the ELR, before it has read the raise.
 */
final class MinimumsAtLevel0 {

    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

    private final ReplicationControlManager partitions;
    private final ConfigurationControlManager configs;
    private final short recordVersion;

    /** The new values, with null for a deleted one. */
    private final Map<ConfigResource, String> changed = new HashMap<>();

    MinimumsAtLevel0(ReplicationControlManager partitions, ConfigurationControlManager configs,
                     FeatureControlManager features) {
        this.partitions = partitions;
        this.configs = configs;
        recordVersion = features.metadataVersionOrThrow().partitionChangeRecordVersion();
    }

    /** The records of a change of settings, with partition changes in place of its ClearElrRecords. */
    List<ApiMessageAndVersion> rewrite(List<ApiMessageAndVersion> change) {
        for (ApiMessageAndVersion record : change) {
            if (record.message() instanceof ConfigRecord config && config.name().equals(MIN_IN_SYNC_REPLICAS_CONFIG)) {
                changed.put(new ConfigResource(ConfigResource.Type.forId(config.resourceType()),
                    config.resourceName()), config.value());
            }
        }
        // The records can span several batches, so an ELR ends before the setting, and an epoch follows it.
        List<ApiMessageAndVersion> records = new ArrayList<>();
        List<ApiMessageAndVersion> epochs = new ArrayList<>();
        partitions.topicIds().forEach((topic, id) -> addChanges(topic, id, records, epochs));
        change.stream().filter(record -> !(record.message() instanceof ClearElrRecord)).forEach(records::add);
        records.addAll(epochs);
        return records;
    }

    private void addChanges(String topic, Uuid id, List<ApiMessageAndVersion> clearings,
                            List<ApiMessageAndVersion> epochs) {
        ConfigResource own = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        if (!changed.containsKey(own) && !changed.containsKey(CLUSTER)) {
            return;
        }
        int before = partitions.getTopicEffectiveMinIsr(topic);
        String value = newValue(own) != null ? newValue(own) : newValue(CLUSTER);
        int after = value == null ? configs.getStaticallyConfiguredMinInsyncReplicas() : Integer.parseInt(value.trim());
        partitions.partitionsOf(id).forEach((index, partition) -> {
            PartitionChangeRecord record = new PartitionChangeRecord().setTopicId(id).setPartitionId(index);
            int minimum = Math.min(after, partition.replicas.length);
            if (after < before && leavesElrBehind(partition, minimum)) {
                clearings.add(new ApiMessageAndVersion(
                    record.setEligibleLeaderReplicas(List.of()).setLastKnownElr(List.of()), recordVersion));
            } else if (minimum > before && partition.hasLeader()) {
                epochs.add(new ApiMessageAndVersion(record, recordVersion));
            }
        });
    }

    private String newValue(ConfigResource resource) {
        return changed.containsKey(resource) ? changed.get(resource)
            : configs.getConfigs(resource).get(MIN_IN_SYNC_REPLICAS_CONFIG);
    }

    /** A stock controller that elects one eligible replica keeps the others eligible, even if that one suffices. */
    private boolean leavesElrBehind(PartitionRegistration partition, int minimum) {
        return partition.hasLeader() ? partition.elr.length > 0 && partition.isr.length >= minimum
            : partition.elr.length > 1 && minimum == 1 && hasStockController();
    }

    private boolean hasStockController() {
        var controllers = partitions.eligibleRacks.brokers().controllerSupportedFeatures();
        while (controllers.hasNext()) {
            if (!controllers.next().getValue().containsKey(RackspanVersion.FEATURE_NAME)) {
                return true;
            }
        }
        return false;
    }
}
