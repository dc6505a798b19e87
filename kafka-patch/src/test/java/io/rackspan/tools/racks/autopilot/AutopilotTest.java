// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.drain.FakeDrainCluster;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Passes at each second of a simulated clock. Brokers 1 and 2 are in rack a, 3 and 4 in rack b. */
final class AutopilotTest {

    private static final String DEGRADE =
        "degrade: [{topics: ['orders.*'], after: 10s, restoreAfter: 30s, lease: 15s, site: a}]\n";
    private static final String LEADERS = "leaders: [{topics: ['.*'], racks: [b, a], returnAfter: 20s}]\n";
    private static final String OFFSETS = "__consumer_offsets";
    private static final List<Integer> ALL = List.of(1, 3, 2, 4);
    private static final List<Integer> LED_IN_B = List.of(3, 1, 4, 2);
    private static final Reach B_IS_CUT_OFF = new Reach(List.of(3, 4), List.of(3, 4));

    @TempDir
    Path folder;

    private final FakeDrainCluster cluster = new FakeDrainCluster();
    private final Map<String, Degrade> degrades = new TreeMap<>();
    private final List<String> changes = new ArrayList<>();
    private final Map<Autopilot, DecisionLog> running = new LinkedHashMap<>();
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private String racks = "aabb";
    private Reach reach = Reach.ALL;
    private long nowMs;

    private Policy policy(String text) throws Exception {
        return PolicyFile.read(Files.writeString(folder.resolve("policy.yaml"), text).toString());
    }

    private void start(String policy, boolean dryRun) throws Exception {
        DecisionLog log = new DecisionLog(new Output(new PrintStream(printed, true, UTF_8), false), dryRun);
        running.put(new Autopilot(policy(policy), cluster, decisions -> {
            for (DegradePlan.Decision each : decisions) {
                degrades.compute(each.topic().name(), (name, old) -> each.value() == null ? null : now(each.value()));
                if (each.action() != DegradePlan.Action.RENEW) {
                    changes.add(each.action() + " " + each.topic().name());
                }
            }
            return Map.of();
        }, log, dryRun), log);
    }

    private Degrade now(String request) {
        return Degrade.requested(request, "2", Instant.ofEpochMilli(nowMs), "User:x");
    }

    private ClusterReader.Snapshot snapshot() {
        Topic[] topics = cluster.partitions.keySet().stream().map(name -> {
            Map<String, String> own = new HashMap<>(Map.of(Views.MIN_REPLICAS, "2", Views.MIN_RACKS, "2"));
            if (degrades.containsKey(name)) {
                own.putAll(Map.of(Views.MIN_RACKS, "1", Degrade.NAME, degrades.get(name).toString()));
            }
            return Views.topic(name, own, cluster.partitions.get(name));
        }).toArray(Topic[]::new);
        Config defaults =
            new Config(cluster.marked.stream().map(id -> new ConfigEntry("rackspan.drained." + id, null)).toList());
        return new ClusterReader.Snapshot(Views.of(3, true, racks, List.of(new Voter(9, "w", true)), topics), List.of(),
            reach, cluster.reassigning, defaults, nowMs);
    }

    private void run(int seconds) throws Exception {
        for (int second = 0; second < seconds; second++, nowMs += 1000) {
            degrades.values().removeIf(degrade -> degrade.until().toEpochMilli() <= nowMs);
            for (var each : running.entrySet()) {
                each.getKey().pass(snapshot(), nowMs);
                each.getValue().endPass();
            }
        }
    }

    /** The first broker leads the partitions whose leader is not among these. */
    private void inSync(Integer... isr) {
        cluster.partitions.replaceAll((name, old) -> new Partition(0,
            List.of(isr).contains(old.leader()) ? old.leader() : isr[0], old.replicas(), List.of(isr), List.of(),
            List.of()));
    }

    private Map<Integer, Long> leaders() {
        return cluster.partitions.values().stream()
            .collect(Collectors.groupingBy(Partition::leader, Collectors.counting()));
    }

