// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.failover.EarlyFencing;
import io.rackspan.failover.Reachability;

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

    private final EarlyFencing fencing = new EarlyFencing();
    private final ClusterControlManager brokers;
    private final ReplicationControlManager partitions;
    private final ConfigurationControlManager configs;
    private final LeaderMoves moves;
    private final Runnable onDecision;

    SilentBrokers(ClusterControlManager brokers, ReplicationControlManager partitions,
                  ConfigurationControlManager configs, Runnable onDecision) {
        this.brokers = brokers;
        this.partitions = partitions;
        this.configs = configs;
        this.moves = new LeaderMoves(partitions);
        this.onDecision = onDecision;
    }

    /** The records of the next step, which must be applied before the one after it. Empty if nothing is to be done. */
    List<ApiMessageAndVersion> step(Reachability view, long nowMs) {
        List<Integer> candidates = fencing.candidates(view, nowMs);
        List<Integer> silent = candidates.stream().anyMatch(broker -> helpsWrites(broker, view))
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

    /** True if the broker has a replica of a topic that requires racks, and the brokers that are heard span them. */
    private boolean helpsWrites(int broker, Reachability view) {
        long racks = view.heard().stream().map(view::rack).distinct().count();
        return partitions.topicIds().entrySet().stream().anyMatch(topic ->
            partitions.recovery(topic.getKey()).rules().declaredRacks() > 1
                && configs.minInsyncRacks(topic.getKey()) <= racks
                && partitions.partitionsOf(topic.getValue()).values().stream()
                    .anyMatch(partition -> Replicas.contains(partition.replicas, broker)));
    }
}
