// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.common.Degrade;
import io.rackspan.failover.HeldFailover;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.UsageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The degrade rules and the leader rules of a policy. */
final class AutopilotTest extends AutopilotFixture {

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
    @CsvSource({"3, orders, 3", "3, clicks, 1", "4, orders, 1", ",, 3"})
    void leaderWithEarlyWritesDoesNotCrossTheCut(Integer broker, String topic, int preferred) throws Exception {
        held = Optional.ofNullable(broker)
            .map(id -> new HeldFailover(List.of(new HeldFailover.Broker(id, List.of(topic))), true, false));
        cluster.partitions.put("orders", new Partition(0, 3, LED_IN_B, List.of(3, 4), List.of(1), List.of()));
        start(DEGRADE, false);
        run(11);
        assertEquals(preferred, cluster.partitions.get("orders").replicas().get(0));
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
    void leadersStayInTheSiteUntilTheIsrConfirmsTheCut() throws Exception {
        cluster.put("orders", LED_IN_B);
        reach = B_IS_CUT_OFF;
        start(DEGRADE + LEADERS, false);
        start(DEGRADE + LEADERS, false);
        run(6);
        cluster.changesUntilInterrupt = 0;
        run(45);
        assertEquals(Map.of(1, 1L), leaders());
        assertEquals(List.of(), lines("back-off"));
        cluster.changesUntilInterrupt = Integer.MAX_VALUE;
        reach = Reach.ALL;
        run(1);
        assertEquals(Map.of(3, 1L), leaders());
    }

    @Test
    void aHostThatAloneIsCutOffReturnsToTheLeaderRules() throws Exception {
        cluster.put("orders", LED_IN_B);
        reach = B_IS_CUT_OFF;
        start(DEGRADE + LEADERS, false);
        run(150);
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
            assertEquals(1, lines(decision).size());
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
        "[b, a]|&x [*x]|no complete value"})
    void aBadPolicyGetsOneLineThatNamesTheMistake(String right, String wrong, String expected) {
        String message = assertThrows(UsageException.class,
            () -> policy((DEGRADE + LEADERS).replace(right, wrong)).check(snapshot().view())).getMessage();
        assertTrue(message.contains(expected) && message.lines().count() == 1, message);
    }
}