    @Test
    void twoAutopilotsDegradeOnceAndRestoreOnceWhileTheLinkFlaps() throws Exception {
        List.of("orders", "my-orders", OFFSETS).forEach(topic -> cluster.put(topic, ALL));
        start(DEGRADE, false);
        start(DEGRADE, false);
        for (int flap = 0; flap < 5; flap++) {
            inSync(1, 2, 3, 4);
            run(1);
            inSync(1, 2);
            run(10);
        }
        assertEquals(List.of(), changes);
        for (int flap = 0; flap < 5; flap++) {
            inSync(1, 2);
            run(1);
            inSync(1, 2, 3);
            run(30);
            assertEquals(Set.of("orders", OFFSETS), degrades.keySet());
        }
        run(1);
        assertEquals(List.of("DEGRADE orders", "DEGRADE " + OFFSETS, "RESTORE orders", "RESTORE " + OFFSETS), changes);
    }

    @Test
    void aNewAutopilotTakesOverTheLease() throws Exception {
        racks = "aaBB";
        cluster.put("orders", ALL, 1, 2);
        for (int restart = 0; restart < 3; restart++) {
            running.clear();
            start(DEGRADE, false);
            run(20);
        }
        assertEquals(List.of("DEGRADE orders"), changes);
        assertEquals("autopilot: rack b is down", degrades.get("orders").reason());
        assertEquals("1 " + ALL, cluster.describe("orders"));
    }

    @Test
    void anOperatorsDegradeAndAnUnneededInternalTopicAreLeftAlone() throws Exception {
        List.of("orders", OFFSETS).forEach(topic -> cluster.put(topic, ALL, 1, 2));
        Degrade own = now("to=1,for=125s,reason=mine");
        degrades.put("orders", own);
        start(DEGRADE, false);
        run(60);
        inSync(1, 2, 3, 4);
        run(60);
        assertEquals(Map.of("orders", own), degrades);
    }

    @Test
    void replicasAreLoweredOnlyIfThePolicySaysSo() throws Exception {
        cluster.put("orders", ALL, 1);
        start(DEGRADE, false);
        run(20);
        assertEquals(List.of(), changes);
        running.clear();
        start(DEGRADE.replace("site: a", "minInsyncReplicas: 1"), false);
        run(11);
        assertEquals(1, degrades.get("orders").replicas());
    }

    @Test
    void aFailedMoveAcrossTheCutDoesNotDelayTheDegrade() throws Exception {
        cluster.partitions.put("orders",
            new Partition(0, 3, List.of(3, 1, 4, 2), List.of(3, 4), List.of(2), List.of()));
        start(DEGRADE, false);
        run(11);
        assertEquals("3 [2, 1, 3, 4]", cluster.describe("orders"));
        assertEquals(List.of("DEGRADE orders"), changes);
    }

