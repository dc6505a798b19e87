// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.move.Layout.Host;
import io.rackspan.tools.racks.move.Layout.Item;
import io.rackspan.tools.racks.move.Plan.Shortage;
import io.rackspan.tools.racks.move.Space.Disk;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The stage of the {@link Planner} that moves replicas off full and nearly full volumes.
 *
 * <p>A follower on a full volume leaves the ISR, and a reassignment ends only when enough racks are in sync. So a move
 * counts on such a follower only if earlier moves relieve its volume, and otherwise replaces it too.
 */
final class Relief {

    /** Why a replica stays. */
    private enum Obstacle {
        NO_ROOM("no other broker has room for its replicas in a rack that keeps them as well spread"),
        UNHEALTHY("its partitions lack a leader, are being reassigned, or need a replica that is out of sync"),
        NOT_SELECTED("--topic excludes some of its replicas"),
        NOT_VISIBLE("it holds replicas of topics that the user may not read or that are being deleted");

        private final String text;

        Obstacle(String text) {
            this.text = text;
        }
    }

    private final Inventory inventory;
    private final ClusterView view;
    private final Layout layout;
    private final Predicate<String> topics;
    private final PlacementScore score;

    /** The partitions on each volume that is low, the full ones first. */
    private final Map<Disk, List<Item>> stored = new LinkedHashMap<>();

    Relief(Inventory inventory, Layout layout, Predicate<String> topics) {
        this.inventory = inventory;
        this.view = inventory.view();
        this.layout = layout;
        this.topics = topics;
        score = new PlacementScore(view, Goal.MIN_RACKS);
        layout.hosts().stream().flatMap(host -> layout.space().disks(host.id).stream())
            .filter(disk -> disk.volume.isLow()).sorted(Comparator.comparing(disk -> !disk.volume.isFull()))
            .forEach(disk -> stored.put(disk,
                layout.items().stream().filter(item -> disk.volume.holds(item.id)).toList()));
        // A follower that is behind uses up freed space when it catches up.
        stored.forEach((disk, items) -> items.forEach(
            item -> disk.freed -= layout.bytesOn(item, disk.broker) - inventory.size(item.id, disk.broker)));
    }

    /** Ends the warnings of all volumes before it gives any a margin, because the room may not suffice for both. */
    void run() {
        relieveAll(Volume::shortage);
        relieveAll(volume -> -volume.slack());
    }

    /** The running reassignments that the relief counts on. */
    List<Move> awaited() {
        return stored.entrySet().stream().flatMap(each -> each.getValue().stream()
                .filter(item -> item.isReassigning && !item.replicas.contains(each.getKey().broker)))
            .distinct().map(item -> inventory.runningMove(item.id)).toList();
    }

    /** The volumes that stay low and keep replicas. Call it after the last stage. */
    List<Shortage> shortages() {
        return stored.keySet().stream().filter(disk -> !disk.isRelieved() && disk.replicas > 0)
            .map(disk -> new Shortage(disk.broker, disk.volume.paths(), disk.volume.shortage() - disk.freed,
                obstacles(disk).stream().map(each -> each.text).collect(Collectors.joining(", and ")))).toList();
    }

    private Set<Obstacle> obstacles(Disk disk) {
        Set<Obstacle> found = EnumSet.noneOf(Obstacle.class);
        stored.get(disk).stream().filter(item -> item.replicas.contains(disk.broker))
            .map(item -> obstacle(item, disk.broker, new ArrayList<>(item.replicas)))
            .forEach(obstacle -> found.add(obstacle == null ? Obstacle.UNHEALTHY : obstacle));
        return found.isEmpty() ? Set.of(Obstacle.NOT_VISIBLE) : found;
    }

    private void relieveAll(ToLongFunction<Volume> wanted) {
        boolean hasMoved = true;
        while (hasMoved) { // A volume that is relieved lets the partitions of others move.
            hasMoved = false;
            for (Disk disk : stored.keySet()) {
                hasMoved |= relieve(disk, wanted.applyAsLong(disk.volume));
            }
        }
    }

    private boolean relieve(Disk disk, long wanted) {
        boolean hasMoved = false;
        for (Item item : quickestFirst(disk, wanted - disk.freed)) {
            // An empty partition frees nothing, but takes writes again elsewhere.
            boolean helps = layout.bytesOn(item, disk.broker) > 0 || !disk.isRelieved();
            List<Integer> target = new ArrayList<>(item.replicas);
            if (disk.freed < wanted && helps && obstacle(item, disk.broker, target) == null) {
                layout.place(item, target);
                hasMoved = true;
            }
        }
        return hasMoved;
    }

    /** Replicas that free the bytes together come before a larger one, which would take longer to copy. */
    private List<Item> quickestFirst(Disk disk, long missing) {
        ToLongFunction<Item> bytes = item -> layout.bytesOn(item, disk.broker);
        List<Item> items = stored.get(disk).stream().filter(item -> item.replicas.contains(disk.broker)).toList();
        boolean smallSuffice = items.stream().mapToLong(bytes).filter(size -> size <= missing).sum() >= missing;
        return items.stream().sorted(Comparator
            .<Item, Boolean>comparing(item -> bytes.applyAsLong(item) == 0)
            .thenComparing(item -> bytes.applyAsLong(item) <= missing != smallSuffice)
            .thenComparingLong(item -> Math.abs(bytes.applyAsLong(item) - missing))
            .thenComparing(item -> item.partition.isr().contains(disk.broker))).toList();
    }

    /** Changes the target so that it lacks the source. Returns the obstacle if that is no move that can end. */
    private Obstacle obstacle(Item item, int source, List<Integer> target) {
        if (!topics.test(item.topic.name())) {
            return Obstacle.NOT_SELECTED;
        }
        if (item.isReassigning || item.partition.leader() < 0 || !view.brokers().keySet().containsAll(target)) {
            return Obstacle.UNHEALTHY;
        }
        if (!replace(item, target, source)) {
            return Obstacle.NO_ROOM;
        }
        for (int other : item.replicas) {
            if (other != source && !layout.willBeInSync(item, other) && layout.isOnLowVolume(item, other)
                    && !canEnd(item, target)) {
                replace(item, target, other);
            }
        }
        return canEnd(item, target) ? null : Obstacle.UNHEALTHY;
    }

    private boolean canEnd(Item item, List<Integer> target) {
        int inSync = view.span(target.stream().filter(replica -> layout.willBeInSync(item, replica)).toList());
        return inSync >= view.span(item.partition.isr())
            && inSync >= Math.min(view.settings(item.topic).minRacks(), view.span(target));
    }

    /** Prefers the rack and then the site of the source. Returns false if no broker suits. */
    private boolean replace(Item item, List<Integer> target, int broker) {
        Host source = layout.host(broker);
        Host chosen = layout.choose(item, target.get(0) == broker,
            host -> !target.contains(host.id) && host.takes(item)
                && layout.staysSpread(score, item.topic, target, source, host)
                && !score.isRejected(item.topic, Layout.replaced(target, source, host)),
            Comparator.<Host, Boolean>comparing(host -> host.rack != source.rack)
                .thenComparing(host -> host.site != source.site).thenComparing(host -> !host.takesWithMargin(item)));
        if (chosen != null) {
            target.set(target.indexOf(broker), chosen.id);
        }
        return chosen != null;
    }
}
