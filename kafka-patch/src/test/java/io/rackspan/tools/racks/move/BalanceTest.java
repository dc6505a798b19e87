// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.Seeds;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Views;

import org.apache.kafka.common.TopicPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BalanceTest {

    private static final int CASES = 40;
    private static final double DEFAULT = 0.05;

    /** Three or four racks with one to three brokers each, and up to four new brokers in them. */
    private static ClusterView drawn(Random random) {
        int racks = 3 + random.nextInt(2);
        StringBuilder brokers = new StringBuilder();
        IntStream.range(0, racks).forEach(i -> brokers.append(rack(i).repeat(1 + random.nextInt(3))));
        int old = brokers.length();
        IntStream.rangeClosed(0, random.nextInt(4)).forEach(i -> brokers.append(rack(random.nextInt(racks))));
        return Clusters.grown(brokers.toString(), old, 5 + random.nextInt(20), 3 + random.nextInt(22), random);
    }

    private static String rack(int index) {
        return Character.toString('a' + index);
    }

    private static List<SortedSet<Integer>> racks(ClusterView view) {
        return view.racks().stream().map(rack -> view.brokersIn(List.of(rack))).toList();
    }

    /** The bytes that brokers must receive or give up to get within one partition of each other. */
    private static long lowerBound(Inventory inventory, Collection<Integer> brokers) {
        long[] counts = brokers.stream().mapToLong(id -> Clusters.bytes(inventory, id) / Clusters.SIZE).toArray();
        double mean = Arrays.stream(counts).average().orElseThrow();
        long received = Arrays.stream(counts).map(count -> Math.max(0, (long) Math.floor(mean) - count)).sum();
        long given = Arrays.stream(counts).map(count -> Math.max(0, count - (long) Math.ceil(mean))).sum();
        return Clusters.SIZE * Math.max(received, given);
    }

    private static long difference(Collection<Integer> brokers, ToLongFunction<Integer> load) {
        LongSummaryStatistics loads = brokers.stream().mapToLong(load).summaryStatistics();
        return loads.getMax() - loads.getMin();
    }

    /** The moves of kafka-reassign-partitions.sh --generate, which places every topic anew. */
    private static List<Move> generated(ClusterView view, Random random) {
        List<Move> moves = new ArrayList<>();
        for (Topic topic : view.topics().values()) {
            var placed = Clusters.placedByKafka(view, view.brokers().keySet(), topic.partitions().size(), 3, random);
            topic.partitions().forEach(each ->
                moves.add(new Move(topic.name(), each.index(), each.replicas(), placed.get(each.index()))));
        }
        return moves;
    }

    @Test
    void newBrokersAreFilledWithTheFewestBytes() {
        long bounds = 0;
        long planned = 0;
        long generated = 0;
        for (long seed : Seeds.take(CASES)) {
            Random random = new Random(seed);
            Inventory before = Clusters.sized(drawn(random));
            List<Move> moves = Planner.plan(before, Clusters.balanced(0)).moves();
            Inventory after = Clusters.after(before, moves);
            long bound = racks(before.view()).stream().mapToLong(rack -> lowerBound(before, rack)).sum();
            assertTrue(Progress.bytes(before, moves) <= 1.1 * bound, "seed " + seed);
            for (Collection<Integer> rack : racks(before.view())) {
                assertTrue(difference(rack, id -> Clusters.bytes(after, id)) <= Clusters.SIZE, "seed " + seed);
                // A broker with few replicas may have none that it can lead without changing the leaders' racks.
                assertTrue(difference(rack, id -> Clusters.leaders(after.view(), id)) <= 2, "seed " + seed);
                assertEquals(rack.stream().mapToLong(id -> Clusters.leaders(before.view(), id)).sum(),
                    rack.stream().mapToLong(id -> Clusters.leaders(after.view(), id)).sum(), "seed " + seed);
            }
            moves.forEach(move -> assertEquals(0, move.copiesBetweenRacks(before.view()), "seed " + seed));
            assertEquals(List.of(), Planner.plan(after, Clusters.balanced(0)).moves(), "seed " + seed);
            bounds += bound;
            planned += Progress.bytes(before, moves);
            generated += Progress.bytes(before, generated(before.view(), random));
        }
        System.out.printf("Copies in %d clusters: lower bound %d, rebalance %d, Kafka's --generate %d%n", CASES,
            bounds / Clusters.SIZE, planned / Clusters.SIZE, generated / Clusters.SIZE);
        assertTrue(planned < generated);
    }

    @Test
    void unequalSizesAreBalancedAndASecondRunFindsNothing() {
        for (long seed : Seeds.take(CASES)) {
            Random random = new Random(seed);
            Inventory before = Clusters.sized(drawn(random), id -> (long) (1e6 * Math.exp(random.nextGaussian())));
            long largest = before.storage().values().stream().flatMap(each -> each.sizes().values().stream())
                .max(Long::compare).orElseThrow();
            Inventory after = Clusters.after(before, Planner.plan(before, Clusters.balanced(DEFAULT)).moves());
            for (Collection<Integer> rack : racks(before.view())) {
                double mean = rack.stream().mapToLong(id -> Clusters.bytes(after, id)).average().orElseThrow();
                assertTrue(difference(rack, id -> Clusters.bytes(after, id))
                    <= Math.max(1.5 * largest, DEFAULT * mean) + 0.01 * mean, "seed " + seed);
            }
            List<Move> again = Planner.plan(after, Clusters.balanced(DEFAULT)).moves();
            assertEquals(0, Progress.bytes(after, again), "seed " + seed);
        }
    }

    @Test
    void aNewRackIsFilledOnlyOnRequestAndNoSpanShrinks() {
        for (long seed : Seeds.take(CASES / 4)) {
            Inventory before = Clusters.sized(Clusters.grown("aabbccdd", 6, 12, 12, new Random(seed)));
            assertEquals(0, Progress.bytes(before, Planner.plan(before, Clusters.balanced(0)).moves()));
            List<Move> moves = Planner.plan(before, new Goal.Balanced(topic -> true, 0, true)).moves();
            Inventory after = Clusters.after(before, moves);
            Set<Integer> all = before.view().brokers().keySet();
            assertEquals(0, difference(all, id -> Clusters.bytes(after, id)), "seed " + seed);
            assertTrue(Progress.bytes(before, moves) <= 1.1 * lowerBound(before, all), "seed " + seed);
            moves.forEach(move -> assertEquals(3, before.view().span(move.after()), "seed " + seed));
        }
    }

    @Test
    void aNewBrokerGetsAShareOfLargeAndOfEmptyTopics() {
        ClusterView view = Views.of("abcc", Clusters.topic("large", 40, 1, 2, 3), Clusters.topic("medium", 40, 1, 2, 3),
            Clusters.topic("empty", 40, 1, 2, 3));
        Map<String, Long> sizes = Map.of("large", 3000L, "medium", 1000L, "empty", 0L);
        Map<String, Long> moved = Planner.plan(Clusters.sized(view, id -> sizes.get(id.topic())), Clusters.balanced(0))
            .moves().stream().collect(Collectors.groupingBy(Move::topic, Collectors.counting()));
        assertEquals(20, moved.get("empty"));
        assertEquals(80, 3 * moved.get("large") + moved.get("medium"));
        assertTrue(moved.get("medium") > 10, moved.toString());
    }

    @Test
    void theDecisionsOfOthersStand() {
        Partition lagging = new Partition(0, 1, List.of(1, 2, 3), List.of(1, 3), List.of(), List.of());
        ClusterView view = Views.of("abcccCcc", Clusters.topic("t", 12, 1, 2, 3), Clusters.topic("other", 2, 1, 2, 3),
            Clusters.topic("moving", 1, 1, 2, 3), Views.topic("lagging", Clusters.TWO_RACKS, lagging));
        Inventory inventory = Clusters.limit(Clusters.sized(view), 4, Inventory.State.CORDONED, 0);
        inventory.drained().add(5);
        Clusters.limit(inventory, 7, Inventory.State.OPEN, 2 * Clusters.SIZE);
        inventory.running().put(new TopicPartition("moving", 0), List.of(1, 2, 8));
        List<Move> moves = Planner.plan(inventory, new Goal.Balanced(name -> !name.equals("other"), 0, false)).moves();
        assertEquals(Set.of("t"), moves.stream().map(Move::topic).collect(Collectors.toSet()));
        assertEquals(Map.of(7, 2L * Clusters.SIZE, 8, 6L * Clusters.SIZE), Progress.missing(inventory, moves));
    }

    @Test
    void findingsAreRepairedBeforeTheBalance() {
        Inventory before = Clusters.sized(Views.of("aabbcc", Clusters.topic("t", 8, 1, 2, 3)));
        Inventory after = Clusters.after(before, Planner.plan(before, Clusters.balanced(0)).moves());
        assertEquals(List.of(), new PlacementAudit(after.view(), 3).findings());
        IntStream.rangeClosed(1, 6).forEach(id -> assertEquals(4 * Clusters.SIZE, Clusters.bytes(after, id)));
    }

    @Test
    void aRepairDoesNotChangeWhilePartitionsGrow() {
        ClusterView view = Views.of("aabc", Clusters.topic("t", 3, 1, 2));
        Goal goal = new Goal.Repaired(topic -> true, 2, 1, 3);
        assertEquals(Planner.plan(Inventory.of(view), goal),
            Planner.plan(Clusters.sized(view, id -> id.partition() == 0 ? Clusters.SIZE : Clusters.SIZE / 9), goal));
    }

    @Test
    void leadersAreBalancedWithoutCopies() {
        Topic topic = Clusters.topic("t", Stream.of(List.of(1, 3, 4), List.of(3, 2, 4), List.of(1, 3, 4),
            List.of(3, 2, 4)).toList());
        Inventory before = Clusters.sized(Views.of("aabc", topic));
        List<Move> moves = Planner.plan(before, Clusters.balanced(0)).moves();
        assertEquals(0, Progress.bytes(before, moves));
        ClusterView after = Clusters.after(before, moves).view();
        assertEquals(List.of(1L, 1L, 2L), Stream.of(1, 2, 3).map(id -> Clusters.leaders(after, id)).toList());
    }

    @Test
    void twentyThousandPartitionsArePlanned() {
        planAll(20_000);
    }

    @Test
    @EnabledIfEnvironmentVariable(named = "RACKSPAN_TEST_SEED", matches = "[1-9].*")
    void tenTimesAsManyArePlanned() {
        planAll(200_000);
    }

    /** Ninety brokers in three racks, and ten new ones, of which four form a new rack. */
    private static void planAll(int partitions) {
        Random random = new Random(0);
        Inventory inventory = Clusters.sized(Clusters.grown("abc".repeat(32) + "dddd", 90, partitions / 50, 50, random),
            id -> (long) (1e9 * Math.exp(random.nextGaussian())));
        Goal rack = Clusters.emptied(inventory.view().brokersIn(List.of("c")).toArray(Integer[]::new));
        for (Goal goal : List.of(Clusters.balanced(DEFAULT), new Goal.Balanced(topic -> true, DEFAULT, true), rack,
                new Goal.Repaired(topic -> true, 4, 4, partitions))) {
            long began = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            Plan plan = Planner.plan(inventory, goal);
            System.out.printf("%d partitions, %s: %d moves in %d ms of CPU time%n", partitions,
                goal.getClass().getSimpleName(), plan.moves().size(),
                (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - began) / 1_000_000);
            assertEquals(List.of(), plan.postponed());
            assertTrue(plan.moves().size() > partitions / 20);
        }
    }
}
