// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.Seeds;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Loss;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.move.Plan.Delay;
import io.rackspan.tools.racks.move.Plan.Postponed;

import org.apache.kafka.common.TopicPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class EvacuationTest {

    private static final int CASES = 1_000;

    /** A topic with one partition, of which only the replicas in rack a are in sync. */
    private static Topic survivor(String name, Integer... replicas) {
        Integer[] isr = Stream.of(replicas).filter(id -> id != 3 && id != 4).toArray(Integer[]::new);
        return Views.topic(name, Clusters.TWO_RACKS, Views.partition(List.of(replicas), isr));
    }

    private static TopicPartition id(String topic) {
        return new TopicPartition(topic, 0);
    }

    private static Plan replace(Inventory inventory, String with) throws UsageException {
        return ReplaceRackVerb.plan(inventory, ReplaceRackVerb.goal(inventory.view(), "b", with));
    }

    private static Map<String, List<Integer>> targets(Plan plan) {
        return plan.moves().stream().collect(Collectors.toMap(Move::topic, Move::after));
    }

    private static Map<String, Delay> delays(Plan plan) {
        return plan.postponed().stream().collect(Collectors.toMap(Postponed::topic, Postponed::reason));
    }

    @Test
    void newBrokersShareThePlacesOfTheLostOnes() throws UsageException {
        Inventory inventory = Clusters.sized(Views.of("aaBBcc", survivor("one", 3, 1, 4, 2),
            survivor("two", 3, 1, 4, 2), survivor("copying", 3, 1, 4, 2), survivor("foreign", 3, 1, 4, 2),
            survivor("elsewhere", 1, 2),
            Views.topic("offline", Map.of(), new Partition(0, -1, List.of(3, 4), List.of(), List.of(), List.of()))));
        inventory.running().putAll(Map.of(id("copying"), List.of(1, 5, 2, 6), id("foreign"), List.of(1, 4, 2)));
        Plan plan = replace(inventory, "c");
        assertEquals(Map.of("one", List.of(5, 1, 6, 2), "two", List.of(6, 1, 5, 2), "foreign", List.of(1, 5, 2)),
            targets(plan));
        assertEquals(List.of(id("copying")), plan.awaited().stream().map(Move::id).toList());
        assertEquals(Map.of("offline", Delay.NO_LEADER), delays(plan));
    }

    /** A partition moves from broker 3 to broker 5. Level 0 cannot give a reassignment another target reliably. */
    @ParameterizedTest
    @CsvSource({"1, abccC, 5, '{t=[1, 2, 4]}{}'", "1, abccc, 5, {}{t=REASSIGNING}", "0, abccC, 5, {}{t=REASSIGNING}",
        "1, abccC, 3, {}{}", "1, abcc, 3, '{t=[1, 2, 4]}{}'", "1, abca, 3, {}{t=IMPOSSIBLE}"})
    void aReassignmentGetsAnotherTargetOnlyIfOneOfItsBrokersIsGivenUp(int level, String racks, int named, String plan) {
        Partition moving = new Partition(0, 1, List.of(1, 2, 5, 3), List.of(1, 2, 3), List.of(), List.of(5));
        Inventory inventory =
            Clusters.sized(Views.of(level, true, racks, List.of(), Views.topic("t", Clusters.TWO_RACKS, moving)));
        inventory.running().put(id("t"), List.of(1, 2, 5));
        Plan found = Planner.plan(inventory, named == 3 ? Clusters.emptied(3) : Clusters.emptied(3, named));
        assertEquals(plan, targets(found) + "" + delays(found));
    }

    @Test
    void aTopicThatIsInTheNewRackAlreadyUsesAnotherOneAndHoldsNothingUp() throws UsageException {
        Plan plan = replace(Clusters.sized(Views.of("aaBBcc", survivor("old", 1, 3, 2, 4),
            survivor("new", 1, 3, 5, 6), survivor("both", 1, 3, 5, 4), survivor("wide", 1, 2, 3, 5, 6))), "c");
        assertEquals(Set.of("old", "new", "both"), targets(plan).keySet());
        targets(plan).values().forEach(target -> assertEquals(Set.of(1, 2, 5, 6), Set.copyOf(target)));
        assertEquals(Map.of("wide", Delay.IMPOSSIBLE), delays(plan));
    }

    @Test
    void aCordonedOrFullBrokerGetsNothingAndADrainedOneDoesNotLead() throws UsageException {
        Inventory inventory = Clusters.sized(Views.of("aaBBcccc", survivor("one", 3, 1), survivor("two", 3, 2),
            survivor("wide", 3, 1, 4, 2)));
        Clusters.limit(inventory, 5, Inventory.State.CORDONED, 0);
        Clusters.limit(inventory, 6, Inventory.State.OPEN, Clusters.SIZE - 1);
        inventory.drained().add(7);
        assertEquals(Map.of("one", List.of(8, 1), "two", List.of(8, 2), "wide", List.of(8, 1, 2, 7)),
            targets(replace(inventory, "c")));
    }

    @ParameterizedTest
    @CsvSource({"aaBBc, c, too few running brokers", "aaBBaa, a, fewer than the 2 racks",
        "aaBBC, c, has no running brokers", "aaBbc, c, has running brokers"})
    void aReplacementNeverLosesAReplicaOrARequiredRack(String racks, String with, String expected) {
        Inventory inventory = Clusters.sized(Views.of(racks, survivor("one", 3, 1, 4, 2)));
        String message = assertThrows(UsageException.class, () -> replace(inventory, with)).getMessage();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void replicasStayInTheirRackAndEvenOutItsLoad() {
        Inventory before = Clusters.sized(Views.of("abcccd", Clusters.topic("t", 10, 3, 1, 2),
            Clusters.topic("u", 4, 1, 2, 4)));
        Inventory after = Clusters.after(before, Planner.plan(before, Clusters.emptied(3)).moves());
        assertEquals(List.of(0L, 7L, 7L, 0L),
            Stream.of(3, 4, 5, 6).map(id -> Clusters.bytes(after, id) / Clusters.SIZE).toList());
    }

    @Test
    void aPartitionWaitsForABrokerThatIsDownAndKeepsItsRacksInSync() {
        assertEquals(Map.of("t", Delay.BROKERS_DOWN), delays(
            Planner.plan(Clusters.sized(Views.of("abcC", Clusters.topic("t", 1, 1, 2, 3))), Clusters.emptied(3))));
        Topic lagging = Views.topic("t", Clusters.TWO_RACKS, Views.partition(List.of(1, 2, 3), 1, 3));
        assertEquals(Map.of("t", Delay.BROKERS_DOWN),
            delays(Planner.plan(Clusters.sized(Views.of("aabb", lagging)), Clusters.emptied(1))));
    }

    /** All placements are tried: a partition stays only if each of them is in fewer racks or has worse findings. */
    @Test
    void noMoveWeakensAPartitionAndNoneIsMissed() {
        int moved = 0;
        for (long seed : Seeds.take(CASES)) {
            Random random = new Random(seed);
            String racks = random.ints(3 + random.nextInt(5), 'a', 'e').mapToObj(Character::toString)
                .collect(Collectors.joining());
            List<Integer> all = new ArrayList<>(Views.of(racks).brokers().keySet());
            Collections.shuffle(all, random);
            List<Integer> before = List.copyOf(all.subList(0, 2 + random.nextInt(Math.min(4, all.size() - 1))));
            Goal.Emptied goal = Clusters.emptied(before.subList(0, 1 + random.nextInt(2)).toArray(Integer[]::new));
            Topic topic = Views.topic("t", Map.of(Views.MIN_REPLICAS, "" + (1 + random.nextInt(3)), Views.MIN_RACKS,
                "" + (1 + random.nextInt(3))), Views.partition(before));
            ClusterView view = Views.of(racks, topic);
            PlacementScore score = new PlacementScore(view, 2);
            List<Integer> kept = before.stream().filter(id -> !goal.brokers().contains(id)).toList();
            all.removeAll(goal.brokers());
            List<Set<Integer>> acceptable = Loss.subsets(all, before.size()).stream()
                .filter(each -> each.containsAll(kept) && view.span(each) >= view.span(before)
                    && !score.isBetter(topic, before, each)).map(Set::copyOf).toList();
            List<Move> moves = Planner.plan(Clusters.sized(view), goal).moves();
            String message = "seed " + seed + ": " + topic + " in " + racks + " without " + goal.brokers() + moves;
            assertTrue(moves.isEmpty() ? acceptable.isEmpty() : acceptable.contains(Set.copyOf(moves.get(0).after())),
                message);
            moved += moves.size();
        }
        assertTrue(moved > CASES / 10, moved + " moved");
    }
}
