// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Delays the end of a reassignment that removes the leader, as {@link PlannedElections} delays elections. The leader's
 * heartbeats then end it. The metadata shows what is left to do, so a later controller continues. A cancellation
 * that removes the leader is delayed or refused like an election.
 */
final class ReassignedLeaders {

    /** Runs an operation in the controller thread and commits its records. */
    interface Submit extends Function<Supplier<ControllerResult<AlterPartitionReassignmentsResponseData>>,
        CompletableFuture<AlterPartitionReassignmentsResponseData>> { }

    private final ReplicationControlManager partitions;
    private final EarlyFailover failover;
    private final Time time;
    private final Map<TopicIdPartition, Long> waitingSinceMs = new HashMap<>();

    ReassignedLeaders(ReplicationControlManager partitions, EarlyFailover failover, Time time) {
        this.partitions = partitions;
        this.failover = failover;
        this.time = time;
        // The change that asks may also add a replica to the ISR, which the checks would not see yet.
        partitions.leaderMayLeave = id -> !failover.holds().hasEarlyWrites(partition(id).leader);
    }

    /** Call it when nothing else delays the end, because the leader's writes wait for replication from then on. */
    private boolean mayLeave(TopicIdPartition id) {
        long nowMs = time.hiResClockMs();
        return failover.planned().hasWaited(List.of(id), nowMs - waitingSinceMs.computeIfAbsent(id, key -> nowMs));
    }

    /** Serves a request. Any thread may call it. */
    CompletableFuture<AlterPartitionReassignmentsResponseData> alter(AlterPartitionReassignmentsRequestData request,
                                                                     Submit submit) {
        return failover.planned().afterWait(() -> deposed(request), time.hiResClockMs(), request.timeoutMs(),
            held -> reject(partitions.alterPartitionReassignments(request), held), submit);
    }

    /** The partitions whose reassignment has added their leader, and is to be cancelled. */
    private List<TopicIdPartition> deposed(AlterPartitionReassignmentsRequestData request) {
        return request.topics().stream().filter(topic -> partitions.getTopicId(topic.name()) != null)
            .flatMap(topic -> topic.partitions().stream().filter(each -> each.replicas() == null)
                .map(each -> new TopicIdPartition(partitions.getTopicId(topic.name()), each.partitionIndex())))
            .filter(id -> partition(id) != null
                && Replicas.contains(partition(id).addingReplicas, partition(id).leader)).toList();
    }

    private ControllerResult<AlterPartitionReassignmentsResponseData> reject(
            ControllerResult<AlterPartitionReassignmentsResponseData> result, Set<TopicIdPartition> held) {
        result.response().responses().forEach(topic -> topic.partitions().forEach(outcome -> {
            Uuid id = partitions.getTopicId(topic.name());
            if (id != null && outcome.errorCode() == Errors.NONE.code()
                    && held.contains(new TopicIdPartition(id, outcome.partitionIndex()))) {
                outcome.setErrorCode(Errors.INVALID_REPLICA_ASSIGNMENT.code()).setErrorMessage(PlannedElections
                    .refusal("cancellation for " + topic.name() + "-" + outcome.partitionIndex()));
            }
        }));
        return ControllerResult.atomicOf(PlannedElections.without(result.records(), held), result.response());
    }

    /** Follows a broker's heartbeat. */
    void review(int broker) {
        waitingSinceMs.keySet().removeIf(id -> !isLeaving(id));
        if (!due(broker).isEmpty()) {
            failover.submit().accept(() ->
                ControllerResult.of(due(broker).stream().flatMap(id -> end(id).stream()).toList(), null));
        }
    }

    private List<TopicIdPartition> due(int broker) {
        return partitions.reassigningTopics().entrySet().stream()
            .flatMap(topic -> IntStream.of(topic.getValue())
                .mapToObj(each -> new TopicIdPartition(topic.getKey(), each)))
            .filter(id -> isLeaving(id) && partition(id).leader == broker).toList();
    }

    private boolean isLeaving(TopicIdPartition id) {
        PartitionRegistration partition = partition(id);
        return partition != null && Replicas.contains(partition.removingReplicas, partition.leader);
    }

    /** With an electable set, the change may only move the leader. Its successor then ends the reassignment. */
    private Optional<ApiMessageAndVersion> end(TopicIdPartition id) {
        return failover.planned().withoutLacking(id).setLeaderMayLeave(this::mayLeave).build()
            .filter(change -> ((PartitionChangeRecord) change.message()).leader() >= 0);
    }

    private PartitionRegistration partition(TopicIdPartition id) {
        return partitions.getPartition(id.topicId(), id.partitionId());
    }
}
