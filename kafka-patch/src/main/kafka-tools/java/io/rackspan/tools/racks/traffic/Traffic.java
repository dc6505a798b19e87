// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.traffic;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.move.Relays;

import org.apache.kafka.common.TopicPartition;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The bytes that followers copy from leaders in other racks. */
final class Traffic {

    /** One direction between two racks. */
    record Link(String from, String to) { }

    /**
     * Bytes per second.
     *
     * @param withRelay with the relay on at every broker that has it
     * @param oneCopy   if each record entered each rack once, whatever prevents that now
     */
    record Rates(double now, double withoutRelay, double withRelay, double oneCopy) {

        static final Rates NONE = new Rates(0, 0, 0, 0);

        private Rates plus(Rates other) {
            return new Rates(now + other.now, withoutRelay + other.withoutRelay, withRelay + other.withRelay,
                oneCopy + other.oneCopy);
        }
    }

    final SortedMap<Link, Rates> links = new TreeMap<>(Comparator.comparing(Link::from).thenComparing(Link::to));
    final SortedMap<String, Rates> topics = new TreeMap<>();

    /** The brokers that run, but gave no rates. Their copies are missing from the sums. */
    final SortedSet<Integer> unmeasuredBrokers = new TreeSet<>();

    /** The partitions with a follower whose log shrank in every step. Its copy is missing from the sums. */
    final SortedSet<String> unmeasuredPartitions = new TreeSet<>();

    private final Inventory inventory;
    private final LogGrowth growth;
    private final Relays enabled;

    Traffic(Inventory inventory, Collection<Topic> selected, LogGrowth growth) {
        this.inventory = inventory;
        this.growth = growth;
        enabled = inventory.relays().enabled();
        selected.forEach(topic -> topic.partitions().forEach(partition -> add(topic, partition)));
    }

    private void add(Topic topic, Partition partition) {
        ClusterView view = inventory.view();
        if (!view.isAlive(partition.leader())) {
            return;
        }
        TopicPartition id = new TopicPartition(topic.name(), partition.index());
        String from = view.rackOf(partition.leader());
        partition.replicas().stream().filter(replica -> view.isAlive(replica) && !view.rackOf(replica).equals(from))
            .collect(Collectors.groupingBy(view::rackOf)).forEach((to, followers) -> {
                Rates rates = ofRack(id, partition, measured(id, followers));
                links.merge(new Link(from, to), rates, Rates::plus);
                topics.merge(topic.name(), rates, Rates::plus);
            });
    }

    private Map<Integer, Double> measured(TopicPartition id, List<Integer> followers) {
        Map<Integer, Double> rates = new HashMap<>();
        for (int follower : followers) {
            OptionalDouble rate = growth.bytesPerSecond(follower, id);
            if (rate.isPresent()) {
                rates.put(follower, rate.getAsDouble());
            } else if (!growth.covers(follower)) {
                unmeasuredBrokers.add(follower);
            } else {
                unmeasuredPartitions.add(id.toString());
            }
        }
        return rates;
    }

    /** @param followers the rate of each follower in one rack */
    private Rates ofRack(TopicPartition id, Partition partition, Map<Integer, Double> followers) {
        double withRelay = crossing(enabled, id, followers);
        double all = followers.values().stream().mapToDouble(Double::doubleValue).sum();
        // A follower that catches up is faster than the new records, but its rack already has what it copies.
        boolean hasMember = followers.keySet().stream().anyMatch(partition.isr()::contains);
        double once = followers.entrySet().stream()
            .filter(follower -> !hasMember || partition.isr().contains(follower.getKey()))
            .mapToDouble(Map.Entry::getValue).max().orElse(0);
        return new Rates(crossing(inventory.relays(), id, followers), all, withRelay, Math.min(once, withRelay));
    }

    private double crossing(Relays relays, TopicPartition id, Map<Integer, Double> followers) {
        return followers.entrySet().stream().filter(follower -> relays.crosses(inventory, id, follower.getKey()))
            .mapToDouble(Map.Entry::getValue).sum();
    }

    Rates total() {
        return links.values().stream().reduce(Rates.NONE, Rates::plus);
    }

    boolean isComplete() {
        return unmeasuredBrokers.isEmpty() && unmeasuredPartitions.isEmpty();
    }
}
