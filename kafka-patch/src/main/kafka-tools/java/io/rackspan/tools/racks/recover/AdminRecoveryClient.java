// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.RetriableException;

import io.rackspan.protocol.DescribedPartition;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Connection;
import io.rackspan.tools.racks.connect.GatewaySearch;
import io.rackspan.tools.racks.connect.NoQuorumException;
import io.rackspan.tools.racks.recover.RecoveryClient.Snapshot;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/**
 * Reads partitions and requests elections through the Admin API. Unlike {@link ClusterReader} it needs only one
 * running broker: a missing controller quorum or a lagging broker results in a warning, not in a failure.
 */
final class AdminRecoveryClient implements RecoveryClient {

    /** The controller limits the number of records that one request may write. */
    private static final int ELECTIONS_PER_REQUEST = 1_000;

    private final Connection connection;
    private final Output output;
    private final Admin admin;
    private final List<String> topics;
    private final List<Integer> partitions;
    private boolean isAccessChecked;

    /**
     * @param topics     the selected topics; empty for all
     * @param partitions the selected partitions of each topic; empty for all
     */
    AdminRecoveryClient(Connection connection, Output output, List<String> topics, List<Integer> partitions) {
        this.connection = connection;
        this.output = output;
        this.admin = connection.admin();
        this.topics = topics;
        this.partitions = partitions;
    }

    @Override
    public Snapshot read() throws ExecutionException, InterruptedException, UsageException {
        boolean hasQuorum = true;
        try {
            connection.route();
        } catch (NoQuorumException e) {
            hasQuorum = false;
        }
        Map<String, TopicDescription> described =
            new TreeMap<>(ClusterReader.present(admin.describeTopics(topicNames()).topicNameValues()));
        List<Integer> running = ClusterReader.ids(List.copyOf(admin.describeCluster().nodes().get()));
        Map<TopicPartition, Integer> leaders = new HashMap<>();
        List<LeaderlessPartition> leaderless = new ArrayList<>();
        for (TopicDescription topic : described.values()) {
            for (TopicPartitionInfo info : selected(topic)) {
                TopicPartition id = new TopicPartition(topic.name(), info.partition());
                Node leader = info.leader();
                if (leader != null && leader.id() >= 0) {
                    leaders.put(id, leader.id());
                } else {
                    leaderless.add(leaderless(id, info, running));
                }
            }
        }
        return new Snapshot(leaders, leaderless, hasQuorum ? warning(running) : quorumWarning("is not available"));
    }

    private static LeaderlessPartition leaderless(TopicPartition id, TopicPartitionInfo info, List<Integer> running) {
        List<Integer> replicas = ClusterReader.ids(info.replicas());
        List<Integer> eligible =
            Stream.concat(ClusterReader.ids(info.isr()).stream(), ClusterReader.ids(info.elr()).stream()).toList();
        return new LeaderlessPartition(id, replicas, replicas.stream().filter(running::contains).toList(), eligible,
            DescribedPartition.recoveryOf(info));
    }

    private Collection<String> topicNames() throws ExecutionException, InterruptedException, UsageException {
        Set<String> existing = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        if (!isAccessChecked) {
            output.restrict(new AccessCheck(admin, existing, Set.of()).of(topics));
            isAccessChecked = true;
        }
        List<String> named = topics.stream().filter(topic -> !output.access().unreadable().contains(topic)).toList();
        for (String topic : named) {
            if (!existing.contains(topic)) {
                throw new UsageException("Topic '" + topic + "' does not exist. Omit --topic to check all topics.");
            }
        }
        return topics.isEmpty() ? existing : Set.copyOf(named);
    }

    private List<TopicPartitionInfo> selected(TopicDescription topic) throws UsageException {
        int count = topic.partitions().size();
        for (int partition : partitions) {
            if (partition < 0 || partition >= count) {
                throw new UsageException("Topic '" + topic.name() + "' has no partition " + partition
                    + ". Its partitions are 0 to " + (count - 1) + ".");
            }
        }
        return topic.partitions().stream()
            .filter(info -> partitions.isEmpty() || partitions.contains(info.partition())).toList();
    }

    private static String quorumWarning(String problem) {
        return "The controller quorum " + problem
            + ". This report may be out of date, and no leader can be elected without an active controller.";
    }

    private String warning(List<Integer> running) throws InterruptedException {
        QuorumInfo quorum;
        try {
            quorum = admin.describeMetadataQuorum(new DescribeMetadataQuorumOptions()
                .timeoutMs(GatewaySearch.SILENCE_MS)).quorumInfo().get();
        } catch (ExecutionException e) {
            return quorumWarning(e.getCause() instanceof RetriableException ? "is not available"
                : "could not be described (" + e.getCause().getMessage() + ")");
        }
        try {
            ClusterReader.requireFresh(quorum, running);
            return null;
        } catch (KafkaException e) {
            return e.getMessage() + ". This report may be out of date.";
        }
    }

    @Override
    public Map<TopicPartition, Throwable> elect(Collection<TopicPartition> selected) throws InterruptedException {
        List<TopicPartition> all = List.copyOf(selected);
        Map<TopicPartition, Throwable> errors = new HashMap<>();
        for (int from = 0; from < all.size(); from += ELECTIONS_PER_REQUEST) {
            Set<TopicPartition> batch =
                Set.copyOf(all.subList(from, Math.min(all.size(), from + ELECTIONS_PER_REQUEST)));
            try {
                admin.electLeaders(ElectionType.UNCLEAN, batch).partitions().get()
                    .forEach((partition, error) -> error.ifPresent(cause -> errors.put(partition, cause)));
            } catch (ExecutionException e) {
                // Earlier batches have taken effect and must still be reported.
                batch.forEach(partition -> errors.put(partition, e.getCause()));
            }
        }
        return errors;
    }
}
