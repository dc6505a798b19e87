// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.move.Layout.Host;
import io.rackspan.tools.racks.move.Layout.Item;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The stage of the {@link Planner} that evens out the load of a group of brokers, for large or for small partitions.
 *
 * <p>Replicas go from the fullest broker to the emptiest until either reaches the mean, so no broker both gives and
 * takes, and the fewest bytes move. They are drawn in a fixed random order. A new broker therefore gets a share of
 * every topic, and not the whole of the largest one.
 */
final class LoadBalance {

    /** Once replicas move, they get this much closer than the tolerance, so that a second run finds nothing to do. */
    private static final int PRECISION = 5;

    /** A replica that is larger than this share of a difference would mostly reverse it. */
    private static final double USEFUL_SHARE = 2.0 / 3;

    /** The replicas of a broker that may move. */
    private record Movable(Deque<Item> led, Deque<Item> followed) {

        Deque<Item> of(boolean leads) {
            return leads ? led : followed;
        }
    }

    private final Layout layout;
    private final PlacementScore score;
    private final List<Host> hosts;
    private final int kind;
    private final Map<Integer, Movable> movable = new HashMap<>();
    private final double mean;
    private final double meanLeaders;

    /** @param items the partitions that may move, in random order */
    LoadBalance(Layout layout, PlacementScore score, List<Host> hosts, List<Item> items, int kind) {
        this.layout = layout;
        this.score = score;
        this.hosts = new ArrayList<>(hosts);
        this.kind = kind;
        mean = hosts.stream().mapToLong(host -> host.load[kind]).average().orElse(0);
        meanLeaders = hosts.stream().mapToInt(host -> host.leaders[kind]).average().orElse(0);
        hosts.forEach(host -> movable.put(host.id, new Movable(new ArrayDeque<>(), new ArrayDeque<>())));
        for (Item item : items) {
            for (int replica : item.replicas) {
                if (item.kind == kind && movable.containsKey(replica)) {
                    movable.get(replica).of(replica == item.replicas.get(0)).add(item);
                }
            }
        }
    }

    /** @param tolerance the difference between two brokers that needs no move, as a share of the mean */
    void run(double tolerance) {
        double ignored = tolerance * mean;
        boolean hasMoved = step(ignored, new HashSet<>());
        while (hasMoved) { // A move can give a pair of brokers that was exhausted a new chance.
            hasMoved = false;
            Set<List<Host>> exhausted = new HashSet<>();
            while (step(ignored / PRECISION, exhausted)) {
                hasMoved = true;
            }
        }
    }

    /** Moves replicas from the fullest broker that can give some. Returns false if none can. */
    private boolean step(double ignored, Set<List<Host>> exhausted) {
        hosts.sort(Comparator.comparingLong(host -> host.load[kind]));
        for (int from = hosts.size() - 1; from > 0; from--) {
            Host source = hosts.get(from);
            for (Host target : hosts) {
                if (source.load[kind] - target.load[kind] <= ignored) {
                    break;
                }
                List<Host> pair = List.of(source, target);
                if (!exhausted.contains(pair) && (transfer(source, target) || moveSmallest(source, target))) {
                    return true;
                }
                exhausted.add(pair);
            }
        }
        return false;
    }

    /** Moves the replicas that fit between two brokers and the mean. Returns false if there are none. */
    private boolean transfer(Host source, Host target) {
        double left = Math.min(source.load[kind] - mean, mean - target.load[kind]);
        if (left <= 0) { // Some brokers cannot reach the mean, so the level of the others is found in small steps.
            left = (double) (source.load[kind] - target.load[kind]) / hosts.size();
        }
        boolean hasMoved = false;
        Set<Boolean> roles = new HashSet<>(Set.of(true, false));
        while (!roles.isEmpty()) {
            boolean leads = roles.size() == 1 ? roles.contains(true) : needsLeader(source, target);
            Item item = draw(movable.get(source.id).of(leads), source, target, left);
            if (item == null) {
                roles.remove(leads);
            } else {
                move(item, source, target);
                left -= item.weight();
                hasMoved = true;
            }
        }
        return hasMoved;
    }

    private boolean needsLeader(Host source, Host target) {
        return source.leaders[kind] > meanLeaders && target.leaders[kind] < meanLeaders
            && source.leaders[kind] - target.leaders[kind] > 1;
    }

    /** Removes and returns the next replica that fits, or returns null. */
    private Item draw(Deque<Item> replicas, Host source, Host target, double limit) {
        for (int untried = replicas.size(); untried > 0; untried--) {
            Item item = replicas.remove();
            if (item.weight() <= limit && mayMove(item, source, target)) {
                return item;
            }
            replicas.add(item);
        }
        return null;
    }

    /** Moves one replica that takes a broker past the mean, but brings the two closer. */
    private boolean moveSmallest(Host source, Host target) {
        double limit = USEFUL_SHARE * (source.load[kind] - target.load[kind]);
        Movable replicas = movable.get(source.id);
        boolean leads = needsLeader(source, target);
        Optional<Item> smallest = Stream.concat(replicas.of(leads).stream(), replicas.of(!leads).stream())
            .filter(item -> item.weight() <= limit && mayMove(item, source, target))
            .min(Comparator.comparingLong(Item::weight));
        smallest.ifPresent(item -> {
            replicas.of(item.replicas.get(0) == source.id).remove(item);
            move(item, source, target);
        });
        return smallest.isPresent();
    }

    private boolean mayMove(Item item, Host source, Host target) {
        return !item.replicas.contains(target.id) && target.takesWithMargin(item)
            && layout.staysSpread(score, item.topic, item.replicas, source, target);
    }

    private void move(Item item, Host source, Host target) {
        layout.place(item, Layout.replaced(item.replicas, source, target));
        movable.get(target.id).of(item.replicas.get(0) == target.id).add(item);
    }
}
