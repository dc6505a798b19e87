// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.move.Layout.Host;
import io.rackspan.tools.racks.move.Layout.Item;
import io.rackspan.tools.racks.move.Plan.Delay;
import io.rackspan.tools.racks.move.Plan.Postponed;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The stage of the {@link Planner} that removes the findings of an audit, worst first.
 *
 * <p>Every finding gets better as replicas are spread more evenly. So the search moves one replica at a time from
 * the fullest rack to the emptiest, and keeps the first placement with the best result, which also needs the fewest
 * copies. A move names running brokers only, because kafka-reassign-partitions.sh rejects the whole file otherwise.
 */
final class Repair {

    private final ClusterView view;
    private final Layout layout;
    private final Goal.Repaired goal;
    private final PlacementScore score;
    private int moved;

    Repair(ClusterView view, Layout layout, Goal.Repaired goal) {
        this.view = view;
        this.layout = layout;
        this.goal = goal;
        this.score = new PlacementScore(view, goal.minRacks());
    }

    /** Changes the layout, and returns the partitions that have to wait for a later repair. */
    List<Postponed> run() {
        List<Postponed> postponed = new ArrayList<>();
        for (Item item : worstFirst()) {
            Delay delay = repair(item);
            if (delay != null) {
                postponed.add(new Postponed(item.id, delay));
            }
        }
        return postponed;
    }

    private List<Item> worstFirst() {
        return layout.items().stream().filter(item -> goal.topics().test(item.topic.name()))
            .filter(item -> item.replicas.size() < goal.replicationFactor()
                || score.hasFindings(item.topic, item.replicas))
            .map(item -> Map.entry(item, score.of(item.topic, item.replicas)))
            .sorted((one, other) -> Arrays.compare(other.getValue(), one.getValue())).map(Map.Entry::getKey).toList();
    }

    /** Improves one partition as far as possible. Returns the reason if that is less than the cluster allows. */
    private Delay repair(Item item) {
        List<Integer> current = item.replicas;
        List<Integer> ideal = best(item, host -> true);
        if (ideal.equals(current) || score.isRejected(item.topic, ideal)) {
            return null;
        }
        if (item.isReassigning || item.partition.leader() < 0) {
            return item.isReassigning ? Delay.REASSIGNING : Delay.NO_LEADER;
        }
        if (moved >= goal.maxPartitions()) {
            return Delay.OVER_LIMIT;
        }
        Predicate<Host> usable = host -> current.contains(host.id) ? view.isAlive(host.id) : host.takes(item);
        List<Integer> possible = ideal.stream().map(layout::host).allMatch(usable) ? ideal : best(item, usable);
        boolean isAsGood = isAsGood(item, possible, ideal);
        boolean improves = score.isBetter(item.topic, possible, current) && view.span(possible) >= view.span(current);
        if (!possible.equals(current) && (isAsGood || improves) && !score.isRejected(item.topic, possible)) {
            layout.place(item, possible);
            moved++;
            if (isAsGood) {
                return null;
            }
        }
        return obstacle(item, ideal);
    }

    /** The reason why a partition has not reached its ideal placement. */
    private Delay obstacle(Item item, List<Integer> ideal) {
        List<Integer> running = best(item, host -> view.isAlive(host.id));
        return !running.equals(item.replicas) && isAsGood(item, running, ideal) ? Delay.BROKERS_CLOSED
            : Delay.BROKERS_DOWN;
    }

    private boolean isAsGood(Item item, List<Integer> replicas, List<Integer> ideal) {
        return !score.isBetter(item.topic, ideal, replicas) && crowding(replicas) <= crowding(ideal);
    }

    /** The best placement on usable brokers, or the current placement if there are too few of them. */
    private List<Integer> best(Item item, Predicate<Host> usable) {
        List<Integer> replicas = new ArrayList<>(item.replicas);
        replicas.removeIf(replica -> layout.host(replica) == null || !usable.test(layout.host(replica)));
        while (replicas.size() < Math.max(item.replicas.size(), goal.replicationFactor())) {
            Host host = emptiest(item, replicas, usable);
            if (host == null) {
                return item.replicas;
            }
            replicas.add(host.id);
        }
        List<Integer> best = List.copyOf(replicas);
        while (score.hasFindings(item.topic, best) && spreadOne(item, replicas, usable)) {
            if (score.isBetter(item.topic, replicas, best)) {
                best = List.copyOf(replicas);
            }
        }
        return best;
    }

    /** Moves one replica from the fullest rack to the emptiest. Returns false if the spread is even already. */
    private boolean spreadOne(Item item, List<Integer> replicas, Predicate<Host> usable) {
        Partition partition = item.partition;
        Host source = replicas.stream().map(layout::host)
            .max(Comparator.<Host>comparingInt(host -> layout.inRack(replicas, host))
                .thenComparing(host -> !partition.isr().contains(host.id))
                .thenComparing(host -> host.id != partition.replicas().get(0))
                .thenComparing(host -> host.id != partition.leader())
                .thenComparingLong(host -> host.load[item.kind])).orElseThrow();
        Host target = layout.inRack(replicas, source) < 2 ? null : emptiest(item, replicas, usable);
        if (target == null || layout.inRack(replicas, source) - layout.inRack(replicas, target) < 2) {
            return false;
        }
        replicas.set(replicas.indexOf(source.id), target.id);
        return true;
    }

    private Host emptiest(Item item, List<Integer> replicas, Predicate<Host> usable) {
        return layout.choose(item, false, usable.and(host -> !replicas.contains(host.id)), layout.evenly(replicas));
    }

    /** Lower for placements that are spread more evenly over racks. */
    private int crowding(List<Integer> replicas) {
        List<Integer> registered = replicas.stream().filter(view.brokers()::containsKey).toList();
        return registered.stream().mapToInt(replica -> layout.inRack(registered, layout.host(replica))).sum();
    }
}
