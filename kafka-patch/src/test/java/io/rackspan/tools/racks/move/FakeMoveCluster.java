// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.errors.TimeoutException;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** A cluster whose reassignments end at the next pause, if their new brokers are running and nothing holds them. */
final class FakeMoveCluster implements Mover.Cluster {

    final Map<TopicPartition, Move> running = new LinkedHashMap<>();
    final Set<TopicPartition> throttled = new HashSet<>();
    final Set<TopicPartition> elected = new HashSet<>();
    final Set<String> rejecting = new HashSet<>();
    final Set<String> held = new HashSet<>();
    final Set<Integer> cordoned = new HashSet<>();
    final Map<TopicPartitionReplica, String> directories = new HashMap<>();

    /** Sets the log directories in each reading. */
    Consumer<Inventory> disks = inventory -> { };

    /** Runs before the reading with that number. */
    final Map<Integer, Runnable> events = new HashMap<>();
    ClusterView view;
    int starts;
    int mostAtOnce;
    int lostResponses;
    private int readings;
    private long nowMs;

    FakeMoveCluster(ClusterView view) {
        this.view = view;
    }

    void setFenced(int broker, boolean isFenced) {
        SortedMap<Integer, Broker> brokers = new TreeMap<>(view.brokers());
        brokers.put(broker, new Broker(broker, view.rackOf(broker), isFenced));
        view = new ClusterView(view.level(), view.elr(), brokers, view.defaults(), view.topics(), view.voters());
    }

    @Override
    public Inventory read() {
        events.getOrDefault(readings++, () -> { }).run();
        SortedMap<String, Topic> topics = new TreeMap<>();
        view.topics().forEach((name, topic) -> topics.put(name, new Topic(name, topic.own(), topic.partitions().stream()
            .map(each -> described(each, running.get(new TopicPartition(name, each.index())))).toList())));
        Inventory inventory = Clusters.sized(view.withTopics(topics));
        running.forEach((id, move) -> inventory.running().put(id, move.after()));
        cordoned.forEach(broker -> Clusters.limit(inventory, broker, Inventory.State.CORDONED, 0));
        disks.accept(inventory);
        return inventory;
    }

    private static Partition described(Partition partition, Move move) {
        return move == null ? partition : new Partition(partition.index(), partition.leader(),
            Stream.concat(move.after().stream(), move.before().stream()).distinct().toList(), partition.isr(),
            List.of(), move.added());
    }

    @Override
    public Set<TopicPartition> resume(Inventory inventory) {
        return throttled.stream().filter(running::containsKey).collect(Collectors.toSet());
    }

    @Override
    public Map<TopicPartition, String> start(Inventory inventory, List<Move> moves,
                                             Map<TopicPartitionReplica, String> chosen) throws ExecutionException {
        directories.putAll(chosen);
        Map<TopicPartition, String> rejected = new HashMap<>();
        for (Move move : moves) {
            throttled.add(move.id());
            if (rejecting.contains(move.topic())) {
                rejected.put(move.id(), "rejected");
            } else {
                running.put(move.id(), move);
                starts++;
            }
        }
        mostAtOnce = Math.max(mostAtOnce, running.size());
        if (lostResponses-- > 0) {
            throw new ExecutionException(new TimeoutException("no response"));
        }
        return rejected;
    }

    @Override
    public void release(Set<TopicPartition> ended) {
        throttled.removeAll(ended);
    }

    @Override
    public void elect(Set<TopicPartition> partitions) {
        elected.addAll(partitions);
    }

    @Override
    public void end(Inventory inventory) {
        throttled.retainAll(running.keySet());
    }

    @Override
    public void pause() {
        nowMs += 1_000;
        assertTrue(nowMs < 10 * Mover.PATIENCE_MS, "The run does not end");
        List<Move> ended = running.values().stream()
            .filter(move -> !held.contains(move.topic()) && move.added().stream().allMatch(view::isAlive)).toList();
        view = PlannedMoves.apply(view, ended);
        running.values().removeAll(ended);
    }

    @Override
    public long nowMs() {
        return nowMs;
    }
}
