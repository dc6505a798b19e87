// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.move.Space.Disk;
import io.rackspan.tools.racks.move.Space.Slot;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The placement that the stages of the {@link Planner} change, with the load of each broker.
 *
 * <p>Large partitions are balanced by their bytes. Small ones would not count that way, although each costs memory
 * and may grow, so they are balanced separately by their number.
 */
final class Layout {

    static final int LARGE = 0;
    static final int SMALL = 1;

    /** A partition is small up to this share of the mean size. */
    private static final double SMALL_SHARE = 0.01;

    /** A registered broker. Racks and sites are numbered. The arrays are indexed by LARGE and SMALL. */
    static final class Host {
        final int id;
        final int rack;
        final int site;
        final boolean isOpen;
        final boolean isFull;
        final boolean isDrained;
        final long[] load = new long[2];
        final int[] leaders = new int[2];
        private final boolean isLow;
        private final Inventory inventory;
        private final List<Slot> slots;

        private Host(Inventory inventory, Space space, int id, int rack, int site) {
            this.inventory = inventory;
            this.id = id;
            this.rack = rack;
            this.site = site;
            isOpen = inventory.isOpen(id);
            isFull = inventory.storageOf(id).state() == Inventory.State.FULL;
            isDrained = inventory.drained().contains(id);
            isLow = inventory.storageOf(id).volumes().stream().anyMatch(Volume::isLow);
            slots = space.slots(id);
        }

        boolean takes(Item item) {
            return takes(item, false);
        }

        /** For a move that is not needed, and must not bring the next relief closer. */
        boolean takesWithMargin(Item item) {
            return takes(item, true);
        }

        private boolean takes(Item item, boolean keepsMargin) {
            if (!isOpen || item.partition.replicas().contains(id)) {
                return isOpen && !inventory.isOnLowVolume(item.id, id);
            }
            for (Slot slot : slots) {
                if (keepsMargin ? slot.fitsWithMargin(item.size) : slot.fits(item.size)) {
                    return true;
                }
            }
            return false;
        }

        /** False for a broker whose load somebody else has decided on. A full broker only gives replicas. */
        boolean isBalanced() {
            return (isOpen || isFull) && !isDrained;
        }

        /** False also for a broker that is short of space, because the controller would move its leaders away. */
        boolean sharesLeaders() {
            return isOpen && !isDrained && !isLow;
        }

        int allLeaders() {
            return leaders[LARGE] + leaders[SMALL];
        }
    }

    /** A partition with its planned replicas. A running reassignment counts with its target. */
    static final class Item {
        final TopicPartition id;
        final Topic topic;
        final Partition partition;
        final long size;
        final boolean isReassigning;
        int kind;
        List<Integer> replicas;

        private Item(Inventory inventory, Topic topic, Partition partition) {
            this.topic = topic;
            this.partition = partition;
            id = new TopicPartition(topic.name(), partition.index());
            size = inventory.size(id, partition.replicas());
            isReassigning = inventory.running().containsKey(id) || !partition.adding().isEmpty();
            replicas = inventory.running().getOrDefault(id, partition.replicas());
        }

        long weight() {
            return kind == LARGE ? size : 1;
        }

        Move moveTo(List<Integer> target) {
            return Move.of(id, partition, target);
        }
    }

    private final Map<Integer, Host> hosts = new LinkedHashMap<>();
    private final List<Item> items = new ArrayList<>();
    private final Set<Item> changed = new LinkedHashSet<>();
    private final int racks;
    private final Inventory inventory;
    private final Space space;

    /** The directories of the new replicas of each changed partition, by broker. */
    private final Map<Item, Map<Integer, Slot>> slots = new HashMap<>();

    /** @param weighsBytes false to count all partitions as small */
    Layout(Inventory inventory, boolean weighsBytes) {
        this.inventory = inventory;
        space = new Space(inventory);
        ClusterView view = inventory.view();
        List<String> names = List.copyOf(view.racks());
        racks = names.size();
        Map<String, String> siteOf = SimilarRacks.sites(names);
        List<String> sites = names.stream().map(siteOf::get).toList();
        view.brokers().forEach((id, broker) -> hosts.put(id,
            new Host(inventory, space, id, names.indexOf(broker.rack()), sites.indexOf(siteOf.get(broker.rack())))));
        view.topics().values().forEach(topic -> topic.partitions().forEach(
            partition -> items.add(new Item(inventory, topic, partition))));
        double small = SMALL_SHARE * items.stream().mapToLong(item -> item.size).average().orElse(0);
        for (Item item : items) {
            item.kind = weighsBytes && item.size > small ? LARGE : SMALL;
            count(item, 1);
        }
    }

    /** Returns null for a broker that is not registered. */
    Host host(int id) {
        return hosts.get(id);
    }

    Collection<Host> hosts() {
        return hosts.values();
    }

    List<Item> items() {
        return items;
    }

    Space space() {
        return space;
    }

