// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** An autopilot shares the cluster with balancers, operators and other autopilots. */
final class OtherToolsTest extends AutopilotFixture {

    private static final String IN_A = LEADERS.replace("[b, a]", "[a, b]");

    /** Moves the broker to the end of each list and elects the preferred leaders, as a balancer's demotion does. */
    private void demote(Integer broker) {
        for (String topic : List.copyOf(cluster.partitions.keySet())) {
            List<Integer> order = new ArrayList<>(cluster.partitions.get(topic).replicas());
            order.remove(broker);
            order.add(broker);
            cluster.put(topic, order);
        }
    }

    @Test
    void autopilotsWithDifferentLeaderRulesMoveLessAndLessOften() throws Exception {
        cluster.put("orders", ALL);
        cluster.changesUntilInterrupt = 2 * 16; // A move is a reordering and an election.
        start(LEADERS, false);
        start(IN_A, false);
        run(8000);
        for (int seconds : List.of(60, 120, 3600)) {
            assertTrue(lines("back-off orders-0").stream().anyMatch(line -> line.endsWith(" " + seconds + " s")));
        }
    }

    @Test
    void aFailoverIsNoUndoingAndEndsThePause() throws Exception {
        cluster.put("orders", ALL);
        start(LEADERS, false);
        for (int failover = 0; failover < 3; failover++) {
            inSync(1, 2, 3, 4);
            run(21);
            assertEquals(Set.of(3), leaders().keySet());
            inSync(1, 2);
            run(1);
        }
        assertEquals(List.of(), lines("back-off"));
        inSync(1, 2, 3, 4);
        run(30);
        cluster.put("orders", ALL);
        run(10);
        assertEquals(Set.of(1), leaders().keySet());
        inSync(1, 3, 4);
        run(1);
        assertEquals(Set.of(3), leaders().keySet());
    }

    @Test
    void anElectionThatFailsAfterARollingRestartIsNoUndoing() throws Exception {
        IntStream.range(0, 2).forEach(i -> cluster.put("t" + i, ALL, 1, 2));
        start(LEADERS, false);
        run(1);
        inSync(1, 2, 3);
        run(10);
        inSync(1, 2, 3, 4);
        cluster.unelectable.add(4);
        run(25);
        assertEquals(Map.of(3, 2L), leaders());
        cluster.unelectable.clear();
        run(30);
        assertEquals(List.of(), lines("back-off"));
        assertEquals(Map.of(3, 1L, 4, 1L), leaders());
    }

    @Test
    void aDegradeThatIsUndoneIsRepeatedLaterEachTimeUntilTheOutageEnds() throws Exception {
        cluster.put("orders", ALL, 1, 2);
        start(DEGRADE, false);
        run(12);
        for (int pause : List.of(60, 120)) {
            degrades.clear();
            run(pause);
            assertEquals(Map.of(), degrades);
            assertEquals(1, lines("was undone during the outage; the next attempt follows after " + pause).size());
            run(2);
            assertEquals(Set.of("orders"), degrades.keySet());
        }
        degrades.clear();
        run(1);
        inSync(1, 2, 3, 4);
        run(1);
        inSync(1, 2);
        run(11);
        assertEquals(Set.of("orders"), degrades.keySet());
    }

    @Test
    void aDegradeThatHasExpiredWasNotUndone() throws Exception {
        cluster.put("orders", ALL, 1, 2);
        start(DEGRADE, false);
        run(12);
        nowMs += 20_000;
        run(11);
        assertEquals(List.of("DEGRADE orders", "DEGRADE orders"), changes);
    }

    @Test
    void aDemotedBrokerGetsNoLeadersUntilItIsPreferredAgain() throws Exception {
        IntStream.range(0, 8).forEach(i -> cluster.put("t" + i, ALL));
        start(IN_A, false);
        run(1);
        assertEquals(Map.of(1, 4L, 2, 4L), leaders());
        demote(1);
        running.clear();
        start(IN_A, false);
        cluster.changesUntilInterrupt = 0;
        run(100);
        inSync(3, 4, 1); // The other broker of its rack restarts.
        run(30);
        assertEquals(1, lines("broker 1 is last in its replica lists").size());
        cluster.changesUntilInterrupt = Integer.MAX_VALUE;
        inSync(3, 4, 1, 2);
        run(30);
        assertEquals(Map.of(2, 8L), leaders());
        cluster.put("t0", ALL);
        run(10);
        assertEquals(Map.of(1, 4L, 2, 4L), leaders());
    }

    @Test
    void aBrokerThatRestartsIsNotTakenForDemoted() throws Exception {
        IntStream.range(0, 8).forEach(i -> cluster.put("t" + i, ALL));
        start(IN_A, false);
        run(1);
        inSync(2, 3, 4);
        run(5);
        inSync(1, 2, 3, 4);
        run(21);
        assertEquals(Map.of(1, 4L, 2, 4L), leaders());
        assertEquals(List.of(), lines("demoted"));
    }
}
