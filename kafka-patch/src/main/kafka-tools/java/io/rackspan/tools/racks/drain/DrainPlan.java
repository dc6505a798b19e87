// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.common.Rule;
import io.rackspan.failover.DrainMark;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides the replica order and the elections that move leadership off drained brokers, or back to them.
 *
 * <p>Drained brokers go to the end of each replica list. The first replica is the preferred leader, so automatic leader
 * balancing then supports the drain, and a failover picks a drained broker last. The set of replicas never changes.
 */
public final class DrainPlan {

    /** Why the leadership of a partition cannot be moved now. */
    public enum Blocker {
        NO_OTHER_REPLICA("all replicas are on drained brokers", false),
        NO_REPLICA_IN_SYNC("no replica on another broker is in sync", true),
        PREFERRED_NOT_IN_SYNC("the preferred leader is not in sync yet", true),
        REASSIGNING("a reassignment is in progress", true),
        NO_LEADER("there is no leader", true),
        REJECTED("the controller rejected the new replica order", false),
        UNREPLICATED(DrainMark.REFUSAL, true),
        NOT_ELECTED("the new leader was not elected", true);

        public final String text;
        final boolean isTemporary;

        Blocker(String text, boolean isTemporary) {
            this.text = text;
            this.isTemporary = isTemporary;
        }
    }

    /**
     * The remaining work for one partition.
     *
     * @param elect   true if the first replica of {@code wanted} has to be elected
     * @param blocker why the partition is not done even after this step, or null
     */
    public record Step(TopicPartition id, int leader, List<Integer> current, List<Integer> wanted, boolean elect,
                       Blocker blocker) {

        public boolean reorders() {
            return !wanted.equals(current);
        }

        public boolean acts() {
            return elect || reorders();
        }
    }

    private final DrainState state;
    private final boolean undo;
    private final Set<Integer> named;

    /** Earlier choices of this run, so that a read of stale metadata does not change the plan. */
    private final Map<TopicPartition, Integer> successors = new HashMap<>();
    private final Map<TopicPartition, List<Integer>> failedElections = new HashMap<>();
    private final Map<TopicPartition, String> rejections = new HashMap<>();

    /**
     * @param state the state that the cluster should reach
     * @param named the brokers to drain or to restore; empty with {@code undo} restores every recorded partition
     */
    DrainPlan(DrainState state, boolean undo, Set<Integer> named) {
        this.state = state;
        this.undo = undo;
        this.named = named;
    }

    void electionFailed(Step step) {
        failedElections.computeIfAbsent(step.id, id -> new ArrayList<>()).add(step.wanted.get(0));
    }

    public void rejected(TopicPartition id, String message) {
        rejections.put(id, message);
    }

    String rejection(TopicPartition id) {
        return rejections.get(id);
    }

    /** The partitions that are not as wanted. */
    public List<Step> steps(ClusterView view, Set<TopicPartition> reassigning) {
        Map<Integer, Integer> leaders = new HashMap<>();
        view.topics().values().forEach(topic -> topic.partitions().forEach(
            partition -> leaders.merge(partition.leader(), 1, Integer::sum)));
        List<Step> steps = new ArrayList<>();
        for (Topic topic : view.topics().values()) {
            for (Partition partition : topic.partitions()) {
                TopicPartition id = new TopicPartition(topic.name(), partition.index());
                boolean moving = reassigning.contains(id);
                if (!isInScope(id, partition, moving)) {
                    continue;
                }
                Step step = step(view, id, partition, moving, leaders);
                if (step.elect) {
                    leaders.merge(step.wanted.get(0), 1, Integer::sum);
                }
                if (step.acts() || step.blocker != null) {
                    steps.add(step);
                }
            }
        }
        return steps;
    }

    private boolean isInScope(TopicPartition id, Partition partition, boolean moving) {
        if (!undo) {
            return !Collections.disjoint(partition.replicas(), named);
        }
        // A partition that was reassigned after the drain keeps its new assignment.
        boolean recorded = moving ? state.original().containsKey(id) : state.hasOriginal(id, partition.replicas());
        return recorded && (named.isEmpty() || !Collections.disjoint(partition.replicas(), named));
    }

