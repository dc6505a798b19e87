// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The replicas of a partition before and after a reassignment. */
public record Move(String topic, int partition, List<Integer> before, List<Integer> after) {

    /** The replicas that a running reassignment is adding count as new ones. */
    static Move of(TopicPartition id, Partition partition, List<Integer> target) {
        List<Integer> before = partition.replicas().stream().filter(each -> !partition.adding().contains(each))
            .toList();
        return new Move(id.topic(), id.partition(), before, target);
    }

    TopicPartition id() {
        return new TopicPartition(topic, partition);
    }

    TopicPartitionReplica replica(int broker) {
        return new TopicPartitionReplica(topic, partition, broker);
    }

    /** The brokers that have to copy the partition. */
    List<Integer> added() {
        return after.stream().filter(replica -> !before.contains(replica)).toList();
    }

    /** The number of replicas that have to be copied. */
    public long copies() {
        return added().size();
    }

    /** The number of copies that do not replace a replica in their own rack. */
    int copiesBetweenRacks(ClusterView view) {
        List<String> racks = new ArrayList<>(after.stream().map(view::rackOf).toList());
        before.forEach(replica -> racks.remove(view.rackOf(replica)));
        return racks.size();
    }

    /** The number of racks that are in sync when the move ends, if this is the ISR now. */
    int inSyncSpan(ClusterView view, List<Integer> isr) {
        return view.span(after.stream().filter(each -> isr.contains(each) || !before.contains(each)).toList());
    }

    /** The document that kafka-reassign-partitions.sh takes. */
    public static Map<String, Object> document(List<Move> moves) {
        return document(moves, Map.of());
    }

    static Map<String, Object> document(List<Move> moves, Map<TopicPartitionReplica, String> directories) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("version", 1);
        document.put("partitions", moves.stream().map(move -> {
            Map<String, Object> partition = new LinkedHashMap<>();
            partition.put("topic", move.topic);
            partition.put("partition", move.partition);
            partition.put("replicas", move.after);
            if (move.after.stream().map(move::replica).anyMatch(directories::containsKey)) {
                partition.put("log_dirs",
                    move.after.stream().map(broker -> directories.getOrDefault(move.replica(broker), "any")).toList());
            }
            return partition;
        }).toList());
        return document;
    }
}
