// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.common.Rule;
import io.rackspan.metadata.EligibleSpan;
import io.rackspan.metadata.recovery.RecoveryRules;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/** Takes leadership from a broker that is not fenced and may still be running, by an ordinary clean election. */
record LeaderMoves(ReplicationControlManager partitions) {

    List<TopicIdPartition> ledBy(int broker) {
        List<TopicIdPartition> led = new ArrayList<>();
        partitions.brokersToIsrs().iterator(broker, true).forEachRemaining(led::add);
        return led;
    }

    /**
     * The change that elects a candidate, or nothing if no candidate is known to have every acknowledged record.
     *
     * @param leaving the replicas that leave the ISR as if they were fenced. A leader that stays is no candidate.
     */
    Optional<ApiMessageAndVersion> move(TopicIdPartition id, Collection<Integer> leaving, IntPredicate isCandidate) {
        PartitionRegistration partition = partitions.getPartition(id.topicId(), id.partitionId());
        return partitions.changeOf(id, partition, replica -> !leaving.contains(replica) && isCandidate.test(replica))
            .setTargetIsr(Replicas.toList(partition.isr).stream().filter(member -> !leaving.contains(member)).toList())
            .build().filter(change -> isCleanElection((PartitionChangeRecord) change.message()));
    }

    boolean failsOverEarly(String topic) {
        RecoveryRules rules = partitions.recovery(topic).rules();
        return Rule.EARLY_FAILOVER.applies(rules.level(), rules.declaredRacks() > 1, true);
    }

    /** True if the broker has a replica of a partition that passes the test, in a topic that passes the filter. */
    boolean hasReplica(int broker, Predicate<String> filter, BiPredicate<String, PartitionRegistration> test) {
        return partitions.topicIds().entrySet().stream().filter(topic -> filter.test(topic.getKey()))
            .anyMatch(topic -> partitions.partitionsOf(topic.getValue()).values().stream()
                .anyMatch(each -> Replicas.contains(each.replicas, broker) && test.test(topic.getKey(), each)));
    }

    /** The replicas whose brokers are active and whose logs are online. */
    List<Integer> alive(String topic, PartitionRegistration partition) {
        RecoveryRules rules = partitions.recovery(topic).rules();
        return Replicas.toList(partition.replicas).stream().filter(id -> rules.isAlive(partition, id)).toList();
    }

    /** The test of an ISR against the minimums that are in force, so a degrade counts. */
    Predicate<List<Integer>> minimums(String topic, PartitionRegistration partition) {
        EligibleSpan span = partitions.eligibleSpan(topic);
        List<Integer> replicas = Replicas.toList(partition.replicas);
        List<Integer> original = EligibleSpan.original(replicas, Replicas.toList(partition.addingReplicas));
        int minReplicas = span.minIsr(partitions.getTopicEffectiveMinIsr(topic), replicas);
        return isr -> isr.size() >= minReplicas && span.isMet(isr, original);
    }

    private static boolean isCleanElection(PartitionChangeRecord change) {
        return change.leader() >= 0 && change.leaderRecoveryState() != LeaderRecoveryState.RECOVERING.value();
    }
}
