// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.LeaderRule;
import io.rackspan.protocol.Electable;
import io.rackspan.tools.racks.common.ReassignmentFile;
import io.rackspan.tools.racks.common.UsageException;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** A cluster as it would be once replicas have been moved. */
public final class PlannedMoves {

    private PlannedMoves() {
    }

    /** Reads a document of kafka-reassign-partitions.sh. Refuses one that this cluster would not complete now. */
    public static List<Move> read(Path path, ClusterView view) throws UsageException {
        ReassignmentFile file = ReassignmentFile.read("--reassignment", path);
        List<Move> moves = new ArrayList<>();
        for (Map.Entry<TopicPartition, List<Integer>> entry : file.assignments().entrySet()) {
            TopicPartition name = entry.getKey();
            Topic topic = view.topics().get(name.topic());
            if (topic == null)
                throw file.error("topic '" + name.topic() + "' does not exist");
            if (name.partition() < 0 || name.partition() >= topic.partitions().size())
                throw file.error("partition " + name + " does not exist");
            for (int replica : entry.getValue())
                if (!view.brokers().containsKey(replica))
                    throw file.error(name + ": broker " + replica + " is not registered. Brokers: " + view.brokers().keySet());
            Partition partition = topic.partitions().get(name.partition());
            Move move = new Move(topic.name(), partition.index(), partition.replicas(), entry.getValue());
            Optional<String> inTheWay = inTheWay(view, partition, move);
            if (inTheWay.isPresent())
                throw file.error(name + " cannot be moved now: " + inTheWay.get());
            moves.add(move);
        }
        return moves;
    }

    /** What keeps a move from its end until it changes; empty if it ends as soon as what is new is copied. */
    private static Optional<String> inTheWay(ClusterView view, Partition partition, Move move) {
        if (!adding(partition, move).isEmpty() && partition.leader() < 0)
            return Optional.of("it has no leader to copy from");
        List<Integer> missing = inSync(partition, move).stream().filter(replica -> !partition.isr().contains(replica) && !view.isAlive(replica)).toList();
        return missing.isEmpty() ? Optional.empty() : Optional.of("brokers " + missing + " must catch up first, but are down");
    }

    private static List<Integer> adding(Partition partition, Move move) {
        return move.after().stream().filter(replica -> !partition.replicas().contains(replica) || partition.adding().contains(replica)).toList();
    }

    /**
     * The in-sync replicas at the end of a move: those of now that stay, and those that are new. A move to fewer replicas ends only when all of
     * them are in sync.
     */
    private static List<Integer> inSync(Partition partition, Move move) {
        List<Integer> adding = adding(partition, move);
        long before = partition.replicas().size() - partition.adding().size();
        boolean fewer = move.after().size() < before;
        List<Integer> found = move.after().stream().filter(replica -> fewer || adding.contains(replica) || partition.isr().contains(replica)).toList();
        return found.isEmpty() ? move.after() : found;
    }

    /** The cluster once the moves are done. */
    public static ClusterView apply(ClusterView view, List<Move> moves) {
        Map<String, Map<Integer, Move>> byTopic = new HashMap<>();
        moves.forEach(move -> byTopic.computeIfAbsent(move.topic(), name -> new HashMap<>()).put(move.partition(), move));
        SortedMap<String, Topic> topics = new TreeMap<>(view.topics());
        byTopic.forEach((name, moved) -> topics.computeIfPresent(name, (same, topic) -> new Topic(name, topic.own(), topic.partitions().stream()
            .map(partition -> moved.containsKey(partition.index()) ? moved(view, topic, partition, moved.get(partition.index())) : partition).toList())));
        return view.withTopics(topics);
    }

    private static Partition moved(ClusterView view, Topic topic, Partition partition, Move move) {
        List<Integer> isr = inSync(partition, move);
        List<Integer> elr = partition.elr().stream().filter(replica -> move.after().contains(replica) && !isr.contains(replica)).toList();
        Partition bare = new Partition(partition.index(), partition.leader(), move.after(), isr, elr, List.of());
        Electable electable = electable(view, topic, partition, bare);
        List<Integer> candidates = isr.stream().filter(view::isAlive).filter(replica -> electable.isEmpty() || electable.mayLead(replica)).toList();
        // A leader that is moved away hands over to a member of the set that stays
        int leader = isr.contains(partition.leader()) ? partition.leader() : candidates.stream().filter(partition.electable()::mayLead).findFirst()
            .orElse(candidates.isEmpty() ? -1 : candidates.get(0));
        return new Partition(partition.index(), leader, move.after(), isr, elr, List.of()).withElectable(electable)
            .withRecovery(partition.pinned(), leader < 0 ? partition.recovery() : null);
    }

    /**
     * The electable set at the end of a move: that of now if it stays, or else what is left of it with as many in-sync replicas as it needs, in the
     * order of the assignment. The leader will choose the fastest.
     */
    private static Electable electable(ClusterView view, Topic topic, Partition before, Partition bare) {
        Electable now = before.electable();
        if (now.isEmpty() || bare.replicas().containsAll(now.members()))
            return now;
        LeaderRule rule = new LeaderRule(view, topic, bare);
        Set<Integer> members = new LinkedHashSet<>(now.members().stream().filter(replica -> now.mayLead(replica) && bare.isr().contains(replica)).toList());
        if (bare.isr().contains(bare.leader()))
            members.add(bare.leader());
        for (int replica : bare.isr())
            if (view.isAlive(replica) && !rule.isQuorum(members))
                members.add(replica);
        return Electable.of(members);
    }
}
