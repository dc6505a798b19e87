// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.Seeds;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.move.Disks.Disk;
import io.rackspan.tools.racks.move.Plan.Shortage;

import org.apache.kafka.common.TopicPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** rebalance moves replicas off full volumes first. The reserve has the size of one partition. */
final class ReliefTest {

    private static final Goal BALANCED = Clusters.balanced(0.05);

    /** No difference between brokers needs a move, so every move is one of the relief. */
    private static final Goal ONLY_RELIEF = Clusters.balanced(1000);

    private static Inventory full(ClusterView view, double free, int... brokers) {
        Inventory inventory = Clusters.sized(view);
        IntStream.of(brokers).forEach(broker -> Disks.leave(inventory, broker, free));
        return inventory;
    }

    private static List<Move> leaving(Plan plan, int broker) {
        return plan.moves().stream().filter(move -> move.before().contains(broker) && !move.after().contains(broker))
            .toList();
    }

    private static List<Integer> unrelieved(Plan plan) {
        return plan.shortages().stream().map(Shortage::broker).toList();
    }

    /** Brokers 1 and 2 lead in turn, and the follower has left the ISR. */
    private static Topic withoutFollowers() {
        return new Topic("t", Clusters.TWO_RACKS, IntStream.range(0, 12).mapToObj(i ->
            new Partition(i, 1 + i % 2, List.of(1 + i % 2, 2 - i % 2), List.of(1 + i % 2), List.of(), List.of()))
            .toList());
    }

    @ParameterizedTest
    @ValueSource(doubles = {0, 0.9, 1.9})
    void fullAndNearlyFullBrokersShareTheirReplicasWithNewOnes(double free) {
        Inventory inventory = full(Views.of("abab", Clusters.topic("t", 8, 1, 2)), free, 1, 2);
        Plan plan = Planner.plan(inventory, BALANCED);
        Inventory after = Clusters.after(inventory, plan.moves());
        IntStream.rangeClosed(1, 4).forEach(id -> assertEquals(4 * Clusters.SIZE, Clusters.bytes(after, id)));
        assertEquals(List.of(), plan.shortages());
    }

    @Test
    void aBrokerAboveTheWarningIsLeftAlone() throws Exception {
        Inventory inventory = full(Views.of("ab", Clusters.topic("t", 8, 1, 2)), 2, 1, 2);
        Disks.set(inventory, 2, new Disk("/data", 1000, 50, id -> true), Disks.empty("/unused", 10, 0));
        CapturedOutput output = RebalanceVerbTest.dryRun(inventory, false, "");
        assertEquals(List.of("Nothing has to move.", 0), List.of(output.firstLine(), output.exitCode()));
    }

    @Test
    void aClusterWithoutRoomFails() throws Exception {
        Inventory inventory = full(Views.of("abab", Clusters.topic("t", 8, 1, 2), Clusters.topic("u", 8, 3, 4)), 0.5,
            1, 2, 3, 4);
        CapturedOutput output = RebalanceVerbTest.dryRun(inventory, false, "");
        assertEquals(1, output.exitCode());
        output.assertContains("Too little space is freed on brokers 1", "no other broker has room",
            "/data of broker 1 lacks 1.5 MB", "add brokers");
        output.assertOmits("Nothing has to move");
        assertEquals(4, RebalanceVerbTest.dryRun(inventory, true, "").json().at("/notRelieved").size());
    }

    @Test
    void aSmallDiskIsRelievedAlthoughItHoldsTheFewestBytes() {
        Inventory inventory =
            full(Views.of("aba", Clusters.topic("t", 4, 1, 2), Clusters.topic("u", 20, 3, 2)), 0.5, 1);
        Plan plan = Planner.plan(inventory, BALANCED);
        assertEquals(List.of(3, 3), List.of(plan.moves().size(), leaving(plan, 1).size()));
        Inventory after = Disks.leave(Clusters.after(inventory, plan.moves()), 1, 3.5);
        assertEquals(0, Progress.bytes(after, Planner.plan(after, BALANCED).moves()), "A balance fills it again");
    }

