// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.RecoveryRules;
import io.rackspan.metadata.RecoveryStep;

import java.util.ArrayList;
import java.util.List;

import static org.apache.kafka.metadata.LeaderConstants.NO_LEADER;

/** Elections by a comparison of the logs that the replicas have reported. */
record LogElections(ReplicationControlManager partitions, ConfigurationControlManager configs,
                    ClusterControlManager brokers, FeatureControlManager features) {

    RecoveryStep step(String topic) {
        if (features.rackspanLevel() == 0) {
            return RecoveryStep.STOCK;
        }
        int racks = RackRules.declaredRacks(configs.currentTopicConfig(topic), configs.clusterConfig());
        return RecoveryStep.of(new RecoveryRules(features.rackspanLevel(), racks, brokers::registration));
    }

    /** Elects leaders that no further report will bring about, because the replica that was awaited has been fenced. */
    ControllerResult<Boolean> maybeElectAll() {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        partitions.brokersToIsrs().partitionsWithNoLeader().forEachRemaining(id -> maybeElect(id, records));
        if (records.isEmpty()) {
            records.addAll(InternalTopicPins.records(partitions, features));
        }
        return ControllerResult.of(records, false);
    }

    /** Unlike an operator's request, this does not elect a new disk. */
    void maybeElect(TopicIdPartition id, List<ApiMessageAndVersion> records) {
        if (partitions.getPartition(id.topicId(), id.partitionId()).recovery.reports().isEmpty()
                || features.rackspanLevel() == 0) {
            return;
        }
        partitions.generateLeaderAndIsrUpdates("electByLogComparison", NO_LEADER, NO_LEADER, NO_LEADER, records,
            List.of(id).iterator());
    }
}
