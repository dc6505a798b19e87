// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

import io.rackspan.common.Degrade;
import io.rackspan.failover.HeldFailover;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.tools.racks.autopilot.PermissionWatch.Granted;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.drain.FakeDrainCluster;

import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Runs passes at each second of a simulated clock. Brokers 1 and 2 are in rack a, 3 and 4 in rack b. */
abstract class AutopilotFixture {

    static final String DEGRADE =
        "degrade: [{topics: ['orders.*'], after: 10s, restoreAfter: 30s, lease: 15s, site: a}]\n";
    static final String LEADERS = "leaders: [{topics: ['.*'], racks: [b, a], returnAfter: 20s}]\n";
    static final String OFFSETS = "__consumer_offsets";
    static final List<Integer> ALL = List.of(1, 3, 2, 4);
    static final List<Integer> LED_IN_B = List.of(3, 1, 4, 2);
    static final Reach B_IS_CUT_OFF = new Reach(List.of(3, 4), List.of(3, 4));

    @TempDir
    Path folder;

    final FakeDrainCluster cluster = new FakeDrainCluster();
    final Map<String, Degrade> degrades = new TreeMap<>();
    final List<String> changes = new ArrayList<>();
    final Map<Autopilot, DecisionLog> running = new LinkedHashMap<>();
    final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    String racks = "aabb";
    Reach reach = Reach.ALL;
    Granted granted = Granted.ALL;
    Set<String> readOnly = Set.of();
    Set<String> inOneRack = Set.of();
    Optional<HeldFailover> held = Optional.of(HeldFailover.NONE);
    long nowMs;

    Policy policy(String text) throws Exception {
        return PolicyFile.read(Files.writeString(folder.resolve("policy.yaml"), text).toString());
    }

    void start(String policy, boolean dryRun) throws Exception {
        DecisionLog log = new DecisionLog(new Output(new PrintStream(printed, true, UTF_8), false), dryRun);
        running.put(new Autopilot(policy(policy), cluster, decisions -> {
            for (DegradePlan.Decision each : decisions) {
                degrades.compute(each.topic().name(), (name, old) -> each.value() == null ? null : now(each.value()));
                if (each.action() != DegradePlan.Action.RENEW) {
                    changes.add(each.action() + " " + each.topic().name());
                }
            }
            return Map.of();
        }, () -> held, log, dryRun), log);
    }

    /** The printed lines that contain this text. */
    List<String> lines(String text) {
        return printed.toString(UTF_8).lines().filter(line -> line.contains(text)).toList();
    }

    Degrade now(String request) {
        return Degrade.requested(request, "2", Instant.ofEpochMilli(nowMs), "User:x");
    }

    ClusterReader.Snapshot snapshot() {
        Topic[] topics = cluster.partitions.keySet().stream().map(name -> {
            Map<String, String> own =
                new HashMap<>(Map.of(Views.MIN_REPLICAS, "2", Views.MIN_RACKS, inOneRack.contains(name) ? "1" : "2"));
            if (degrades.containsKey(name)) {
                own.putAll(Map.of(Views.MIN_RACKS, "1", Degrade.NAME, degrades.get(name).toString()));
            }
            return Views.topic(name, own, cluster.partitions.get(name));
        }).toArray(Topic[]::new);
        Config defaults =
            new Config(cluster.marked.stream().map(id -> new ConfigEntry("rackspan.drained." + id, null)).toList());
        var targets = cluster.reassigning.stream().collect(Collectors.toMap(id -> id, id -> List.of(1, 2)));
        return new ClusterReader.Snapshot(Views.of(3, true, racks, List.of(new Voter(9, "w", true)), topics), List.of(),
            reach, targets, defaults, nowMs, Set.of(), readOnly);
    }

    void run(int seconds) throws Exception {
        for (int second = 0; second < seconds; second++, nowMs += 1000) {
            degrades.values().removeIf(degrade -> degrade.until().toEpochMilli() <= nowMs);
            for (var each : running.entrySet()) {
                each.getKey().pass(snapshot(), granted, nowMs);
                each.getValue().endPass();
            }
        }
    }

    /** The first broker leads the partitions whose leader is not among these. */
    void inSync(Integer... isr) {
        cluster.partitions.replaceAll((name, old) -> new Partition(0,
            List.of(isr).contains(old.leader()) ? old.leader() : isr[0], old.replicas(), List.of(isr), List.of(),
            List.of()));
    }

    Map<Integer, Long> leaders() {
        return cluster.partitions.values().stream()
            .collect(Collectors.groupingBy(Partition::leader, Collectors.counting()));
    }
}