    private Step step(ClusterView view, TopicPartition id, Partition partition, boolean moving,
                      Map<Integer, Integer> leaders) {
        List<Integer> current = partition.replicas();
        Blocker frozen = frozen(id, partition, moving);
        if (frozen != null) {
            boolean matters = undo || isDrained(partition.leader()) || isDrained(current.get(0));
            return new Step(id, partition.leader(), current, current, false, matters ? frozen : null);
        }
        List<Integer> original = state.hasOriginal(id, current) ? state.original().get(id) : current;
        boolean restores = undo && !isDrained(original.get(0));
        int first = restores ? original.get(0) : first(view, id, partition, leaders);
        List<Integer> rest = original.stream().filter(replica -> replica != first)
            .sorted(Comparator.comparing(this::isDrained)).toList();
        List<Integer> wanted = Stream.concat(Stream.of(first), rest.stream()).toList();
        boolean mustMove = restores ? partition.leader() != first : isDrained(partition.leader());
        boolean elect = mustMove
            && (isInSync(view, partition, first) || !restores && mayCrossCut(view, partition, first));
        Blocker blocker = restores ? Blocker.PREFERRED_NOT_IN_SYNC : Blocker.NO_REPLICA_IN_SYNC;
        return new Step(id, partition.leader(), current, wanted, elect, mustMove && !elect ? blocker : null);
    }

    /** Why the replica order must stay as it is, or null. */
    private Blocker frozen(TopicPartition id, Partition partition, boolean moving) {
        if (moving) {
            return Blocker.REASSIGNING; // A new order would replace the target of the reassignment.
        }
        if (partition.replicas().stream().allMatch(this::isDrained)) {
            return Blocker.NO_OTHER_REPLICA;
        }
        if (partition.leader() < 0) {
            return Blocker.NO_LEADER;
        }
        return rejections.containsKey(id) ? Blocker.REJECTED : null;
    }

    /** The preferred leader during the drain. */
    private int first(ClusterView view, TopicPartition id, Partition partition, Map<Integer, Integer> leaders) {
        int preferred = partition.replicas().get(0);
        if (!isDrained(partition.leader())) {
            return isDrained(preferred) ? partition.leader() : preferred;
        }
        List<Integer> failed = failedElections.getOrDefault(id, List.of());
        int earlier = successors.getOrDefault(id, preferred);
        int chosen = partition.replicas().stream().filter(replica -> !isDrained(replica))
            .min(Comparator.comparing((Integer replica) -> !isInSync(view, partition, replica))
                .thenComparing(replica -> !mayCrossCut(view, partition, replica))
                // A member of the electable set needs no hand-over, so it is the safe choice after a failure.
                .thenComparing(replica -> Collections.frequency(failed, replica))
                .thenComparing(replica -> !failed.isEmpty() && !partition.electable().mayLead(replica))
                .thenComparing(replica -> replica != earlier)
                .thenComparing(replica -> leaders.getOrDefault(replica, 0))).orElseThrow();
        successors.put(id, chosen);
        return chosen;
    }

    private boolean isDrained(int broker) {
        return state.drained().contains(broker);
    }

    /** True for a complete replica outside the ISR, which the controller elects if the link to its site is cut. */
    private static boolean mayCrossCut(ClusterView view, Partition partition, int replica) {
        return Rule.EARLY_FAILOVER.isAvailable(view.level()) && view.span(partition.replicas()) == 2
            && view.isAlive(replica) && !view.racksOf(partition.isr()).contains(view.rackOf(replica))
            && (partition.electable().isEmpty() ? partition.elr().contains(replica)
                : partition.electable().mayLead(replica));
    }

    private static boolean isInSync(ClusterView view, Partition partition, int replica) {
        return partition.isr().contains(replica) && view.isAlive(replica);
    }
}
