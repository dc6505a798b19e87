// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Outage;

import org.apache.kafka.common.TopicPartition;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Everything that a plan depends on.
 *
 * @param running the target of each running reassignment
 * @param drained the brokers that should lead nothing
 * @param storage the log directories of the running brokers
 * @param relays  decides which copies cross between racks
 */
public record Inventory(ClusterView view, Map<TopicPartition, List<Integer>> running, Set<Integer> drained,
                        Map<Integer, Storage> storage, Relays relays) {

    /** A cluster whose brokers have no relay. */
    public Inventory(ClusterView view, Map<TopicPartition, List<Integer>> running, Set<Integer> drained,
                     Map<Integer, Storage> storage) {
        this(view, running, drained, storage, Relays.NONE);
    }

    /** Whether a broker takes new replicas. */
    public enum State {
        OPEN("takes replicas"), CORDONED("is cordoned"), FULL("has no room"), SILENT("does not respond");

        private final String text;

        State(String text) {
            this.text = text;
        }
    }

    /**
     * The log directories of one broker.
     *
     * @param sizes the bytes of each replica
     */
    public record Storage(State state, Map<TopicPartition, Long> sizes, List<Volume> volumes,
                          boolean hasOfflineDirectory) {

        static final Storage UNLIMITED = new Storage(State.OPEN, Map.of(), Long.MAX_VALUE);
        static final Storage SILENT = new Storage(State.SILENT, Map.of(), 0);

        /** A broker with one directory, to which a plan may add this many bytes. */
        public Storage(State state, Map<TopicPartition, Long> sizes, long room) {
            this(state, sizes, List.of(Volume.of(sizes, room)), false);
        }

        /** The size of the largest replica that a plan may add. */
        public long room() {
            return volumes.stream().filter(volume -> !volume.isCordoned()).mapToLong(Volume::room).max().orElse(0);
        }

        /** Returns null if no online directory has this replica. */
        Volume volumeOf(TopicPartition id) {
            return volumes.stream().filter(volume -> volume.holds(id)).findFirst().orElse(null);
        }
    }

    /** A cluster with empty partitions, in which every running broker takes replicas. */
    public static Inventory of(ClusterView view) {
        return new Inventory(view, Map.of(), Set.of(), Map.of());
    }

    Storage storageOf(int broker) {
        return storage.getOrDefault(broker, Storage.UNLIMITED);
    }

    boolean responds(int broker) {
        return view.isAlive(broker) && storageOf(broker).state != State.SILENT;
    }

    boolean isOpen(int broker) {
        return view.isAlive(broker) && storageOf(broker).state == State.OPEN;
    }

    /** True if the broker stores this replica on a volume that is full or nearly full. */
    boolean isOnLowVolume(TopicPartition id, int broker) {
        for (Volume volume : storageOf(broker).volumes) {
            if (volume.isLow() && volume.holds(id)) {
                return true;
            }
        }
        return false;
    }

    long size(TopicPartition id, int broker) {
        return storageOf(broker).sizes.getOrDefault(id, 0L);
    }

    /** The size of a partition, which is that of the largest of these replicas. */
    long size(TopicPartition id, List<Integer> replicas) {
        long largest = 0;
        for (int replica : replicas) {
            largest = Math.max(largest, size(id, replica));
        }
        return largest;
    }

    /** The bytes that a broker still has to copy for a move. */
    long missing(Move move, int broker) {
        return Math.max(0, size(move.id(), move.before()) - size(move.id(), broker));
    }

    /** Returns null if the partition does not exist. */
    Partition partition(TopicPartition id) {
        Topic topic = view.topics().get(id.topic());
        if (topic == null) {
            return null;
        }
        List<Partition> all = topic.partitions();
        return id.partition() < all.size() && all.get(id.partition()).index() == id.partition()
            ? all.get(id.partition())
            : all.stream().filter(each -> each.index() == id.partition()).findFirst().orElse(null);
    }

    /** The replicas that a partition has when its reassignment ends, if it has one. */
    List<Integer> target(TopicPartition id) {
        return running.getOrDefault(id, partition(id).replicas());
    }

    /** The running reassignment of a partition that exists. */
    Move runningMove(TopicPartition id) {
        return Move.of(id, partition(id), running.get(id));
    }

    /** One sentence for each reason why running brokers get no replicas. */
    public List<String> closedBrokers() {
        Map<State, SortedSet<Integer>> closed = new EnumMap<>(State.class);
        storage.forEach((broker, own) -> closed.computeIfAbsent(own.state, __ -> new TreeSet<>()).add(broker));
        closed.remove(State.OPEN);
        return closed.entrySet().stream().map(each -> "No replica moves to a broker that " + each.getKey().text + ": "
            + Outage.nodes("broker", each.getValue()) + ".").toList();
    }
}