    /** Each new broker must take the partition. */
    void place(Item item, List<Integer> replicas) {
        count(item, -1);
        item.replicas = List.copyOf(replicas);
        Map<Integer, Slot> own = slots.computeIfAbsent(item, __ -> new HashMap<>());
        own.keySet().retainAll(replicas);
        replicas.stream().filter(replica -> !item.partition.replicas().contains(replica))
            .forEach(replica -> own.computeIfAbsent(replica, __ -> space.choose(replica, item.size)));
        count(item, 1);
        changed.add(item);
    }

    private void count(Item item, int sign) {
        for (int i = 0; i < item.replicas.size(); i++) {
            Host host = host(item.replicas.get(i));
            if (host != null) {
                host.load[item.kind] += sign * item.weight();
                host.leaders[item.kind] += i == 0 ? sign : 0;
            }
        }
        slots.getOrDefault(item, Map.of()).values().forEach(slot -> slot.count(item.size, sign));
        for (int replica : item.partition.replicas()) {
            Disk disk = item.replicas.contains(replica) ? null : space.diskOf(item.id, replica);
            if (disk != null) {
                disk.freed += sign * bytesOn(item, replica);
                disk.replicas -= sign;
            }
        }
    }

    /** The size of an existing replica once it has caught up. */
    long bytesOn(Item item, int broker) {
        return item.partition.isr().contains(broker) ? inventory.size(item.id, broker) : item.size;
    }

    boolean isOnLowVolume(Item item, int broker) {
        return inventory.isOnLowVolume(item.id, broker);
    }

    /** True for a replica that is in sync or new, or whose volume the moves so far relieve. */
    boolean willBeInSync(Item item, int broker) {
        return item.partition.isr().contains(broker) || !item.partition.replicas().contains(broker)
            || isOnLowVolume(item, broker) && space.diskOf(item.id, broker).isRelieved();
    }

    /** The log directory of each new replica whose broker has several. */
    Map<TopicPartitionReplica, String> directories() {
        Map<TopicPartitionReplica, String> found = new HashMap<>();
        slots.forEach((item, own) -> own.values().stream().filter(space::isChoice).forEach(slot -> found.put(
            new TopicPartitionReplica(item.id.topic(), item.id.partition(), slot.disk.broker), slot.path)));
        return found;
    }

    /** The changes in the order in which they were made. A drained broker does not become the preferred leader. */
    List<Move> moves() {
        List<Move> moves = new ArrayList<>();
        for (Item item : changed) {
            List<Integer> target = new ArrayList<>(item.replicas);
            if (!target.get(0).equals(item.partition.replicas().get(0))) {
                target.sort(Comparator.comparing(replica -> host(replica).isDrained));
            }
            if (!target.equals(item.partition.replicas())) {
                moves.add(item.moveTo(List.copyOf(target)));
            }
        }
        return moves;
    }

    /** The number of these replicas in the rack of a broker. */
    int inRack(List<Integer> replicas, Host broker) {
        int found = 0;
        for (int replica : replicas) {
            found += host(replica).rack == broker.rack ? 1 : 0;
        }
        return found;
    }

    /** True if a replica can move between these brokers, and leaves them as evenly spread over racks and sites. */
    boolean staysSpread(PlacementScore score, Topic topic, List<Integer> replicas, Host source, Host target) {
        if (source.rack == target.rack) {
            return true;
        }
        int inRacks = 0;
        int inSites = 0;
        for (int replica : replicas) {
            Host host = host(replica);
            inRacks += (host.rack == source.rack ? 1 : 0) - (host.rack == target.rack ? 1 : 0);
            inSites += (host.site == source.site ? 1 : 0) - (host.site == target.site ? 1 : 0);
        }
        return inRacks > 0 && (inSites > 0 || source.site == target.site)
            && !score.isBetter(topic, replicas, replaced(replicas, source, target));
    }

    static List<Integer> replaced(List<Integer> replicas, Host source, Host target) {
        List<Integer> result = new ArrayList<>(replicas);
        result.set(result.indexOf(source.id), target.id);
        return result;
    }

    /** Orders brokers by the number of these replicas in their rack, and then in their site. */
    Comparator<Host> evenly(List<Integer> replicas) {
        int[] inRack = new int[racks];
        int[] inSite = new int[racks];
        for (int replica : replicas) {
            inRack[host(replica).rack]++;
            inSite[host(replica).site]++;
        }
        return Comparator.<Host>comparingInt(host -> inRack[host.rack]).thenComparingInt(host -> inSite[host.site]);
    }

    /**
     * The broker for one more replica, or null if there is none. The load decides between brokers that are equal in
     * the given order.
     *
     * @param leads true if the replica will be the preferred leader
     */
    Host choose(Item item, boolean leads, Predicate<Host> usable, Comparator<Host> order) {
        Comparator<Host> complete = order.thenComparingInt(host -> !host.isOpen ? 2 : host.isDrained ? 1 : 0)
            .thenComparingLong(host -> host.load[item.kind] / item.weight())
            .thenComparingInt(host -> leads ? host.leaders[item.kind] : 0)
            .thenComparingLong(host -> host.load[item.kind]);
        Host best = null;
        for (Host host : hosts.values()) {
            if (usable.test(host) && (best == null || complete.compare(host, best) < 0)) {
                best = host;
            }
        }
        return best;
    }
}
