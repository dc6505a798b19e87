// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

import io.rackspan.failover.DrainMark;
import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.drain.Drain.Reordering;
import io.rackspan.tools.racks.drain.DrainPlan.Blocker;
import io.rackspan.tools.racks.drain.DrainPlan.Step;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** Performs the operations of a drain through the Admin API. */
public record AdminDrainCluster(Invocation call) implements Drain.Cluster {

    /** Well below the controller's limit of 10,000 records for one request. */
    private static final int PARTITIONS_PER_REQUEST = 1_000;
    private static final long PAUSE_MS = 1_000;

    @Override
    public ClusterView read() throws ExecutionException, InterruptedException, UsageException {
        return call.read();
    }

    @Override
    public Set<TopicPartition> reassigning() throws ExecutionException, InterruptedException {
        return call.admin().listPartitionReassignments().reassignments().get().keySet();
    }

    @Override
    public boolean seesAllTopics() {
        return call.output().access().isComplete();
    }

    @Override
    public Reordering reorder(List<Step> steps) throws ExecutionException, InterruptedException {
        Reordering result = new Reordering(new HashSet<>(), new HashMap<>());
        for (List<Step> batch : batches(steps)) {
            Map<TopicPartition, Optional<NewPartitionReassignment>> orders = new HashMap<>();
            for (Step step : unchanged(batch)) {
                orders.put(step.id(), Optional.of(new NewPartitionReassignment(step.wanted())));
            }
            var options = new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(false);
            for (var response : call.admin().alterPartitionReassignments(orders, options).values().entrySet()) {
                collect(response.getKey(), response.getValue(), result);
            }
        }
        return result;
    }

    /**
     * The steps whose partitions still have the replicas that were planned with. Kafka has no conditional reassignment,
     * so this check right before the request keeps a drain from reverting somebody else's.
     */
    private List<Step> unchanged(List<Step> steps) throws ExecutionException, InterruptedException {
        Admin admin = call.admin();
        Map<String, TopicDescription> topics = ClusterReader.present(
            admin.describeTopics(steps.stream().map(step -> step.id().topic()).distinct().toList()).topicNameValues());
        Map<TopicPartition, Set<Integer>> replicas = new HashMap<>();
        topics.forEach((name, topic) -> topic.partitions().forEach(partition -> replicas.put(
            new TopicPartition(name, partition.partition()), Set.copyOf(ClusterReader.ids(partition.replicas())))));
        Set<TopicPartition> moving = reassigning();
        return steps.stream()
            .filter(step -> !moving.contains(step.id()) && Set.copyOf(step.wanted()).equals(replicas.get(step.id())))
            .toList();
    }

    private static void collect(TopicPartition id, KafkaFuture<Void> response, Reordering result)
            throws ExecutionException, InterruptedException {
        try {
            response.get();
            result.applied().add(id);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof InvalidReplicaAssignmentException) {
                result.rejected().put(id, cause.getMessage());
            } else if (!(cause instanceof UnknownTopicOrPartitionException
                    || cause instanceof InvalidReplicationFactorException)) {
                throw e; // The other two mean that the partition has changed, which the next round sees.
            }
        }
    }

    @Override
    public Map<TopicPartition, Blocker> elect(Set<TopicPartition> partitions)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, Blocker> failed = new HashMap<>();
        for (List<TopicPartition> batch : batches(List.copyOf(partitions))) {
            var outcomes = call.admin().electLeaders(ElectionType.PREFERRED, Set.copyOf(batch)).partitions().get();
            for (Map.Entry<TopicPartition, Optional<Throwable>> outcome : outcomes.entrySet()) {
                Throwable error = outcome.getValue().orElse(null);
                if (error instanceof AuthorizationException) {
                    throw new ExecutionException(error);
                }
                if (error != null && !(error instanceof ElectionNotNeededException)) {
                    failed.put(outcome.getKey(), String.valueOf(error.getMessage()).contains(DrainMark.REFUSAL)
                        ? Blocker.UNREPLICATED : Blocker.NOT_ELECTED);
                }
            }
        }
        return failed;
    }

    @Override
    public void mark(Set<Integer> brokers, boolean isDrained, boolean isForced) throws InterruptedException {
        try {
            DrainMarks.set(call.admin(), brokers, isDrained, isForced);
        } catch (ExecutionException e) { // A cluster without an autopilot does not need the marks.
            System.err.println("Warning: An autopilot will not know of this change"
                + (isForced ? ", and --force discards no acks=1 records" : "")
                + ". Recording it needs ALTER_CONFIGS on the cluster, and failed: " + e.getCause().getMessage());
        }
    }

    @Override
    public void pause() throws InterruptedException {
        Thread.sleep(PAUSE_MS);
    }

    public static <T> List<List<T>> batches(List<T> all) {
        List<List<T>> batches = new ArrayList<>();
        for (int from = 0; from < all.size(); from += PARTITIONS_PER_REQUEST) {
            batches.add(all.subList(from, Math.min(all.size(), from + PARTITIONS_PER_REQUEST)));
        }
        return batches;
    }
}