    @ParameterizedTest
    @CsvSource({"site: a, 3", "'site: a, minInsyncReplicas: 1', 1"})
    void leadersCrossTheCutOnlyIfTheSiteCanAcceptWrites(String settings, int preferred) throws Exception {
        racks = "aAbb";
        cluster.partitions.put("orders", new Partition(0, 3, LED_IN_B, List.of(3, 4), List.of(1), List.of()));
        start(DEGRADE.replace("site: a", settings), false);
        run(11);
        assertEquals(preferred, cluster.partitions.get("orders").replicas().get(0));
        assertEquals(List.of("DEGRADE orders"), changes);
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "3, 4"})
    void leadersThatGetNoWritesCrossTheCutToo(int one, int other) throws Exception {
        List.of("orders-idle", "orders-manual", "payments", OFFSETS).forEach(topic -> cluster.put(topic, LED_IN_B));
        cluster.put("orders", ALL, 1, 2);
        degrades.put("orders-manual", now("to=1,for=125s,reason=mine"));
        reach = new Reach(List.of(one, other), List.of(one, other));
        start(DEGRADE, false);
        run(5);
        assertEquals(Map.of(1, 1L, 3, 4L), leaders());
        run(10);
        assertEquals(List.of("orders-manual", "payments"),
            cluster.partitions.keySet().stream().filter(name -> cluster.partitions.get(name).leader() > 2).toList());
        assertEquals(List.of("DEGRADE orders"), changes);
    }

    @Test
    void aCutDuringADegradeMovesTheLeadersAtOnce() throws Exception {
        cluster.put("orders", LED_IN_B);
        degrades.put("orders", now("to=1,for=15s,reason=autopilot: rack b is down"));
        reach = B_IS_CUT_OFF;
        start(DEGRADE, false);
        run(1);
        assertEquals(Map.of(1, 1L), leaders());
    }

    @Test
    void aDeadSiteOneCutOffBrokerAndShortCutsMoveNothing() throws Exception {
        cluster.put("orders", LED_IN_B);
        cluster.changesUntilInterrupt = 0;
        start(DEGRADE, false);
        for (Reach each : List.of(new Reach(List.of(1, 2), List.of()), new Reach(List.of(3), List.of(3)))) {
            reach = each;
            run(20);
            reach = B_IS_CUT_OFF;
            run(5);
        }
        assertEquals(List.of(), changes);
    }

    @Test
    void aHostThatAloneIsCutOffReturnsToTheLeaderRules() throws Exception {
        cluster.put("orders", LED_IN_B);
        reach = B_IS_CUT_OFF;
        start(DEGRADE + LEADERS, false);
        run(15);
        cluster.changesUntilInterrupt = 0;
        run(60);
        assertEquals(Map.of(3, 1L), leaders());
        assertEquals(List.of(), changes);
    }

    @Test
    void dryRunLogsEachDecisionOnceAndChangesNothing() throws Exception {
        cluster.put("orders", ALL, 1, 2);
        cluster.put("other", ALL);
        cluster.changesUntilInterrupt = 0;
        start(DEGRADE + LEADERS, true);
        run(30);
        assertEquals(List.of(), changes);
        for (String decision : List.of("degrade orders:", "move other-0:")) {
            assertEquals(1, printed.toString(UTF_8).lines().filter(line -> line.contains(decision)).count());
        }
    }

    @Test
    void leadersAreBalancedInTheBestRackAndReturnAfterTheDelay() throws Exception {
        IntStream.range(0, 8).forEach(i -> cluster.put("t" + i, ALL));
        start(LEADERS, false);
        start(LEADERS, false);
        run(1);
        assertEquals(Map.of(3, 4L, 4, 4L), leaders());
        inSync(1, 2);
        run(1);
        inSync(1, 2, 3, 4);
        run(19);
        assertEquals(Map.of(1, 4L, 2, 4L), leaders());
        List.of("new", "newer").forEach(topic -> cluster.put(topic, ALL));
        run(1);
        assertEquals(Map.of(3, 5L, 4, 5L), leaders());
        cluster.changesUntilInterrupt = 0;
        run(5);
    }

    @Test
    void drainsAndReassignmentsAreLeftAlone() throws Exception {
        cluster.put("drained", List.of(1, 3));
        cluster.put("moving", List.of(1, 4));
        cluster.marked.add(3);
        cluster.reassigning.add(new TopicPartition("moving", 0));
        start(LEADERS, false);
        run(3);
        assertEquals(Map.of(1, 2L), leaders());
        cluster.marked.clear();
        cluster.reassigning.clear();
        run(1);
        assertEquals(Map.of(3, 1L, 4, 1L), leaders());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', value = {
        "after: 10s|afer: 10s|degrade rule 1: unknown key 'afer'", "after: 10s|after: 10|from 1s to 7d, but is 10",
        "after: 10s|to: 1|'after' is missing", "15s|8d|'lease'", "site: a|site: 010|in quotes", "site: a|to: 0|'to'",
        "site: a|site: c|rack 'c'", "site: a|after: 1s|duplicate key", "orders.*|*|regular expression",
        "['orders.*']|[]|at least one", "[b, a]|[b, b]|twice", "20s}]|20s|valid YAML", "leaders|leader|unknown key",
        "[b, a]|&x [*x]|plain values"})
    void aBadPolicyGetsOneLineThatNamesTheMistake(String right, String wrong, String expected) {
        String message = assertThrows(UsageException.class,
            () -> policy((DEGRADE + LEADERS).replace(right, wrong)).check(snapshot().view())).getMessage();
        assertTrue(message.contains(expected) && message.lines().count() == 1, message);
    }
}
