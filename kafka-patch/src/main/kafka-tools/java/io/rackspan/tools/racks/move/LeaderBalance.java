// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.move.Layout.Host;
import io.rackspan.tools.racks.move.Layout.Item;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The stage of the {@link Planner} that evens out the preferred leaders within each rack, by reordering replicas. Each
 * rack keeps its number of leaders. A topic gets none in a further rack, because an operator or an autopilot may have
 * chosen its racks, so only topics that are led from the same racks exchange leaders.
 */
final class LeaderBalance {

    /** The partitions that one broker leads and another one follows. */
    private record Pair(int leader, int follower) { }

    private final Layout layout;
    private final Map<Integer, List<Host>> racks;

    LeaderBalance(Layout layout) {
        this.layout = layout;
        racks = layout.hosts().stream().filter(Host::sharesLeaders)
            .collect(Collectors.groupingBy(host -> host.rack));
    }

    /** @param items the partitions that may be reordered */
    void run(List<Item> items) {
        Map<String, Set<Integer>> ledFrom = items.stream().collect(Collectors.groupingBy(item -> item.topic.name(),
            Collectors.mapping(item -> layout.host(item.replicas.get(0)).rack, Collectors.toSet())));
        Collection<List<Item>> groups = items.stream()
            .collect(Collectors.groupingBy(item -> ledFrom.get(item.topic.name()))).values();
        boolean hasChanged = true;
        while (hasChanged) {
            hasChanged = false;
            for (List<Item> group : groups) {
                hasChanged |= balance(group);
            }
        }
    }

    private boolean balance(List<Item> group) {
        Map<Pair, Deque<Item>> pairs = new HashMap<>();
        group.forEach(item -> item.replicas.stream().skip(1).forEach(follower ->
            pairs.computeIfAbsent(new Pair(item.replicas.get(0), follower), __ -> new ArrayDeque<>()).add(item)));
        boolean hasChanged = false;
        for (Item item : group) {
            Host leader = layout.host(item.replicas.get(0));
            if (leader.sharesLeaders()) {
                hasChanged |= racks.get(leader.rack).stream()
                    .filter(host -> host.allLeaders() < leader.allLeaders() - 1)
                    .sorted(Comparator.comparingInt(Host::allLeaders)).anyMatch(host -> handOver(item, host, pairs));
            }
        }
        return hasChanged;
    }

    /**
     * Takes a partition from its leader, and gives the target one. If the target has no replica of it, a follower leads
     * it instead, and hands another partition to the target.
     */
    private boolean handOver(Item item, Host target, Map<Pair, Deque<Item>> pairs) {
        if (item.replicas.contains(target.id)) {
            lead(item, target.id);
            return true;
        }
        for (int follower : item.replicas.subList(1, item.replicas.size())) {
            Deque<Item> others = pairs.get(new Pair(follower, target.id));
            while (layout.host(follower).sharesLeaders() && others != null && !others.isEmpty()) {
                Item other = others.remove();
                if (other.replicas.get(0) == follower) {
                    lead(item, follower);
                    lead(other, target.id);
                    return true;
                }
            }
        }
        return false;
    }

    private void lead(Item item, int leader) {
        List<Integer> replicas = new ArrayList<>(item.replicas);
        Collections.swap(replicas, 0, replicas.indexOf(leader));
        layout.place(item, replicas);
    }
}