    @Test
    void theFullDirectoryOfABrokerIsRelievedFirst() throws Exception {
        Disk[] disks = {new Disk("/small", 10, 0.5, id -> id.topic().equals("u")),
            new Disk("/large", 1000, 500, id -> id.topic().equals("t"))};
        Topic[] topics = {Clusters.topic("t", 20, 1, 2), Clusters.topic("u", 4, 1, 2)};
        Plan plan = Planner.plan(Disks.set(Clusters.sized(Views.of("aba", topics)), 1, disks), BALANCED);
        assertEquals(List.of("u", "u", "u"), plan.moves().stream().limit(3).map(Move::topic).toList());
        assertEquals(12, leaving(plan, 1).size());

        CapturedOutput alone =
            RebalanceVerbTest.dryRun(Disks.set(Clusters.sized(Views.of("ab", topics)), 1, disks), false, "");
        assertEquals(1, alone.exitCode());
        alone.assertContains("/small of broker 1", "Another log directory has room on broker 1");
    }

    @Test
    void anotherRackHelpsOnlyIfThePartitionStaysAsWellSpread() {
        Topic topic = Clusters.topic("t", 8, 1, 2);
        assertEquals(Set.of(List.of(3, 2)), Planner.plan(full(Views.of("abc", topic), 0, 1), BALANCED).moves().stream()
            .map(Move::after).collect(Collectors.toSet()));
        assertEquals(Set.of(List.of(4, 2)), Planner.plan(full(Views.of("abca", topic), 0, 1), BALANCED).moves()
            .stream().map(Move::after).collect(Collectors.toSet()));
        Plan plan = Planner.plan(full(Views.of("abb", topic), 0, 1), ONLY_RELIEF);
        assertEquals(List.of(List.of(), List.of(1)), List.of(plan.moves(), unrelieved(plan)));
    }

    @Test
    void followersThatHaveLeftTheIsrMoveAndTheRestCanCatchUp() {
        Inventory inventory = full(Views.of("abab", withoutFollowers()), 0.4, 1, 2);
        Plan plan = Planner.plan(inventory, ONLY_RELIEF);
        assertEquals(List.of(), plan.shortages());
        // Each lacks 2.6 reserves, and 3 more for its six followers.
        assertEquals(List.of(6, 6), List.of(leaving(plan, 1).size(), leaving(plan, 2).size()));
        assertTrue(plan.moves().stream().limit(5).allMatch(move -> !move.after().contains(move.before().get(1))),
            "The first moves wait for a full follower: " + plan.moves());
    }

    @Test
    void noMoveWaitsForAFollowerThatStaysFull() {
        Plan plan = Planner.plan(full(Views.of("aba", withoutFollowers()), 0.4, 1, 2), BALANCED);
        assertEquals(List.of(2), unrelieved(plan));
        assertEquals(Set.of(List.of(2, 3)), plan.moves().stream().map(Move::after).collect(Collectors.toSet()));
    }

    @Test
    void aLargePartitionMovesOnlyIfTheSmallOnesDoNotSuffice() {
        for (int small : List.of(2, 3)) {
            ClusterView view = Views.of("aba", Clusters.topic("large", 1, 1, 2), Clusters.topic("small", small, 1, 2),
                Clusters.topic("empty", 5, 1, 2));
            Map<String, Long> sizes = Map.of("large", 100 * Clusters.SIZE, "small", Clusters.SIZE, "empty", 0L);
            Inventory inventory = Disks.leave(Clusters.sized(view, id -> sizes.get(id.topic())), 1, 0);
            Set<String> moved = Planner.plan(inventory, ONLY_RELIEF).moves().stream().map(Move::topic)
                .collect(Collectors.toSet());
            assertEquals(small == 2 ? Set.of("small", "large") : Set.of("small"), moved);
        }
    }

