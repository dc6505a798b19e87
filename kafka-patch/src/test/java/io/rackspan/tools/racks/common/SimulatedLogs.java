// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.VersionRange;

import io.rackspan.common.Deletion;
import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.metadata.recovery.RecoveryStep;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * The logs that the replicas of one partition report to the controller. A complete log has two records. Any other has
 * one, or none if its broker has an even id and is not in sync, which stands for a replaced disk.
 */
final class SimulatedLogs {

    private static final int LEADER_EPOCH = 5;

    private final ClusterView view;
    private final Topic topic;
    private final IntPredicate isActive;
    private final IntPredicate isComplete;
    private final Set<Integer> restartedUncleanly = new HashSet<>();

    SimulatedLogs(ClusterView view, Topic topic, IntPredicate isActive, IntPredicate isComplete) {
        this.view = view;
        this.topic = topic;
        this.isActive = isActive;
        this.isComplete = isComplete;
    }

    RecoveryStep step() {
        return RecoveryStep.of(new RecoveryRules(view.level(), view.declaredMinRacks(topic), this::registration));
    }

    void restartUncleanly(int broker) {
        restartedUncleanly.add(broker);
    }

    /** The partition after this broker has sent its report, if the controller needs one. */
    PartitionRegistration report(PartitionRegistration partition, int broker) {
        long epoch = brokerEpoch(broker);
        if (!step().rules().needsReport(partition, broker, epoch)) {
            return partition;
        }
        boolean keptIsrLog = topic.partitions().get(0).isr().contains(broker) && !restartedUncleanly.contains(broker);
        long endOffset = isComplete.test(broker) ? 2 : keptIsrLog ? 1 : broker % 2;
        LogReport log = new LogReport(broker, epoch, epoch, endOffset, List.of(new LogReport.Epoch(LEADER_EPOCH, 0)));
        PartitionChangeRecord change = new PartitionChangeRecord();
        step().addReport(partition, change, log, Deletion.NONE, view.settings(topic).uncleanElection());
        return partition.merge(change);
    }

    private long brokerEpoch(int broker) {
        return restartedUncleanly.contains(broker) ? 2 : 1;
    }

    private BrokerRegistration registration(int broker) {
        if (!view.brokers().containsKey(broker)) {
            return null;
        }
        return new BrokerRegistration.Builder().setId(broker).setEpoch(brokerEpoch(broker))
            .setIncarnationId(Uuid.ONE_UUID).setFenced(!isActive.test(broker))
            .setSupportedFeatures(Map.of(RackspanVersion.RECOVERY_FEATURE,
                VersionRange.of((short) 0, view.level() == 0 ? 1 : RackspanVersion.RECOVERY_OF_ALL)))
            .build();
    }
}
