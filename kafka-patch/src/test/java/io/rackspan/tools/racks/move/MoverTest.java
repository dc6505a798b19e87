// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.RacksCommand;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.move.Mover.Outcome;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

import net.sourceforge.argparse4j.inf.Namespace;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class MoverTest {

    private static final int BATCH = 2;

    private final FakeMoveCluster cluster = new FakeMoveCluster(
        Views.of("abccc", Clusters.topic("t", 6, 3, 1, 2), Clusters.topic("u", 6, 1, 2, 3)));
    private final List<String> lines = new ArrayList<>();

    private Outcome run(Goal goal) throws Exception {
        Inventory inventory = cluster.read();
        return new Mover(cluster, goal, BATCH, new Progress(lines::add, Clusters.SIZE))
            .run(inventory, Planner.plan(inventory, goal));
    }

    private long replicas(int broker) {
        return Clusters.bytes(Clusters.sized(cluster.view), broker) / Clusters.SIZE;
    }

    private static Set<String> reasons(Outcome outcome) {
        return Set.copyOf(outcome.blocked().values());
    }

    @Test
    void movesRunInBatchesWithProgress() throws Exception {
        Outcome outcome = run(Clusters.emptied(3));
        assertEquals(List.of(12, 12, 2 * BATCH), List.of(outcome.moved().size(), cluster.starts, cluster.mostAtOnce));
        assertEquals(List.of(0L, 6L, 6L), List.of(replicas(3), replicas(4), replicas(5)));
        assertEquals(Map.of(), outcome.blocked());
        assertEquals(Set.of(), cluster.throttled);
        assertEquals("Moved 0 of 12 partitions and 0 B of 12.0 MB. About 6 s left.", lines.get(0));
    }

    @Test
    void anInterruptedBalanceIsResumedWithoutFurtherCopies() throws Exception {
        cluster.held.addAll(Set.of("t", "u"));
        cluster.events.put(2, () -> {
            throw new IllegalStateException("killed");
        });
        assertThrows(IllegalStateException.class, () -> run(Clusters.balanced(0)));
        assertEquals(2 * BATCH, cluster.throttled.size());
        cluster.held.clear();
        assertEquals(8, run(Clusters.balanced(0)).moved().size());
        assertEquals(List.of(4L, 4L, 4L), List.of(replicas(3), replicas(4), replicas(5)));
        assertEquals(List.of(8, 2 * BATCH, 0), List.of(cluster.starts, cluster.mostAtOnce, cluster.throttled.size()));
    }

    /** Broker 3 is full, and still is at the end. The last moves end in second 200, if a topic is held until then. */
    private Outcome relieve(Set<String> held) throws Exception {
        cluster.disks = inventory -> Disks.leave(inventory, 3, 0);
        cluster.held.addAll(held);
        cluster.events.put(200, cluster.held::clear);
        Inventory inventory = cluster.read();
        Goal goal = Clusters.balanced(0);
        return new Mover(cluster, goal, 100, new Progress(lines::add, Clusters.SIZE))
            .run(inventory, Planner.plan(inventory, goal));
    }

    @Test
    void aVolumeThatHasFilledUpAgainIsNotReportedAsRelieved() throws Exception {
        cluster.view = Views.of("abccc", Clusters.topic("t", 11, 3, 1, 2), Clusters.topic("slow", 1, 1, 2, 4));
        cluster.running.put(new TopicPartition("slow", 0), new Move("slow", 0, List.of(1, 2, 4), List.of(1, 2, 5)));
        cluster.throttled.addAll(cluster.running.keySet());
        Outcome outcome = relieve(Set.of("slow"));
        assertEquals(Map.of(), outcome.blocked());
        assertEquals(List.of(3), outcome.shortages().stream().map(Plan.Shortage::broker).toList());
    }

    @Test
    void aVolumeThatIsAboutToDeleteItsMovedReplicasCountsAsRelieved() throws Exception {
        assertEquals(List.of(), relieve(Set.of("t", "u")).shortages());
    }

    @Test
    void anInterruptedRunCanBeFinishedWithoutTheRest() throws Exception {
        cluster.held.add("t");
        cluster.events.put(2, () -> {
            throw new IllegalStateException("killed");
        });
        assertThrows(IllegalStateException.class, () -> run(Clusters.emptied(3)));
        cluster.held.clear();
        Namespace options = RacksCommand.parser().parseArgs(new String[] {"rebalance", "--finish"});
        assertEquals(2 * BATCH, run(RebalanceVerb.goal(cluster.view, options, topic -> true)).moved().size());
        assertEquals(List.of(8L, Set.of()), List.of(replicas(3), cluster.throttled));
    }

    @Test
    void newPreferredLeadersAreElected() throws Exception {
        cluster.view = Views.of("aabb", Clusters.topic("t", 2, 1, 2, 3, 4));
        run(Clusters.balanced(0));
        assertEquals(1, cluster.elected.size());
    }

    @Test
    void topicsThatAreCreatedMeanwhileMoveAndDeletedOnesAreForgotten() throws Exception {
        cluster.events.put(2, () -> {
            cluster.view.topics().put("new", Clusters.topic("new", 2, 1, 2, 3));
            cluster.view.topics().remove("u");
        });
        assertEquals(Map.of(), run(Clusters.emptied(3)).blocked());
        assertEquals(List.of(0L, 8L), List.of(replicas(3), replicas(4) + replicas(5)));
    }

    @Test
    void aBrokerThatIsCordonedMeanwhileGetsNoMore() throws Exception {
        cluster.events.put(2, () -> cluster.cordoned.add(4));
        assertEquals(Map.of(), run(Clusters.emptied(3)).blocked());
        assertEquals(List.of(2L, 10L), List.of(replicas(4), replicas(5)));
    }

    @Test
    void aRejectedTopicDoesNotHoldUpTheOthers() throws Exception {
        cluster.rejecting.add("t");
        Outcome outcome = run(Clusters.emptied(3));
        assertEquals(List.of(6, 6), List.of(outcome.moved().size(), outcome.blocked().size()));
        assertEquals(Set.of("rejected"), reasons(outcome));
        assertEquals(Set.of(), cluster.throttled);
    }

    @Test
    void aCancelledMoveIsNotStartedAgain() throws Exception {
        cluster.held.add("t");
        cluster.events.put(2, () -> {
            cluster.running.clear();
            cluster.held.clear();
        });
        Outcome outcome = run(Clusters.emptied(3));
        assertEquals(Set.of("somebody has cancelled or changed its reassignment"), reasons(outcome));
        assertEquals(List.of(4, 12), List.of(outcome.blocked().size(), cluster.starts));
    }

    @Test
    void aReassignmentOfSomebodyElseIsNotOverwritten() throws Exception {
        cluster.view = Views.of("abcca", Clusters.topic("t", 2, 1, 2, 3), Clusters.topic("u", 2, 5, 2, 3));
        cluster.events.put(1, () -> cluster.view.topics().values().forEach(topic -> topic.partitions().forEach(each -> {
            Move move = new Move(topic.name(), each.index(), each.replicas(), List.of(2, 3));
            cluster.running.put(move.id(), move);
        })));
        run(Clusters.balanced(0));
        assertEquals(0, cluster.starts);
    }

    @Test
    void aBalanceCountsTheMovesOfAnotherRun() throws Exception {
        cluster.view = Views.of("abcc", Clusters.topic("t", 24, 1, 2, 3));
        Set<Integer> own = Planner.plan(Clusters.sized(cluster.view), Clusters.balanced(0)).moves().stream()
            .map(Move::partition).collect(Collectors.toSet());
        cluster.events.put(2, () -> IntStream.range(0, 24).filter(i -> !own.contains(i)).limit(6)
            .mapToObj(i -> new Move("t", i, List.of(1, 2, 3), List.of(1, 2, 4)))
            .forEach(move -> cluster.running.put(move.id(), move)));
        assertEquals(Map.of(), run(Clusters.balanced(0)).blocked());
        assertEquals(List.of(12L, 12L, 6), List.of(replicas(3), replicas(4), cluster.starts));
    }

    /** An autopilot gives the partitions on these replicas another preferred leader. */
    private void reorder(List<Integer> before, List<Integer> after) {
        cluster.view = PlannedMoves.apply(cluster.view, cluster.view.topics().get("t").partitions().stream()
            .filter(each -> each.replicas().equals(before)).map(each -> new Move("t", each.index(), before, after))
            .toList());
    }

    @Test
    void aBalanceContinuesAfterAnAutopilotHasReorderedReplicas() throws Exception {
        cluster.view = Views.of("abcc", Clusters.topic("t", 24, 1, 2, 3));
        cluster.events.put(2, () -> reorder(List.of(1, 2, 3), List.of(2, 1, 3)));
        assertEquals(Map.of(), run(Clusters.balanced(0)).blocked());
        assertEquals(List.of(12L, 12), List.of(replicas(4), cluster.starts));
        assertEquals(22, Clusters.leaders(cluster.view, 2));
    }

    @Test
    void aBalanceIsNotPlannedAgainWithoutABrokerThatRestarts() throws Exception {
        cluster.view = Views.of("abcc", Clusters.topic("t", 24, 1, 2, 3));
        cluster.events.put(2, () -> {
            cluster.setFenced(4, true);
            reorder(List.of(1, 2, 3), List.of(2, 1, 3));
        });
        assertEquals(Set.of("its replicas have changed since the plan was made"), reasons(run(Clusters.balanced(0))));
    }

    @Test
    void movesToABrokerThatIsGivenUpGetAnotherTarget() throws Exception {
        cluster.held.add("t");
        cluster.events.put(2, () -> {
            cluster.setFenced(4, true);
            cluster.held.clear();
        });
        Outcome stuck = run(Clusters.emptied(3));
        CapturedOutput.of(false, output -> {
            Report report = new Report(output, "");
            MoveReport.addOutcome(report, stuck, output);
            report.print();
            return 0;
        }).assertContains("If broker 4 will not return");
        assertEquals(Map.of(), run(Clusters.emptied(3, 4)).blocked());
        assertEquals(List.of(12L, Set.of()), List.of(replicas(5), cluster.throttled));
    }

    @Test
    void aRestartAndLostResponsesOnlyDelayTheMoves() throws Exception {
        cluster.lostResponses = 2;
        cluster.events.putAll(Map.of(2, () -> cluster.setFenced(4, true), 20, () -> cluster.setFenced(4, false), 22,
            () -> {
                throw new TimeoutException("no controller");
            }));
        Outcome outcome = run(Clusters.emptied(3));
        assertEquals(List.of(12, 12, 0), List.of(outcome.moved().size(), cluster.starts, outcome.blocked().size()));
    }

    @Test
    void movesToABrokerThatStaysDownKeepTheirThrottleAndTheRestGoesElsewhere() throws Exception {
        cluster.held.add("t");
        cluster.events.put(2, () -> {
            cluster.setFenced(4, true);
            cluster.held.clear();
        });
        Outcome outcome = run(Clusters.emptied(3));
        assertEquals(Set.of("its reassignment keeps running, but its new broker is down"), reasons(outcome));
        assertEquals(outcome.blocked().keySet(), cluster.throttled);
        assertEquals(10, replicas(5));
    }

    @Test
    void copiesThatDoNotGainAreReported() throws Exception {
        cluster.held.addAll(Set.of("t", "u"));
        cluster.events.put(80, cluster.held::clear);
        assertEquals(Map.of(), run(Clusters.emptied(3)).blocked());
        assertTrue(lines.stream().anyMatch(line -> line.contains("--throttle exceeds the rate")), lines.toString());
    }
}