    @Test
    void aVolumeThatOtherFilesFillIsEmptied() {
        ClusterView view = Views.of("aba", Clusters.topic("t", 4, 1, 2));
        Plan plan = Planner.plan(Disks.leave(Clusters.sized(view, id -> 0), 1, 0), BALANCED);
        assertEquals(List.of(4, 0), List.of(leaving(plan, 1).size(), plan.shortages().size()));
    }

    @Test
    void theReasonNamesWhatKeepsTheReplicas() {
        Inventory inventory = full(Views.of("aba", Clusters.topic("t", 8, 1, 2)), 0, 1);
        assertTrue(Planner.plan(inventory, new Goal.Balanced(topic -> false, 0, false)).shortages().get(0).text()
            .contains("--topic"));
        Topic alone = Views.topic("t", Clusters.TWO_RACKS, Views.partition(List.of(1, 2), 1));
        Plan plan = Planner.plan(full(Views.of("aBa", alone), 0, 1), BALANCED);
        assertEquals(List.of(), plan.moves());
        assertTrue(plan.shortages().get(0).text().contains("out of sync"));
    }

    @Test
    void theRunningMovesOfAnInterruptedReliefCountAndAreAwaited() {
        FakeMoveCluster cluster = new FakeMoveCluster(Views.of("aba", Clusters.topic("t", 8, 1, 2)));
        cluster.disks = inventory -> Disks.leave(inventory, 1, 0);
        List<Move> first = Planner.plan(cluster.read(), ONLY_RELIEF).moves();
        cluster.running.put(first.get(0).id(), first.get(0));
        Plan resumed = Planner.plan(cluster.read(), ONLY_RELIEF);
        assertEquals(List.of(first.get(0).id()), resumed.awaited().stream().map(Move::id).toList());
        assertEquals(List.of(3, 3), List.of(first.size(), resumed.all().size()));
    }

    @Test
    void noPlanOverfillsAVolumeOrHidesOneThatStaysLow() {
        for (long seed : Seeds.take(100)) {
            Random random = new Random(seed);
            Inventory inventory = Clusters.sized(Clusters.grown("abcabcab", 6, 3, 8, random),
                id -> (long) (Clusters.SIZE * Math.exp(random.nextGaussian())));
            for (int broker = 1; broker <= 8; broker++) {
                Disks.set(inventory, broker, new Disk("/0", 500, 12 * random.nextDouble(), id -> id.partition() < 4),
                    new Disk("/1", 600, 6 * random.nextDouble(), id -> id.partition() >= 4));
            }
            Plan plan = Planner.plan(inventory, new Goal.Balanced(topic -> true, 0, random.nextBoolean()));
            Map<String, Long> added = new HashMap<>();
            Map<String, Long> freed = new HashMap<>();
            Inventory after = Clusters.after(inventory, plan.moves());
            for (Move move : plan.moves()) {
                long size = inventory.size(move.id(), move.before());
                move.added().forEach(id -> added.merge(id + plan.directories().get(move.replica(id)), size, Long::sum));
                move.before().stream().filter(id -> !move.after().contains(id))
                    .forEach(id -> freed.merge(id + "/" + move.partition() / 4, size, Long::sum));
                assertEquals(3, inventory.view().span(move.after()), "seed " + seed);
            }
            inventory.storage().forEach((broker, storage) -> storage.volumes().forEach(volume -> {
                String key = broker + volume.paths();
                assertTrue(added.getOrDefault(key, 0L) <= volume.room(), "seed " + seed);
                Set<TopicPartition> left = after.storageOf(broker).sizes().keySet();
                assertEquals(freed.getOrDefault(key, 0L) < volume.shortage() && left.stream().anyMatch(volume::holds),
                    plan.shortages().stream().anyMatch(each -> key.equals(each.broker() + each.directory())),
                    "seed " + seed);
            }));
            assertFalse(added.keySet().stream().anyMatch(key -> key.endsWith("null")), "seed " + seed);
        }
    }
}
