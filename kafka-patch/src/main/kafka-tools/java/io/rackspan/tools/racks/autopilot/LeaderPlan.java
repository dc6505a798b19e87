// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.drain.DrainPlan;
import io.rackspan.tools.racks.drain.DrainPlan.Step;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides the replica orders and elections that keep leaders in chosen racks. Like a {@link DrainPlan}, it never
 * changes the set of replicas. A cluster that is as wanted gets no step, whichever autopilot has arranged it.
 */
final class LeaderPlan {

    /**
     * @param racks         where the leaders should be, the best rack first
     * @param returnAfterMs how long a replica has to be in sync again before it leads
     * @param crossesCut    true to move only the leaders of other racks, to any replica that has every record
     */
    record Goal(List<String> racks, long returnAfterMs, boolean crossesCut) { }

    private record Replica(TopicPartition partition, int broker) { }

    /** A partition, the replicas that may lead it, and the one that will. */
    private static final class Choice {
        final TopicPartition id;
        final Partition partition;
        final List<Integer> candidates;
        int leader;

        Choice(TopicPartition id, Partition partition, List<Integer> candidates) {
            this.id = id;
            this.partition = partition;
            this.candidates = candidates;
            int preferred = partition.replicas().get(0);
            leader = !candidates.contains(preferred) && candidates.contains(partition.leader()) ? partition.leader()
                : candidates.get(0);
        }
    }

    private final Map<Replica, Long> unsettledUntilMs = new HashMap<>();

    /**
     * @param goals   by topic
     * @param frozen  the partitions to leave alone
     * @param drained the brokers that an operator has drained
     * @param demoted the brokers that another tool has demoted, which get a leader only if a cut leaves no choice
     */
    List<Step> steps(ClusterView view, SortedMap<String, Goal> goals, Set<TopicPartition> frozen, Set<Integer> drained,
                     Set<Integer> demoted, long nowMs) {
        unsettledUntilMs.values().removeIf(untilMs -> untilMs <= nowMs);
        List<List<Choice>> topics = new ArrayList<>();
        goals.forEach((topic, goal) -> {
            List<Choice> choices = new ArrayList<>();
            for (Partition partition : view.topics().get(topic).partitions()) {
                TopicPartition id = new TopicPartition(topic, partition.index());
                partition.replicas().stream().filter(replica -> !partition.isr().contains(replica))
                    .forEach(replica -> unsettledUntilMs.put(new Replica(id, replica), nowMs + goal.returnAfterMs));
                List<Integer> candidates = frozen.contains(id) || partition.leader() < 0 ? List.of()
                    : goal.crossesCut ? acrossCut(view, partition, goal.racks.get(0), drained)
                    : inBestRack(view, id, partition, goal, drained);
                List<Integer> allowed = candidates.stream()
                    .filter(replica -> !demoted.contains(replica) || replica.equals(partition.replicas().get(0)))
                    .toList();
                if (!allowed.isEmpty() || goal.crossesCut && !candidates.isEmpty()) {
                    choices.add(new Choice(id, partition, allowed.isEmpty() ? candidates : allowed));
                }
            }
            topics.add(choices);
        });
        balance(topics);
        Set<Integer> last = Stream.concat(drained.stream(), demoted.stream()).collect(Collectors.toSet());
        return topics.stream().flatMap(List::stream)
            .map(choice -> step(view, choice, goals.get(choice.id.topic()), last)).filter(Step::acts).toList();
    }

    private static List<Integer> acrossCut(ClusterView view, Partition partition, String site, Set<Integer> drained) {
        if (site.equals(view.rackOf(partition.leader()))) {
            return drained.contains(partition.leader()) ? List.of() : List.of(partition.leader());
        }
        return partition.replicas().stream()
            .filter(replica -> site.equals(view.rackOf(replica)) && view.isAlive(replica) && !drained.contains(replica))
            .filter(replica -> !partition.electable().isEmpty() ? partition.electable().mayLead(replica)
                : partition.isr().contains(replica) || partition.elr().contains(replica)).toList();
    }

    private List<Integer> inBestRack(ClusterView view, TopicPartition id, Partition partition, Goal goal,
                                     Set<Integer> drained) {
        if (Collections.disjoint(partition.replicas(), drained)) {
            for (String rack : goal.racks) {
                List<Integer> candidates = partition.replicas().stream()
                    .filter(replica -> rack.equals(view.rackOf(replica)) && view.isAlive(replica)
                        && (replica == partition.leader() || !unsettledUntilMs.containsKey(new Replica(id, replica))))
                    .toList();
                if (!candidates.isEmpty()) {
                    return candidates;
                }
            }
        }
        return List.of();
    }

    /** Evens out each topic, and the total where that does not unbalance a topic. Each move is an improvement. */
    private static void balance(List<List<Choice>> topics) {
        Map<Integer, Integer> total = count(topics.stream().flatMap(List::stream));
        for (boolean evensTotal : List.of(false, true)) {
            boolean hasMoved = true;
            while (hasMoved) {
                hasMoved = false;
                for (List<Choice> topic : topics) {
                    hasMoved |= improve(topic, total, evensTotal);
                }
            }
        }
    }

    private static boolean improve(List<Choice> topic, Map<Integer, Integer> total, boolean evensTotal) {
        Map<Integer, Integer> own = count(topic.stream());
        boolean hasMoved = false;
        for (Choice choice : topic) {
            for (int other : choice.candidates) {
                int gap = own.get(choice.leader) - own.getOrDefault(other, 0);
                if (gap > 1 || evensTotal && gap == 1 && total.get(choice.leader) - total.getOrDefault(other, 0) > 1) {
                    for (Map<Integer, Integer> leaders : List.of(own, total)) {
                        leaders.merge(choice.leader, -1, Integer::sum);
                        leaders.merge(other, 1, Integer::sum);
                    }
                    choice.leader = other;
                    hasMoved = true;
                }
            }
        }
        return hasMoved;
    }

    private static Map<Integer, Integer> count(Stream<Choice> choices) {
        return choices.collect(Collectors.toMap(choice -> choice.leader, choice -> 1, Integer::sum, HashMap::new));
    }

    /** A failover tries the replicas in their order: the leader's rack, and then the racks of the goal. */
    private static Step step(ClusterView view, Choice choice, Goal goal, Set<Integer> last) {
        List<Integer> current = choice.partition.replicas();
        String rack = view.rackOf(choice.leader);
        List<Integer> wanted = current.stream().sorted(Comparator.comparing((Integer each) -> each != choice.leader)
            .thenComparing(last::contains).thenComparing(each -> !rack.equals(view.rackOf(each)))
            .thenComparing(each -> rank(goal, view.rackOf(each)))).toList();
        int leader = choice.partition.leader();
        return new Step(choice.id, leader, current, wanted, leader != choice.leader, null);
    }

    private static int rank(Goal goal, String rack) {
        return rack != null && goal.racks.contains(rack) ? goal.racks.indexOf(rack) : goal.racks.size();
    }
}
