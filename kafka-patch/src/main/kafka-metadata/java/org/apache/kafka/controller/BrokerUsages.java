// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.metadata.BrokerRegistration;

import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.UnversionedCluster;
import io.rackspan.metadata.level.BrokerUsage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntSupplier;

/**
 * The {@link BrokerUsage} of each broker's latest heartbeat. A report counts only for its broker epoch, and only while
 * this controller has been active without interruption. Used by the controller's event thread.
 */
final class BrokerUsages {

    private record Received(long brokerEpoch, int controllerEpoch, BrokerUsage usage) { }

    private final ClusterControlManager brokers;
    private final IntSupplier controllerEpoch;
    private final Map<Integer, Received> reports = new HashMap<>();

    BrokerUsages(ClusterControlManager brokers, IntSupplier controllerEpoch) {
        this.brokers = brokers;
        this.controllerEpoch = controllerEpoch;
    }

    /** Takes note of a heartbeat that the controller has accepted. */
    void received(BrokerHeartbeatRequestData heartbeat) {
        reports.put(heartbeat.brokerId(),
            new Received(heartbeat.brokerEpoch(), controllerEpoch.getAsInt(), BrokerUsage.in(heartbeat)));
    }

    private Optional<BrokerUsage> of(BrokerRegistration broker) {
        return Optional.ofNullable(reports.get(broker.id()))
            .filter(report -> report.brokerEpoch == broker.epoch())
            .filter(report -> report.controllerEpoch == controllerEpoch.getAsInt())
            .map(Received::usage);
    }

    /** True if some broker has reported that the cluster is an {@link UnversionedCluster}. */
    boolean hasDefaults() {
        return reports.values().stream().anyMatch(report -> !report.usage.defaults().isEmpty());
    }

    /** The registered brokers that have not reported their own defaults. */
    SortedSet<Integer> withoutDefaults() {
        SortedSet<Integer> missing = new TreeSet<>();
        brokers.brokerRegistrations().forEach((id, broker) -> {
            if (!of(broker).orElse(BrokerUsage.NONE).defaults().keySet().containsAll(UnversionedCluster.SETTINGS)) {
                missing.add(id);
            }
        });
        return missing;
    }

    /** For each setting, the strictest value that a broker has reported, unless that is the default. */
    SortedMap<String, String> strictestDefaults() {
        SortedMap<String, String> found = new TreeMap<>();
        for (String name : UnversionedCluster.SETTINGS) {
            List<String> values = brokers.brokerRegistrations().values().stream()
                .flatMap(broker -> of(broker).map(usage -> usage.defaults().get(name)).stream()).toList();
            if (!values.isEmpty()) {
                found.put(name, UnversionedCluster.strictest(name, values));
            }
        }
        found.entrySet().removeIf(setting -> UnversionedCluster.isDefault(setting.getKey(), setting.getValue()));
        return found;
    }

    /** The reasons to believe that producers need acks=min.insync.replicas, which level 0 rejects. */
    List<String> reasonsToKeepQuorumAcks() {
        SortedSet<String> producers = new TreeSet<>();
        SortedSet<Integer> silent = new TreeSet<>();
        boolean hasMore = false;
        for (BrokerRegistration broker : brokers.brokerRegistrations().values()) {
            Optional<BrokerUsage> usage = of(broker);
            if (!broker.fenced() && usage.isEmpty()) {
                silent.add(broker.id());
            } else if (!broker.fenced()) {
                producers.addAll(usage.get().producers());
                hasMore |= usage.get().producerCount() > usage.get().producers().size();
            }
        }
        List<String> reasons = new ArrayList<>();
        if (!producers.isEmpty()) {
            reasons.add("Producers are writing with acks=min.insync.replicas, which level 0 rejects: "
                + LevelSettings.named(producers) + (hasMore ? ", among others" : "")
                + ". Stop them or change them to acks=all.");
        }
        if (!silent.isEmpty()) {
            reasons.add("Brokers " + silent + " have not yet reported their producers to this controller. "
                + "Try again in a few seconds.");
        }
        return reasons;
    }
}
