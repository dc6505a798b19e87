// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.recovery.DeletionReports;
import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.metadata.recovery.LogReports;
import io.rackspan.metadata.recovery.RecoveryStep;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Writes the log reports and deletions of a heartbeat into the metadata of their partitions. There they outlive a
 * controller failover, and brokers can read them. A report that is out of date is dropped; its broker sends another.
 * At level 0 the reports go to the controller's memory, and only an election causes a record.
 */
final class ReportedLogs {

    private ReportedLogs() { }

    static List<ApiMessageAndVersion> records(BrokerHeartbeatRequestData heartbeat,
                                              ReplicationControlManager partitions, ConfigurationControlManager configs,
                                              FeatureControlManager features) {
        List<PartitionChangeRecord> changes = new ArrayList<>();
        Map<TopicIdPartition, Deletion> deletions = DeletionReports.in(heartbeat);
        Set<TopicIdPartition> seen = new HashSet<>();
        List<Long> provenEpochs = LogReports.provenEpochs(heartbeat);
        for (LogReports.Entry entry : LogReports.in(heartbeat)) {
            PartitionRegistration stored = partitions.getPartition(entry.topicId(), entry.partition());
            TopicIdPartition id = new TopicIdPartition(entry.topicId(), entry.partition());
            if (stored == null || !seen.add(id)) {
                continue;
            }
            String topic = partitions.getTopic(entry.topicId()).name();
            RecoveryStep step = partitions.recovery(topic);
            PartitionRegistration partition = step.known(entry.topicId(), entry.partition(), stored);
            if (step.rules().needsReport(partition, heartbeat.brokerId(), heartbeat.brokerEpoch())
                && isCurrent(entry, partition, heartbeat)) {
                PartitionChangeRecord change = changeOf(id);
                step.addReport(partition, change, LogReports.checked(entry.report(), provenEpochs, partition),
                    deletions.getOrDefault(id, Deletion.NONE), configs.uncleanLeaderElectionEnabledForTopic(topic));
                changes.add(change);
            }
        }
        deletions.forEach((id, deletion) -> {
            PartitionRegistration partition = partitions.getPartition(id.topicId(), id.partitionId());
            PartitionChangeRecord change = changeOf(id);
            if (partition != null && !seen.contains(id) && partitions.recovery(partitions.getTopic(id.topicId()).name())
                    .addDeletion(partition, change, heartbeat.brokerId(), deletion)) {
                changes.add(change);
            }
        });
        changes.removeIf(PartitionChangeBuilder::changeRecordIsNoOp);
        return changes.stream().map(change -> new ApiMessageAndVersion(change,
            features.metadataVersionOrThrow().partitionChangeRecordVersion())).toList();
    }

    private static PartitionChangeRecord changeOf(TopicIdPartition id) {
        return new PartitionChangeRecord().setTopicId(id.topicId()).setPartitionId(id.partitionId());
    }

    private static boolean isCurrent(LogReports.Entry entry, PartitionRegistration partition,
                                     BrokerHeartbeatRequestData heartbeat) {
        LogReport report = entry.report();
        Uuid assigned = partition.directory(heartbeat.brokerId());
        return report.replica() == heartbeat.brokerId() && report.brokerEpoch() == heartbeat.brokerEpoch()
            && entry.leaderEpoch() == partition.leaderEpoch
            && (DirectoryId.reserved(assigned) || assigned.equals(entry.directory()));
    }
}
