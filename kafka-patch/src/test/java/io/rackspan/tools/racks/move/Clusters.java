// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.move.Inventory.Storage;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.placement.ClusterDescriber;
import org.apache.kafka.metadata.placement.PlacementSpec;
import org.apache.kafka.metadata.placement.StripedReplicaPlacer;
import org.apache.kafka.metadata.placement.UsableBroker;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** Clusters with sizes for the tests of moves. Racks are written as in {@link Views}. */
final class Clusters {

    static final long SIZE = 1_000_000;
    static final Map<String, String> TWO_RACKS = Map.of(Views.MIN_RACKS, "2", Views.MIN_REPLICAS, "2");

    private Clusters() {
    }

    /** A topic that requires two racks, with these replicas in each of its partitions. */
    static Topic topic(String name, int partitions, Integer... replicas) {
        return topic(name, Collections.nCopies(partitions, List.of(replicas)));
    }

    static Topic topic(String name, List<List<Integer>> assignment) {
        return new Topic(name, TWO_RACKS, IntStream.range(0, assignment.size()).mapToObj(i ->
            new Partition(i, assignment.get(i).get(0), assignment.get(i), assignment.get(i), List.of(), List.of()))
            .toList());
    }

    /** The assignment that Kafka gives a new topic on these brokers. kafka-reassign-partitions.sh proposes it too. */
    static List<List<Integer>> placedByKafka(ClusterView view, Collection<Integer> brokers, int partitions,
                                             int replicationFactor, Random random) {
        ClusterDescriber cluster = new ClusterDescriber() {
            @Override
            public Iterator<UsableBroker> usableBrokers() {
                return brokers.stream().map(id -> new UsableBroker(id, Optional.of(view.rackOf(id)), false)).iterator();
            }

            @Override
            public Uuid defaultDir(int broker) {
                return DirectoryId.MIGRATING;
            }
        };
        return new StripedReplicaPlacer(random)
            .place(new PlacementSpec(0, partitions, (short) replicationFactor), cluster).assignments().stream()
            .map(each -> each.replicas()).toList();
    }

    /** Topics with three replicas on the first brokers. The others are new. */
    static ClusterView grown(String racks, int old, int topics, int partitions, Random random) {
        List<Integer> brokers = IntStream.rangeClosed(1, old).boxed().toList();
        ClusterView empty = Views.of(racks);
        return Views.of(racks, IntStream.range(0, topics)
            .mapToObj(i -> topic("t" + i, placedByKafka(empty, brokers, partitions, 3, random))).toArray(Topic[]::new));
    }

    static Inventory sized(ClusterView view) {
        return sized(view, id -> SIZE);
    }

    /** The maps of the result can be changed. */
    static Inventory sized(ClusterView view, ToLongFunction<TopicPartition> sizeOf) {
        Map<Integer, Storage> storage = new HashMap<>();
        view.brokers().keySet().stream().filter(view::isAlive)
            .forEach(id -> storage.put(id, new Storage(Inventory.State.OPEN, new HashMap<>(), Long.MAX_VALUE)));
        view.topics().values().forEach(topic -> topic.partitions().forEach(partition -> {
            TopicPartition id = new TopicPartition(topic.name(), partition.index());
            long size = sizeOf.applyAsLong(id);
            partition.isr().stream().filter(storage::containsKey).forEach(in -> storage.get(in).sizes().put(id, size));
        }));
        return new Inventory(view, new HashMap<>(), new HashSet<>(), storage);
    }

    static Inventory limit(Inventory inventory, int broker, Inventory.State state, long room) {
        inventory.storage().put(broker, new Storage(state, inventory.storageOf(broker).sizes(), room));
        return inventory;
    }

    static Inventory after(Inventory inventory, List<Move> moves) {
        return sized(PlannedMoves.apply(inventory.view(), moves),
            id -> inventory.size(id, inventory.partition(id).replicas()));
    }

    static Goal.Emptied emptied(Integer... brokers) {
        return new Goal.Emptied(topic -> true, new TreeSet<>(List.of(brokers)), null, false);
    }

    static Goal balanced(double tolerance) {
        return new Goal.Balanced(topic -> true, tolerance, false);
    }

    static long bytes(Inventory inventory, int broker) {
        return inventory.storageOf(broker).sizes().values().stream().mapToLong(Long::longValue).sum();
    }

    static long leaders(ClusterView view, int broker) {
        return view.topics().values().stream().flatMap(topic -> topic.partitions().stream())
            .filter(partition -> partition.replicas().get(0) == broker).count();
    }
}
