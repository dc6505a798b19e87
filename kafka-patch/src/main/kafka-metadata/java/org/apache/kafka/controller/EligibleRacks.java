// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.controller.ReplicationControlManager.TopicControlInfo;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.metadata.BrokerRacks;
import io.rackspan.metadata.EligibleSpan;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.UnversionedCluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;

/**
 * Counts the racks of registered brokers for the eligible leader replicas (ELR).
 *
 * @param keepsElr true for a partition of the named topic whose ELR stays until its leader asks for the clearing
 */
record EligibleRacks(ReplicationControlManager partitions, ConfigurationControlManager configs,
                     ClusterControlManager brokers, FeatureControlManager features,
                     BiPredicate<String, PartitionRegistration> keepsElr) {

    /** Null if the broker is not registered. */
    String rackOf(int broker) {
        BrokerRegistration registration = brokers.brokerRegistrations().get(broker);
        return registration == null ? null : registration.rack().orElse(BrokerRacks.UNNAMED);
    }

    EligibleSpan span(String topic) {
        EligibleSpan span = span(topic, this::rackOf);
        return Topic.isInternal(topic) ? span.withCommitRacks(() -> commitRacks(topic)) : span;
    }

    /** The racks that the commits on the strictest topic need in an internal topic, ignoring degrades. */
    private int commitRacks(String log) {
        int strictest = partitions.allTopics().stream().map(TopicControlInfo::name)
            .filter(name -> !InternalTopics.contains(name))
            .mapToInt(name -> RackRules.declaredRacks(configs.currentTopicConfig(name), configs.clusterConfig()))
            .max().orElse(1);
        return Math.min(strictest, InternalTopics.commitRacksLimit(configs.currentTopicConfig(log)));
    }

    private EligibleSpan span(String topic, IntFunction<String> rackOf) {
        return UnversionedCluster.eligibleSpan(features.rackspanLevel(), configs.minInsyncRacks(topic), rackOf);
    }

    /** A registration with the records that the broker's rack requires, before its own, which stays the last one. */
    <T> ControllerResult<T> withClearedElrs(int broker, String rack, ControllerResult<T> registration) {
        List<ApiMessageAndVersion> cleared =
            clearedElrs(broker, rack == null ? BrokerRacks.UNNAMED : rack, registration.records());
        if (cleared.isEmpty()) {
            return registration;
        }
        List<ApiMessageAndVersion> records = new ArrayList<>(registration.records());
        records.addAll(records.size() - 1, cleared);
        return ControllerResult.of(records, registration.response());
    }

    /**
     * The records that empty the ELRs of partitions whose ISR will span enough racks because a broker gets another
     * rack, or none any more. Their leaders will move the high watermark as soon as they see that, and the members
     * would be electable without having everything.
     *
     * @param newRack the broker's rack from now on, or null if it is unregistered
     * @param records the records that come before these; the one that changes the rack has to come later
     */
    List<ApiMessageAndVersion> clearedElrs(int broker, String newRack, List<ApiMessageAndVersion> records) {
        List<ApiMessageAndVersion> cleared = new ArrayList<>();
        if (!features.isElrFeatureEnabled() || Objects.equals(newRack, rackOf(broker))) {
            return cleared;
        }
        PendingPartitions pending = new PendingPartitions(records);
        for (TopicControlInfo topic : partitions.allTopics()) {
            EligibleSpan span = span(topic.name(), id -> id == broker ? newRack : rackOf(id));
            if (!span.isAsked()) {
                continue;
            }
            partitions.partitionsOf(topic.topicId()).forEach((index, stored) -> {
                if (Replicas.contains(stored.replicas, broker)
                        && losesElr(topic.name(), pending.behind(topic.topicId(), index, stored), span)) {
                    PartitionChangeRecord change = new PartitionChangeRecord().setTopicId(topic.topicId())
                        .setPartitionId(index).setEligibleLeaderReplicas(List.of());
                    cleared.add(new ApiMessageAndVersion(change,
                        features.metadataVersionOrThrow().partitionChangeRecordVersion()));
                }
            });
        }
        return cleared;
    }

    private boolean losesElr(String topic, PartitionRegistration partition, EligibleSpan span) {
        return !keepsElr.test(topic, partition) && partition.elr.length > 0
            && partition.isr.length >= partitions.getTopicEffectiveMinIsr(topic)
            && span.isMet(Replicas.toList(partition.isr),
                EligibleSpan.original(Replicas.toList(partition.replicas), Replicas.toList(partition.addingReplicas)));
    }
}
