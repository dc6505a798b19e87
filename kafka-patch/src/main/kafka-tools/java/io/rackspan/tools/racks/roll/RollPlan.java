// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Loss;
import io.rackspan.protocol.Racks;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.inspect.OkToStopVerb;
import io.rackspan.tools.racks.inspect.StopCheck;
import io.rackspan.tools.racks.inspect.StopCheck.Obstacle;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Chooses the next nodes to restart from one reading of the cluster: the brokers rack by rack, then the dedicated
 * controllers one by one, and the active controller last. --controllers-first swaps the two groups.
 */
final class RollPlan {

    /** @param obstacles the reasons why the targets cannot be stopped now */
    record Step(List<Target> targets, List<Obstacle> obstacles) {

        @Override
        public String toString() {
            String nodes = targets.stream().map(Target::toString).collect(Collectors.joining(", "));
            return targets.size() == 1 ? nodes
                : "rack " + RackNames.list(List.of(targets.get(0).rack())) + " (" + nodes + ")";
        }
    }

    private final Observation now;
    private final ClusterView view;
    private final RollOptions options;

    RollPlan(Observation now, RollOptions options) {
        this.now = now;
        this.view = now.view();
        this.options = options;
    }

    /** The targets with a node that is neither done nor skipped, in the order of their restarts. */
    List<Target> pending(Set<Integer> done) {
        Map<Object, List<Member>> groups = new LinkedHashMap<>();
        now.members().values().stream().sorted(Comparator.comparing(member -> !member.isBroker())).forEach(member ->
            groups.computeIfAbsent(options.perHost() ? member.host().toLowerCase(Locale.ROOT) : member.id(),
                __ -> new ArrayList<>()).add(member));
        List<Target> targets = groups.values().stream().map(group -> new Target(
            group.stream().filter(each -> !done.contains(each.id()) && !options.skipped().contains(each.id())).toList(),
            group.stream().map(Member::id).toList())).filter(target -> !target.members().isEmpty()).toList();
        // A rack whose broker shares a target with the active controller is finished last, and so in one piece.
        Set<String> lastRack = targets.stream().filter(target -> isActive(target) && target.hasBroker())
            .map(Target::rack).collect(Collectors.toSet());
        return targets.stream().sorted(Comparator.comparing(this::isActive).thenComparing(target -> !target.hasBroker())
            .thenComparing(target -> lastRack.contains(target.rack())).thenComparing(Target::rack)).toList();
    }

    /**
     * The next step, which has obstacles only if every possible step has.
     *
     * @param pending     not empty
     * @param interrupted the nodes whose command has begun in an earlier run; they may be down, and so come first
     */
    Step next(List<Target> pending, Set<Integer> interrupted) {
        List<Target> controllers = pending.stream().filter(target -> !target.hasBroker()).toList();
        List<Target> due = options.controllersFirst() && !controllers.isEmpty() ? controllers : pending;
        List<Target> candidates = due.size() == 1 ? due : due.stream().filter(target -> !isActive(target)).toList();
        List<Target> again =
            candidates.stream().filter(each -> !Collections.disjoint(each.ids(), interrupted)).toList();
        candidates = again.isEmpty() ? candidates : again;
        Target first = candidates.get(0);
        List<Target> rack = candidates.stream()
            .filter(target -> target.hasBroker() == first.hasBroker() && target.rack().equals(first.rack())).toList();
        if (rack.size() > 1 && first.hasBroker() && mayRestartAtOnce(first.rack())) {
            return new Step(rack, List.of());
        }
        // A lagging broker may be the only one that can be stopped.
        for (Target target : candidates) {
            if (target.hasBroker() == first.hasBroker() && obstacles(target).isEmpty()) {
                return new Step(List.of(target), List.of());
            }
        }
        return new Step(List.of(first), obstacles(first));
    }

    /** All remaining steps, if the cluster stays as it is now. */
    List<Step> steps(Set<Integer> done, Set<Integer> interrupted) {
        List<Step> steps = new ArrayList<>();
        List<Target> pending = new ArrayList<>(pending(done));
        while (!pending.isEmpty()) {
            steps.add(next(pending, interrupted));
            pending.removeAll(steps.get(steps.size() - 1).targets());
        }
        return steps;
    }

    /** The obstacles of a target that waiting does not remove. A roll does not wait for a skipped node to start. */
    List<Obstacle> lastingObstacles(Target target) {
        return obstacles(target).stream().filter(obstacle -> !OkToStopVerb.isTemporary(obstacle)
            || !obstacle.waitFor().isEmpty() && obstacle.waitFor().stream()
                .allMatch(id -> options.skipped().contains(id) && now.trouble(id) != null
                    || !now.members().containsKey(id))).toList();
    }

    private boolean isActive(Target target) {
        return target.affected().contains(now.activeController());
    }

    /** True if the whole rack can be stopped, and an accepted topic suffers no more than from single restarts. */
    private boolean mayRestartAtOnce(String rack) {
        List<Target> targets = pending(Set.of()).stream()
            .filter(target -> target.hasBroker() && target.rack().equals(rack) && !isActive(target)).toList();
        List<Integer> ids = targets.stream().flatMap(target -> target.affected().stream()).toList();
        boolean othersRun = view.brokers().keySet().stream()
            .anyMatch(broker -> view.isAlive(broker) && !view.rackOf(broker).equals(rack));
        if (options.oneAtATime() || rack.equals(Racks.UNNAMED) || !othersRun || !obstacles(ids).isEmpty()) {
            return false;
        }
        Set<String> unavailable = partitions(ids);
        for (int i = 0; i < targets.size() && !unavailable.isEmpty(); i++) {
            unavailable.removeAll(partitions(targets.get(i).affected()));
        }
        return unavailable.isEmpty();
    }

    private Set<String> partitions(Collection<Integer> stopped) {
        return StopCheck.obstacles(view, Loss.ofBrokers(stopped)).stream()
            .map(obstacle -> obstacle.topic() + "-" + obstacle.partition())
            .collect(Collectors.toCollection(HashSet::new));
    }

    private List<Obstacle> obstacles(Target target) {
        return obstacles(target.affected());
    }

    /** An accepted topic may become unavailable, but may not lose records in an unclean election. */
    private List<Obstacle> obstacles(Collection<Integer> stopped) {
        Loss loss = Loss.ofBrokers(stopped);
        return StopCheck.obstacles(view, loss).stream().filter(obstacle -> obstacle.topic() == null
            || !options.acceptedTopics().contains(obstacle.topic())
            || OkToStopVerb.losesRecords(view, loss, obstacle)).toList();
    }
}
