// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.move.Layout.Host;
import io.rackspan.tools.racks.move.Layout.Item;
import io.rackspan.tools.racks.move.Plan.Delay;
import io.rackspan.tools.racks.move.Plan.Postponed;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The stage of the {@link Planner} that moves all replicas off some brokers. Each new replica takes the place of an
 * old one in the list, so its rack gets the same share of preferred leaders.
 */
final class Evacuation {

    private final Inventory inventory;
    private final ClusterView view;
    private final Layout layout;
    private final Goal.Emptied goal;
    private final PlacementScore now;

    /** Judges by the racks that will remain, because two sites have other rules than three. */
    private final PlacementScore later;

    Evacuation(Inventory inventory, Layout layout, Goal.Emptied goal) {
        this.inventory = inventory;
        this.view = inventory.view();
        this.layout = layout;
        this.goal = goal;
        SortedMap<Integer, Broker> remaining = new TreeMap<>(view.brokers());
        remaining.keySet().removeAll(goal.brokers());
        now = new PlacementScore(view, Goal.MIN_RACKS);
        later = new PlacementScore(new ClusterView(view.level(), view.elr(), remaining, view.defaults(),
            view.topics(), view.voters()), Goal.MIN_RACKS);
    }

    Plan run() {
        List<Move> awaited = new ArrayList<>();
        List<Postponed> postponed = new ArrayList<>();
        // The largest partitions come first, so that the small ones even out the load.
        List<Item> affected = layout.items().stream().filter(item -> goal.topics().test(item.topic.name()))
            .filter(item -> isAffected(item.partition.replicas()) || isAffected(item.replicas))
            .sorted(Comparator.<Item>comparingLong(item -> -item.size)
                .thenComparing(item -> !leaves(item.replicas.get(0))))
            .toList();
        for (Item item : affected) {
            if (item.partition.leader() < 0) {
                postponed.add(new Postponed(item.id, Delay.NO_LEADER));
            } else if (!item.isReassigning || isStranded(item)) {
                move(item).ifPresent(postponed::add);
            } else if (isAffected(item.replicas)) {
                postponed.add(new Postponed(item.id, Delay.REASSIGNING));
            } else {
                awaited.add(inventory.runningMove(item.id));
            }
        }
        return new Plan(layout.moves(), awaited, postponed, layout.directories(), List.of());
    }

    /**
     * True if a running reassignment names a broker that is down and has to be emptied, so that it may never end. It
     * gets another target, which keeps its other brokers. Below level 1 that could make it hang or end too early.
     */
    private boolean isStranded(Item item) {
        return view.level() > 0 && item.replicas.stream().anyMatch(each -> leaves(each) && !view.isAlive(each));
    }

    private boolean isAffected(List<Integer> replicas) {
        return !Collections.disjoint(goal.brokers(), replicas);
    }

    /** The controller accepts no target with an unregistered broker, so such a replica moves too. */
    private boolean leaves(int replica) {
        return goal.brokers().contains(replica) || layout.host(replica) == null;
    }

    /** Places a partition, or returns the reason why it stays. */
    private Optional<Postponed> move(Item item) {
        List<Integer> target = target(item, host -> host.takes(item));
        String objection = objection(item, target);
        if (objection == null) {
            int inSync = Math.min(view.span(item.partition.isr()), requiredSpan(item));
            if (item.moveTo(target).inSyncSpan(view, item.partition.isr()) < inSync) {
                return Optional.of(new Postponed(item.id, Delay.BROKERS_DOWN));
            }
            layout.place(item, target);
            return Optional.empty();
        }
        if (objection(item, target(item, host -> host.takes(item) || !inventory.responds(host.id))) == null) {
            return Optional.of(new Postponed(item.id, Delay.BROKERS_DOWN));
        }
        boolean lacksRoom = objection(item, target(item, host -> host.isOpen || host.isFull)) == null;
        return Optional.of(new Postponed(item.id.topic(), item.id.partition(), Delay.IMPOSSIBLE,
            lacksRoom ? "the brokers that could take its replicas have too little free space in any one log "
                + "directory" : objection));
    }

    private int requiredSpan(Item item) {
        int span = Math.max(view.span(item.replicas), view.span(item.moveTo(item.replicas).before()));
        return goal.mayWeaken() ? Math.min(span, view.declaredMinRacks(item.topic)) : span;
    }

    /** The reason why a target is not acceptable, or null if it is. */
    private String objection(Item item, List<Integer> target) {
        if (target == null) {
            return "too few running brokers" + (goal.rack() == null ? "" : " in " + Outage.racks(List.of(goal.rack())))
                + " can take its replicas";
        }
        int span = view.span(target);
        int declared = view.declaredMinRacks(item.topic);
        if (span < Math.min(declared, view.span(item.replicas)) || now.isRejected(item.topic, target)) {
            return "it would be in fewer than the " + declared + " racks that its topic requires";
        }
        if (span < requiredSpan(item)) {
            return "it would be in " + Report.count(span, "rack") + " instead of " + requiredSpan(item);
        }
        if (!goal.mayWeaken() && now.isBetter(item.topic, item.replicas, target)) {
            return "after the move, " + now.findings(item.topic, target).get(0).text();
        }
        return null;
    }

    /** The replicas after the move, or null if there are too few brokers. */
    private List<Integer> target(Item item, Predicate<Host> usable) {
        // A partition that is in the new rack already may need another one.
        boolean isConfined = goal.rack() != null
            && item.replicas.stream().noneMatch(each -> !leaves(each) && goal.rack().equals(view.rackOf(each)));
        Predicate<Host> allowed = usable.and(host -> !leaves(host.id))
            .and(host -> !isConfined || goal.rack().equals(view.rackOf(host.id)));
        List<Integer> near = replaced(item, allowed, true);
        if (near == null) {
            return null;
        }
        boolean isNarrower = view.span(near) < view.span(item.replicas);
        if (!isNarrower && !later.hasFindings(item.topic, near)) {
            return near;
        }
        List<Integer> even = replaced(item, allowed, false);
        return later.isBetter(item.topic, even, near) || isNarrower && view.span(even) > view.span(near) ? even : near;
    }

    /** @param staysNear true if the preferred rack counts more than an even spread */
    private List<Integer> replaced(Item item, Predicate<Host> allowed, boolean staysNear) {
        List<Integer> target = new ArrayList<>(item.replicas);
        List<Integer> placed = new ArrayList<>(item.replicas);
        placed.removeIf(this::leaves);
        for (int i = 0; i < target.size(); i++) {
            if (leaves(target.get(i))) {
                String rack = goal.rack() == null ? view.rackOf(target.get(i)) : goal.rack();
                Comparator<Host> near = Comparator.comparing(host -> !view.rackOf(host.id).equals(rack));
                Comparator<Host> even = layout.evenly(placed);
                Host chosen = layout.choose(item, i == 0, allowed.and(host -> !placed.contains(host.id)),
                    staysNear ? near.thenComparing(even) : even.thenComparing(near));
                if (chosen == null) {
                    return null;
                }
                target.set(i, chosen.id);
                placed.add(chosen.id);
            }
        }
        return target;
    }
}
