// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import io.rackspan.tools.racks.common.ReassignmentFile;
import io.rackspan.tools.racks.common.UsageException;

import org.apache.kafka.common.TopicPartition;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The drained brokers of a cluster and the replica order that each partition had before. Kafka keeps neither, so drain
 * saves them in a file before it changes anything.
 *
 * @param drained  the brokers that should not lead
 * @param original the replicas of each affected partition, in their order before the first drain
 */
record DrainState(String clusterId, SortedSet<Integer> drained, SortedMap<TopicPartition, List<Integer>> original) {

    static final String OPTION = "--state-file";

    private record Assignment(String topic, int partition, List<Integer> replicas) { }

    private record Document(int version, String clusterId, SortedSet<Integer> drained, List<Assignment> partitions) { }

    /** Reads the file, or returns an empty state if it is missing or empty. */
    static DrainState read(Path path, String clusterId) throws UsageException {
        DrainState state = new DrainState(clusterId, new TreeSet<>(),
            new TreeMap<>(Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition)));
        if (!Files.exists(path) || Files.isRegularFile(path) && path.toFile().length() == 0) {
            return state;
        }
        ReassignmentFile file = ReassignmentFile.read(OPTION, path);
        if (!file.field("clusterId").isTextual()) {
            throw file.error("this file was not written by drain. Name another file");
        }
        if (!file.field("clusterId").textValue().equals(clusterId)) {
            throw file.error("this file belongs to cluster " + file.field("clusterId").textValue() + ", not to "
                + clusterId + ". Name another file");
        }
        state.drained.addAll(file.brokers("\"drained\"", file.field("drained")));
        state.original.putAll(file.assignments());
        return state;
    }

    /** True if an order is recorded for exactly these replicas, so that no reassignment has replaced it. */
    boolean hasOriginal(TopicPartition id, List<Integer> replicas) {
        List<Integer> recorded = original.get(id);
        return recorded != null && recorded.size() == replicas.size() && recorded.containsAll(replicas);
    }

    void write(Path path) throws UsageException {
        ReassignmentFile.replace(OPTION, path, new Document(1, clusterId, drained,
            original.entrySet().stream().map(DrainState::assignment).toList()));
    }

    private static Assignment assignment(Map.Entry<TopicPartition, List<Integer>> entry) {
        return new Assignment(entry.getKey().topic(), entry.getKey().partition(), entry.getValue());
    }
}
