// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.recovery.RecoveryMemory;
import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.metadata.recovery.RecoveryStep;

import java.util.ArrayList;
import java.util.List;

import static org.apache.kafka.metadata.LeaderConstants.NO_LEADER;

/** Elections by a comparison of the logs that the replicas have reported. */
record LogElections(ReplicationControlManager partitions, ConfigurationControlManager configs,
                    ClusterControlManager brokers, FeatureControlManager features, RecoveryMemory memory) {

    LogElections(ReplicationControlManager partitions, ConfigurationControlManager configs,
                 ClusterControlManager brokers, FeatureControlManager features) {
        this(partitions, configs, brokers, features, new RecoveryMemory());
    }

    RecoveryStep step(String topic) {
        short level = features.rackspanLevel();
        int racks = level == 0 ? 1
            : RackRules.declaredRacks(configs.currentTopicConfig(topic), configs.clusterConfig());
        return RecoveryStep.of(new RecoveryRules(level, racks, brokers::registration), memory);
    }

    /** What this controller remembers of an earlier term may be about records that were never committed. */
    void activate() {
        memory.forget(id -> true);
    }

    /** Elects leaders that no further report will bring about, because the replica that was awaited has been fenced. */
    ControllerResult<Boolean> maybeElectAll() {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        partitions.brokersToIsrs().partitionsWithNoLeader().forEachRemaining(id -> maybeElect(id, records));
        memory.forget(id -> features.rackspanLevel() > 0 || partitions.getTopic(id.topicId()) == null);
        return ControllerResult.of(records, false);
    }

    /** Unlike an operator's request, this does not elect a new disk. */
    void maybeElect(TopicIdPartition id, List<ApiMessageAndVersion> records) {
        PartitionRegistration partition = step(partitions.getTopic(id.topicId()).name())
            .known(id.topicId(), id.partitionId(), partitions.getPartition(id.topicId(), id.partitionId()));
        if (partition.recovery.reports().isEmpty()) {
            return;
        }
        partitions.generateLeaderAndIsrUpdates("electByLogComparison", NO_LEADER, NO_LEADER, NO_LEADER, records,
            List.of(id).iterator());
    }
}
