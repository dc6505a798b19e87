// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.move.Layout.Host;
import io.rackspan.tools.racks.move.Layout.Item;
import io.rackspan.tools.racks.move.Plan.Postponed;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/**
 * Plans the moves of rebalance, replace-rack and audit --repair. The same cluster always gives the same plan.
 *
 * <p>The stages run in the order of their importance, and none undoes the work of an earlier one: full volumes have
 * room, the minimums can be met and survive the loss of a rack, the named brokers are empty, and bytes and leaders are
 * balanced.
 */
public final class Planner {

    private Planner() {
    }

    public static Plan plan(Inventory inventory, Goal goal) {
        // A repair is reviewed and then written again, so its brokers must not change with every new record.
        Layout layout = new Layout(inventory, !(goal instanceof Goal.Repaired));
        if (goal instanceof Goal.Emptied emptied) {
            return new Evacuation(inventory, layout, emptied).run();
        }
        ClusterView view = inventory.view();
        if (goal instanceof Goal.Repaired repaired) {
            List<Postponed> postponed = new Repair(view, layout, repaired).run();
            return new Plan(layout.moves(), List.of(), postponed, layout.directories(), List.of());
        }
        Relief relief = new Relief(inventory, layout, goal.topics());
        relief.run();
        List<Postponed> postponed =
            new Repair(view, layout, new Goal.Repaired(goal.topics(), Goal.MIN_RACKS, 1, Integer.MAX_VALUE)).run();
        balance(view, layout, (Goal.Balanced) goal);
        return new Plan(layout.moves(), relief.awaited(), postponed, layout.directories(), relief.shortages());
    }

    private static void balance(ClusterView view, Layout layout, Goal.Balanced goal) {
        PlacementScore score = new PlacementScore(view, Goal.MIN_RACKS);
        List<Item> items = new ArrayList<>(layout.items());
        items.removeIf(item -> !goal.topics().test(item.topic.name()) || item.isReassigning
            || !willBeInSync(view, layout, item) || score.isRejected(item.topic, item.replicas));
        Collections.shuffle(items, new Random(0));
        List<Host> hosts = layout.hosts().stream().filter(Host::isBalanced).toList();
        List<List<Host>> groups = new ArrayList<>(goal.acrossRacks() ? List.of(hosts) : List.of());
        groups.addAll(hosts.stream().collect(Collectors.groupingBy(host -> host.rack)).values());
        groups.removeIf(group -> group.size() < 2);
        for (List<Host> group : groups) {
            for (int kind : List.of(Layout.LARGE, Layout.SMALL)) {
                new LoadBalance(layout, score, group, items, kind).run(goal.tolerance());
            }
        }
        new LeaderBalance(layout).run(items);
    }

    /** Only such partitions move for the sake of balance, because the others have more urgent copying to do. */
    private static boolean willBeInSync(ClusterView view, Layout layout, Item item) {
        return item.partition.leader() >= 0 && item.partition.replicas().stream().allMatch(replica ->
            view.isAlive(replica) && (item.partition.isr().contains(replica) || layout.isOnLowVolume(item, replica)))
            && item.replicas.stream().allMatch(replica -> layout.willBeInSync(item, replica));
    }

    static boolean isInSync(ClusterView view, Partition partition) {
        return partition.leader() >= 0 && partition.isr().containsAll(partition.replicas())
            && partition.replicas().stream().allMatch(view::isAlive);
    }
}
