// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import io.rackspan.Seeds;
import io.rackspan.config.FailoverSettings;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import static io.rackspan.failover.TimedCluster.CONTROLLER;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Events that look like a failed or isolated broker, and in which stock Kafka moves no leader. */
final class FalseAlarmsTest {

    private static final int DETECTION_MS = 1300;
    private static final int OUTAGE_MS = 4000;
    private static final int LONG_MS = 8000;
    private static final Map<String, List<List<Integer>>> LAYOUTS = Map.of(
        "a", List.of(List.of(1)),
        "abc", List.of(List.of(1, 2, 3), List.of(2, 3, 1), List.of(3, 1, 2)),
        "aabb", List.of(List.of(1, 3, 2, 4), List.of(2, 4, 1, 3), List.of(3, 4, 1, 2), List.of(4, 2, 3, 1)),
        "aabbcc", List.of(List.of(1, 3, 5), List.of(2, 4, 6), List.of(3, 6, 2), List.of(4, 5, 1), List.of(5, 2, 3),
            List.of(6, 1, 4)));

    private TimedCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void start(String racks) {
        cluster = new TimedCluster(racks, LAYOUTS.get(racks));
    }

    private void assertNothingHappens(String history) {
        cluster.run(LONG_MS);
        assertEquals(List.of(), cluster.elected, history);
        assertEquals(List.of(), cluster.fenced, history);
    }

    /** Applies an action to the items in a random order, at random times within the period. */
    private <T> void inTurn(List<T> items, int periodMs, Random random, Consumer<T> action) {
        List<T> shuffled = new ArrayList<>(items);
        Collections.shuffle(shuffled, random);
        int[] ticks = random.ints(items.size(), 0, periodMs / TimedCluster.TICK_MS).sorted().toArray();
        for (int i = 0; i < ticks.length; i++) {
            cluster.run(i == 0 ? 0 : (long) (ticks[i] - ticks[i - 1]) * TimedCluster.TICK_MS);
            action.accept(shuffled.get(i));
        }
    }

    private void setRunning(int node, boolean runs) {
        if (node == CONTROLLER) {
            cluster.controllerRuns = runs;
        } else {
            cluster.broker(node).runs = runs;
        }
    }

    /** The nodes of each rack. The controller is in a place of its own. */
    private List<List<Integer>> places(String racks, boolean withController) {
        List<List<Integer>> places = new ArrayList<>(withController ? List.of(List.of(CONTROLLER)) : List.of());
        racks.chars().distinct().forEach(rack -> places.add(
            IntStream.rangeClosed(1, racks.length()).filter(id -> racks.charAt(id - 1) == rack).boxed().toList()));
        return places;
    }

    @ParameterizedTest
    @CsvSource({"a, brokers", "a, all", "abc, brokers", "abc, all", "abc, election", "aabb, brokers", "aabb, election",
        "aabbcc, brokers", "aabbcc, election"})
    void nodesPauseTogetherAndResumeInTurn(String racks, String paused) {
        start(racks);
        List<Integer> nodes =
            IntStream.rangeClosed(paused.equals("brokers") ? 1 : CONTROLLER, racks.length()).boxed().toList();
        for (int seed : Seeds.take(30)) {
            Random random = new Random(seed);
            inTurn(nodes, 400, random, node -> setRunning(node, false));
            cluster.run(OUTAGE_MS);
            if (paused.equals("election")) {
                cluster.takeOver(FailoverSettings.DEFAULT);
            }
            inTurn(nodes, OUTAGE_MS, random, node -> setRunning(node, true));
            assertNothingHappens("seed " + seed);
        }
    }

    /** TCP doubles its pauses between retransmissions, so a connection can need as long again as the outage. */
    @ParameterizedTest
    @CsvSource({"abc, false", "abc, true", "aabb, false", "aabb, true", "aabbcc, false", "aabbcc, true"})
    void allLinksFailAndReturnInTurn(String racks, boolean withController) {
        start(racks);
        List<List<Integer>> places = places(racks, withController);
        List<List<List<Integer>>> links = new ArrayList<>();
        for (int i = 0; i < places.size(); i++) {
            for (List<Integer> other : places.subList(0, i)) {
                links.add(List.of(places.get(i), other));
            }
        }
        for (int seed : Seeds.take(30)) {
            Random random = new Random(seed);
            inTurn(links, 400, random, link -> cluster.cut(link.get(0), link.get(1)));
            cluster.run(OUTAGE_MS);
            inTurn(links, OUTAGE_MS, random, link -> cluster.join(link.get(0), link.get(1)));
            assertNothingHappens("seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "abc", "aabb", "aabbcc"})
    void brokersFindAReturningOrNewControllerInTurn(String racks) {
        start(racks);
        List<Integer> brokers = IntStream.rangeClosed(1, racks.length()).boxed().toList();
        for (int seed : Seeds.take(10)) {
            cluster.cut(brokers, List.of(CONTROLLER));
            cluster.run(OUTAGE_MS);
            if (seed % 2 == 0) {
                cluster.takeOver(FailoverSettings.DEFAULT);
            }
            inTurn(brokers, OUTAGE_MS, new Random(seed), id -> cluster.join(List.of(id), List.of(CONTROLLER)));
            assertNothingHappens("seed " + seed);
        }
    }

    @Test
    void aBrokerThatDoesNotSurviveASharedPauseIsStillFencedEarly() {
        start("abc");
        cluster.pause(1, 2, 3);
        cluster.run(2000);
        setRunning(2, true);
        setRunning(3, true);
        cluster.run(2 * 2000 + DETECTION_MS + EarlyFencing.LEADER_DELAY_MS);
        assertEquals(List.of(1), cluster.fenced);
    }

    @Test
    void aFailureSoonAfterASharedPauseIsNotDelayed() {
        start("abc");
        cluster.pause(1, 2, 3);
        cluster.run(LONG_MS);
        cluster.heal();
        cluster.run(1500);
        cluster.pause(1);
        cluster.run(DETECTION_MS);
        assertEquals(List.of(2), cluster.elected);
    }

    /** Rack a has another broker, but that has no replica of these partitions. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aBrokerPausesWhileAnotherRackIsDown(int paused) {
        cluster = new TimedCluster("abcab", LAYOUTS.get("abc"));
        cluster.pause(3);
        cluster.run(EarlyFencing.RACK_PAUSE_MS + LONG_MS);
        assertEquals(List.of(3), cluster.fenced);
        cluster.fenced.clear();
        cluster.elected.clear();
        cluster.pause(paused);
        assertNothingHappens("the other replicas span one rack");
    }

    @Test
    void aBrokerPausesThatEveryWriteNeeds() {
        cluster = new TimedCluster(3, "abc", LAYOUTS.get("abc"),
            Map.of("min.insync.replicas", "3", "min.insync.racks", "2"));
        cluster.pause(1);
        assertNothingHappens("the other replicas are too few");
    }

    @Test
    void aFollowerPausesWhileARestartedBrokerCatchesUp() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.alterIsr(0, List.of(1, 2), null);
        cluster.start(3, FailoverSettings.DEFAULT);
        cluster.run(2000);
        cluster.fenced.clear();
        cluster.pause(2);
        assertNothingHappens("writes would be rejected instead of waiting");
        cluster.alterIsr(0, List.of(1, 2, 3), null);
        cluster.run(DETECTION_MS);
        assertEquals(List.of(2), cluster.fenced);
    }
}
