// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Delays preferred elections and controlled shutdowns until the writes that the leaders have acknowledged early are
 * replicated. After {@link #WAIT_MS} they proceed as in Kafka, because they are also the way out of a cut link. Used by
 * the controller's event thread, except for {@link #before}.
 */
final class PlannedElections {

    /** A heartbeat at Kafka's default interval, and then the replication. */
    static final long WAIT_MS = 4000;

    private static final long RETRY_MS = 50;

    private final ReplicationControlManager partitions;
    private final Supplier<FailoverHolds> holds;
    private final Time time;
    private final Map<Integer, Long> stoppingSinceMs = new HashMap<>();
    private Long balancingSinceMs;

    PlannedElections(ReplicationControlManager partitions, Supplier<FailoverHolds> holds, Time time) {
        this.partitions = partitions;
        this.holds = holds;
        this.time = time;
    }

    /** Makes the attempts of a requested election wait. */
    RequestedElections.Submit before(ElectLeadersRequestData request, RequestedElections.Submit submit) {
        if (request.electionType() != ElectionType.PREFERRED.value) {
            return submit;
        }
        long deadlineMs = time.hiResClockMs() + Math.min(WAIT_MS, request.timeoutMs() / 2);
        return attempt ->
            submitWhen(() -> preparePreferred(named(request)) || time.hiResClockMs() >= deadlineMs, attempt, submit);
    }

    private static CompletableFuture<RequestedElections.Attempt> submitWhen(BooleanSupplier isReady,
            Supplier<ControllerResult<RequestedElections.Attempt>> attempt, RequestedElections.Submit submit) {
        return submit.apply(() -> isReady.getAsBoolean() ? attempt.get() : ControllerResult.of(List.of(), null))
            .thenCompose(made -> made != null ? CompletableFuture.completedFuture(made)
                : CompletableFuture.runAsync(() -> { },
                        CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS, Runnable::run))
                    .thenCompose(delayed -> submitWhen(isReady, attempt, submit)));
    }

    /** Kafka's periodic balancing of leaders. A result of true has it run again at once. */
    ControllerResult<Boolean> balance() {
        long nowMs = time.hiResClockMs();
        if (balancingSinceMs == null || nowMs - balancingSinceMs >= 2 * WAIT_MS) {
            balancingSinceMs = nowMs;
        }
        if (!preparePreferred(partitions.imbalancedPartitions()) && nowMs - balancingSinceMs < WAIT_MS) {
            return ControllerResult.of(List.of(), true);
        }
        balancingSinceMs = null;
        return partitions.maybeBalancePartitionLeaders();
    }

    /** Withholds a heartbeat's request for a controlled shutdown while that has to wait. */
    void review(BrokerHeartbeatRequestData heartbeat) {
        int broker = heartbeat.brokerId();
        if (!heartbeat.wantShutDown()) {
            stoppingSinceMs.remove(broker);
        } else if (holds.get().hasEarlyWrites(broker)) {
            long nowMs = time.hiResClockMs();
            heartbeat.setWantShutDown(prepare(new LeaderMoves(partitions).ledBy(broker))
                || nowMs - stoppingSinceMs.computeIfAbsent(broker, id -> nowMs) >= WAIT_MS);
        }
    }

    private Collection<TopicIdPartition> named(ElectLeadersRequestData request) {
        if (request.topicPartitions() == null) {
            return partitions.imbalancedPartitions();
        }
        List<TopicIdPartition> ids = new ArrayList<>();
        request.topicPartitions().forEach(topic -> {
            Uuid id = partitions.getTopicId(topic.topic());
            if (id != null) {
                topic.partitions().forEach(index -> ids.add(new TopicIdPartition(id, index)));
            }
        });
        return ids;
    }

    private boolean preparePreferred(Collection<TopicIdPartition> ids) {
        return prepare(ids.stream().filter(id -> {
            PartitionRegistration partition = partitions.getPartition(id.topicId(), id.partitionId());
            return partition != null && !partition.hasPreferredLeader()
                && Replicas.contains(partition.isr, partition.preferredReplica());
        }).toList());
    }

    /** Asks all leaders that have early writes, and returns true if none would lose one. */
    private boolean prepare(List<TopicIdPartition> ids) {
        boolean isReady = true;
        for (TopicIdPartition id : ids) {
            int leader = partitions.getPartition(id.topicId(), id.partitionId()).leader;
            isReady &= !holds.get().hasEarlyWrites(leader) || holds.get().prepareMove(leader, id);
        }
        return isReady;
    }
}
