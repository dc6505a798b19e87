// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.failover.EarlyFencing;
import io.rackspan.failover.Reachability;
import io.rackspan.metadata.RecoveryRules;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;

/**
 * Fences the brokers that {@link EarlyFencing} picks. Their partitions first get leaders that the controller hears, so
 * that the brokers of a failed rack do not succeed each other. Their sessions stay valid, so a second process with the
 * same id is still rejected.
 */
final class SilentBrokers {

    private static final Logger LOG = LoggerFactory.getLogger(SilentBrokers.class);

    private final EarlyFencing fencing;
    private final ClusterControlManager brokers;
    private final ReplicationControlManager partitions;
    private final ConfigurationControlManager configs;
    private final LeaderMoves moves;
    private final Runnable onDecision;

    SilentBrokers(EarlyFencing fencing, ClusterControlManager brokers, ReplicationControlManager partitions,
                  ConfigurationControlManager configs, Runnable onDecision) {
        this.fencing = fencing;
        this.brokers = brokers;
        this.partitions = partitions;
        this.configs = configs;
        this.moves = new LeaderMoves(partitions);
        this.onDecision = onDecision;
    }

    /** The records of the next step, which must be applied before the one after it. Empty if nothing is to be done. */
    List<ApiMessageAndVersion> step(Reachability view, long nowMs) {
        List<Integer> candidates = fencing.candidates(view, nowMs);
        boolean helps = candidates.stream().anyMatch(broker -> helpsWrites(broker, view))
            || isSiteLost(candidates, view) && candidates.stream().anyMatch(broker -> helpsReads(broker, view, nowMs));
        List<Integer> silent = helps
            ? candidates.stream().filter(broker -> !moves.risksUncleanElection(broker, candidates, configs))
                .toList() : List.of();
        List<ApiMessageAndVersion> records = new ArrayList<>();
        for (int broker : silent) {
            List<TopicIdPartition> led = moves.ledBy(broker);
            if (fencing.begin(broker, !led.isEmpty(), view, nowMs)) {
                onDecision.run();
                LOG.info("Broker {} in rack {} has been silent for at least {} ms, and brokers in other racks confirm "
                    + "it. Fencing it early.", broker, view.rack(broker), view.settings().timeoutMs());
            }
            led.forEach(id -> moves.move(id, silent, view::isHeard).ifPresent(records::add));
        }
        if (records.isEmpty()) {
            silent.stream().filter(broker -> fencing.isDue(broker, nowMs)).findFirst().ifPresent(broker -> {
                partitions.handleBrokerFenced(broker, records);
                brokers.heartbeatManager().fence(broker);
            });
        }
        return records;
    }

    /** With two sites, a wrong verdict rejects writes that would only have waited, so it needs more evidence. */
    private boolean isSiteLost(List<Integer> candidates, Reachability view) {
        return !candidates.isEmpty() && view.isRackSilent(view.rack(candidates.get(0)))
            && view.suspects().stream()
                .noneMatch(suspect -> view.heard().stream().anyMatch(witness -> view.hears(witness, suspect)))
            && brokers.brokerRegistrations().values().stream().map(BrokerRegistration::rack).distinct().count() == 2;
    }

    /** True if the other site can take over a partition that requires racks from the broker, or has just done so. */
    private boolean helpsReads(int broker, Reachability view, long nowMs) {
        return fencing.isUnderWay(broker, view.brokers().get(broker), nowMs) || moves.ledBy(broker).stream()
            .filter(id -> partitions.recovery(partitions.getTopic(id.topicId()).name()).rules().declaredRacks() > 1)
            .anyMatch(id -> moves.move(id, view.suspects(), view::isHeard).isPresent());
    }

    /** True if the broker has a replica of a partition that requires racks and can accept writes without it. */
    private boolean helpsWrites(int broker, Reachability view) {
        long racks = view.heard().stream().map(view::rack).distinct().count();
        return partitions.topicIds().entrySet().stream().anyMatch(topic ->
            partitions.recovery(topic.getKey()).rules().declaredRacks() > 1
                && configs.minInsyncRacks(topic.getKey()) <= racks
                && partitions.partitionsOf(topic.getValue()).values().stream()
                    .filter(partition -> Replicas.contains(partition.replicas, broker))
                    .anyMatch(partition -> continuesWithHeard(topic.getKey(), partition, view)));
    }

    /** A replica outside the ISR counts only if the leader is silent, because it cannot catch up until that changes. */
    private boolean continuesWithHeard(String topic, PartitionRegistration partition, Reachability view) {
        RecoveryRules rules = partitions.recovery(topic).rules();
        int[] replicas = view.isHeard(partition.leader) ? partition.isr : partition.replicas;
        return moves.minimums(topic, partition).test(Replicas.toList(replicas).stream()
            .filter(replica -> view.isHeard(replica) && rules.isAlive(partition, replica)).toList());
    }
}
