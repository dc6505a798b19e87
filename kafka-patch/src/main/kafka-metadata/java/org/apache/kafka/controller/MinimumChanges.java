// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ClearElrRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.common.Degrade;
import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.recovery.RecoveryRules;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps a change of min.insync.replicas or min.insync.racks from costing safety or a leader. Level 0 has its
 * {@linkplain MinimumsAtLevel0 own rules}.
 *
 * <p>Kafka clears all eligible leader replicas on such a change, because a leader might then move its high watermark
 * without them. Leaders of this build never do, so the ELR is cleared only where a leader of an older build may be in
 * charge. Partitions whose min.insync.racks is lowered are pinned to the old value, because their older records keep
 * their promise: they continue to recover by log comparison, and reassignments keep their racks. A degrade that
 * lowers min.insync.replicas pins the partitions of a one-rack topic too, because it lets the leader clear the ELR.
 */
final class MinimumChanges {

    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final String ALL_TOPICS = "";

    private final ReplicationControlManager partitions;
    private final ConfigurationControlManager configs;
    private final FeatureControlManager features;

    /** The topics whose ELRs Kafka would clear. */
    private final Set<String> cleared = new HashSet<>();

    /** The settings after the change, of the resources whose min.insync.racks or degrade it changes. */
    private final Map<ConfigResource, Map<String, String>> changed = new HashMap<>();

    private short newLevel;

    private MinimumChanges(ReplicationControlManager partitions, ConfigurationControlManager configs,
                           FeatureControlManager features) {
        this.partitions = partitions;
        this.configs = configs;
        this.features = features;
        this.newLevel = features.rackspanLevel();
    }

    /** A change of settings or of the feature level, with partition changes in place of its ClearElrRecords. */
    static <T> ControllerResult<T> applied(ControllerResult<T> change, ReplicationControlManager partitions,
                                           ConfigurationControlManager configs, FeatureControlManager features) {
        return new MinimumChanges(partitions, configs, features).rewrite(change);
    }

    private <T> ControllerResult<T> rewrite(ControllerResult<T> change) {
        change.records().forEach(this::read);
        boolean returnsToStock = features.rackspanLevel() > 0 && newLevel == 0;
        if (features.rackspanLevel() == 0 && !cleared.isEmpty() && !configs.isUnversioned()) {
            return result(new MinimumsAtLevel0(partitions, configs, features).rewrite(change.records()), change);
        }
        if (!returnsToStock && (newLevel == 0 || cleared.isEmpty() && changed.isEmpty())) {
            return change;
        }
        List<ApiMessageAndVersion> records = new ArrayList<>();
        partitions.topicIds().forEach((topic, id) -> addChanges(topic, id, returnsToStock, records));
        change.records().stream().filter(record -> !(record.message() instanceof ClearElrRecord)).forEach(records::add);
        if (returnsToStock) {
            addEpochs(records);
        }
        return result(records, change);
    }

    /** At level 0 no response tells of an ELR, so a leader must not change its ISR before it has read all minimums. */
    private void addEpochs(List<ApiMessageAndVersion> records) {
        short version = features.metadataVersionOrThrow().partitionChangeRecordVersion();
        partitions.topicIds().forEach((topic, id) -> partitions.partitionsOf(id).forEach((index, partition) -> {
            if (partition.isr.length > 1 && partitions.getTopicEffectiveMinIsr(topic) > 1) {
                records.add(new ApiMessageAndVersion(
                    new PartitionChangeRecord().setTopicId(id).setPartitionId(index), version));
            }
        }));
    }

    /** The partition changes are harmless on their own, so a list that is too long for one batch may be split. */
    private static <T> ControllerResult<T> result(List<ApiMessageAndVersion> records, ControllerResult<T> change) {
        return records.size() <= QuorumController.MAX_RECORDS_PER_USER_OP
            ? ControllerResult.atomicOf(records, change.response())
            : ControllerResult.of(records, change.response());
    }

    private void read(ApiMessageAndVersion record) {
        if (record.message() instanceof ClearElrRecord clear) {
            cleared.add(clear.topicName());
        } else if (record.message() instanceof FeatureLevelRecord level
            && level.name().equals(RackspanVersion.FEATURE_NAME)) {
            newLevel = level.featureLevel();
        } else if (record.message() instanceof ConfigRecord config
            && (config.name().equals(LevelSettings.MIN_RACKS) || config.name().equals(Degrade.NAME))) {
            ConfigResource resource =
                new ConfigResource(ConfigResource.Type.forId(config.resourceType()), config.resourceName());
            changed.computeIfAbsent(resource, key -> new HashMap<>(configs.getConfigs(key)))
                .compute(config.name(), (name, old) -> config.value());
        }
    }

    private void addChanges(String topic, Uuid id, boolean returnsToStock, List<ApiMessageAndVersion> records) {
        boolean clears = cleared.contains(ALL_TOPICS) || cleared.contains(topic);
        int pin = Math.max(loweredFrom(topic), capsReplicasInOneRack(topic) ? 1 : 0);
        if (!clears && pin == 0 && !returnsToStock) {
            return;
        }
        RecoveryRules rules = partitions.recovery(topic).rules();
        partitions.partitionsOf(id).forEach((index, partition) -> {
            PartitionChangeRecord change = new PartitionChangeRecord().setTopicId(id).setPartitionId(index);
            // Without a leader no high watermark moves, and the eligible replicas are often the only ones left.
            if (partition.hasLeader() && partition.elr.length > 0
                && (returnsToStock ? sufficesOnStock(topic, partition) : clears && !rules.isSupported(partition))) {
                change.setEligibleLeaderReplicas(List.of());
            }
            if (pin > partition.recovery.pinnedRacks()) {
                partition.recovery.withPin(pin).intoChange(change);
            }
            if (!PartitionChangeBuilder.changeRecordIsNoOp(change)) {
                records.add(new ApiMessageAndVersion(change,
                    features.metadataVersionOrThrow().partitionChangeRecordVersion()));
            }
        });
    }

    private boolean sufficesOnStock(String topic, PartitionRegistration partition) {
        return partition.isr.length >= Math.min(partitions.getTopicEffectiveMinIsr(topic), partition.replicas.length);
    }

    /** True if the change stores a degrade of min.insync.replicas for a topic that requires one rack. */
    private boolean capsReplicasInOneRack(String topic) {
        Map<String, String> own = changed.getOrDefault(new ConfigResource(ConfigResource.Type.TOPIC, topic), Map.of());
        Degrade degrade = Degrade.of(own.get(Degrade.NAME));
        return degrade != null && degrade.replicas() > 0 && RackRules.declaredRacks(own, configs.clusterConfig()) == 1;
    }

    /** The min.insync.racks that the change lowers for this topic, ignoring degrades; 0 if it does not. */
    private int loweredFrom(String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        if (features.rackspanLevel() == 0 || !changed.containsKey(resource) && !changed.containsKey(CLUSTER)) {
            return 0;
        }
        Map<String, String> own = configs.currentTopicConfig(topic);
        Map<String, String> defaults = configs.clusterConfig();
        int after =
            RackRules.declaredRacks(changed.getOrDefault(resource, own), changed.getOrDefault(CLUSTER, defaults));
        int before = RackRules.declaredRacks(own, defaults);
        return after < before ? before : 0;
    }
}
