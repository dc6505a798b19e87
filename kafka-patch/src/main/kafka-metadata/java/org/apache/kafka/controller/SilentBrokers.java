// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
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

    private final EarlyFencing fencing;
    private final FailoverHolds holds;
    private final EarlyFailover.Managers managers;
    private final LeaderMoves moves;
    private final Runnable onDecision;

    SilentBrokers(EarlyFencing fencing, FailoverHolds holds, EarlyFailover.Managers managers, Runnable onDecision) {
        this.fencing = fencing;
        this.holds = holds;
        this.managers = managers;
        this.moves = new LeaderMoves(managers.partitions());
        this.onDecision = onDecision;
    }

    /** The records of the next step, which must be applied before the one after it. Empty if nothing is to be done. */
    List<ApiMessageAndVersion> step(Reachability view, long nowMs) {
        List<Integer> candidates = fencing.candidates(view, nowMs).stream().filter(holds::allowsFencing).toList();
        boolean helps = candidates.stream().anyMatch(broker -> helpsWrites(broker, view))
            || isSiteLost(candidates, view) && candidates.stream().anyMatch(broker -> helpsReads(broker, view, nowMs));
        List<Integer> silent = helps ? candidates : List.of();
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
                managers.partitions().handleBrokerFenced(broker, records);
                managers.brokers().heartbeatManager().fence(broker);
            });
        }
        return records;
    }

    /** With two sites, a wrong verdict rejects writes that would only have waited, so it needs more evidence. */
    private boolean isSiteLost(List<Integer> candidates, Reachability view) {
        return !candidates.isEmpty() && view.isRackSilent(view.rack(candidates.get(0)))
            && view.suspects().stream()
                .noneMatch(suspect -> view.heard().stream().anyMatch(witness -> view.hears(witness, suspect)))
            && managers.brokers().brokerRegistrations().values().stream().map(BrokerRegistration::rack)
                .distinct().count() == 2;
    }

    /** True if the other site can take over a partition that requires racks from the broker, or has just done so. */
    private boolean helpsReads(int broker, Reachability view, long nowMs) {
        return fencing.isUnderWay(broker, view.brokers().get(broker), nowMs) || moves.ledBy(broker).stream()
            .filter(id -> moves.failsOverEarly(managers.partitions().getTopic(id.topicId()).name()))
            .anyMatch(id -> moves.move(id, view.suspects(), view::isHeard).isPresent());
    }

    /** True if the broker has a replica of a partition that requires racks and can accept writes without it. */
    private boolean helpsWrites(int broker, Reachability view) {
        long racks = view.heard().stream().map(view::rack).distinct().count();
        return moves.hasReplica(broker,
            topic -> moves.failsOverEarly(topic) && managers.configs().minInsyncRacks(topic) <= racks,
            (topic, partition) -> continuesWithHeard(topic, partition, view));
    }

    /** A replica outside the ISR counts only if the leader is silent, because it cannot catch up until that changes. */
    private boolean continuesWithHeard(String topic, PartitionRegistration partition, Reachability view) {
        return moves.minimums(topic, partition).test(moves.alive(topic, partition).stream().filter(view::isHeard)
            .filter(id -> !view.isHeard(partition.leader) || Replicas.contains(partition.isr, id)).toList());
    }
}
