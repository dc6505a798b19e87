// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.failover.Reachability;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Delays preferred elections and controlled shutdowns until the writes that the leaders have acknowledged early are
 * replicated. After {@link #WAIT_MS}, a move is <em>held</em> only while a possible successor lacks acknowledged
 * records, until it has them or leaves the ISR. A requested move ignores a replica behind a cut link, from which it is
 * the way out. Used by the controller's event thread, except for {@link #before}.
 */
final class PlannedElections {

    /** A heartbeat at Kafka's default interval, and then the replication. */
    static final long WAIT_MS = 4000;

    private static final long RETRY_MS = 50;

    private enum Move { BALANCING, ELECTION, DEPARTURE }

    private final ReplicationControlManager partitions;
    private final Supplier<FailoverHolds> holds;
    private final Supplier<Reachability> links;
    private final Time time;
    private final Map<Integer, Long> stoppingSinceMs = new HashMap<>();
    private Long balancingSinceMs;

    PlannedElections(ReplicationControlManager partitions, Supplier<FailoverHolds> holds, Supplier<Reachability> links,
                     Time time) {
        this.partitions = partitions;
        this.holds = holds;
        this.links = links;
        this.time = time;
    }

    /** Makes the attempts of a requested election wait, and fails it for partitions that are still held back. */
    RequestedElections.Submit before(ElectLeadersRequestData request, RequestedElections.Submit submit) {
        if (request.electionType() != ElectionType.PREFERRED.value) {
            return submit;
        }
        long startMs = time.hiResClockMs();
        BooleanSupplier isDue = () -> {
            long waitedMs = time.hiResClockMs() - startMs;
            List<TopicIdPartition> ids = movable(named(request));
            return prepare(ids, waitedMs) && held(ids, Move.ELECTION).isEmpty() || waitedMs >= request.timeoutMs() / 2;
        };
        return attempt ->
            submitWhen(isDue, () -> reject(attempt.get(), held(movable(named(request)), Move.ELECTION)), submit);
    }

    private ControllerResult<RequestedElections.Attempt> reject(ControllerResult<RequestedElections.Attempt> result,
                                                                Set<TopicIdPartition> held) {
        RequestedElections.Attempt attempt = result.response();
        RequestedElections.results(attempt.response()).forEach((name, outcome) -> {
            Uuid topic = partitions.getTopicId(name.topic());
            if (topic != null && held.contains(new TopicIdPartition(topic, name.partition()))) {
                attempt.pending().remove(name);
                outcome.setErrorCode(Errors.PREFERRED_LEADER_NOT_AVAILABLE.code()).setErrorMessage("The election of "
                    + name + " could lose records, because the preferred replica is not known to have what the leader "
                    + "has acknowledged with acks=1. Repeat the election when it has caught up.");
            }
        });
        return ControllerResult.of(without(result.records(), held), attempt);
    }

    private static List<ApiMessageAndVersion> without(List<ApiMessageAndVersion> records, Set<TopicIdPartition> held) {
        return records.stream().filter(each -> !(each.message() instanceof PartitionChangeRecord change
            && held.contains(new TopicIdPartition(change.topicId(), change.partitionId())))).toList();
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
        List<TopicIdPartition> ids = movable(partitions.imbalancedPartitions());
        boolean isPrepared = prepare(ids, nowMs - balancingSinceMs);
        Set<TopicIdPartition> held = held(ids, Move.BALANCING);
        if (!(isPrepared && held.isEmpty()) && nowMs - balancingSinceMs < WAIT_MS) {
            return ControllerResult.of(List.of(), true);
        }
        balancingSinceMs = null;
        ControllerResult<Boolean> all = partitions.maybeBalancePartitionLeaders();
        List<ApiMessageAndVersion> records = without(all.records(), held);
        return ControllerResult.of(records, all.response() && !records.isEmpty());
    }

    /** Withholds a heartbeat's request for a controlled shutdown while that has to wait. */
    void review(BrokerHeartbeatRequestData heartbeat) {
        int broker = heartbeat.brokerId();
        if (!heartbeat.wantShutDown()) {
            stoppingSinceMs.remove(broker);
        } else if (holds.get().hasEarlyWrites(broker)) {
            long nowMs = time.hiResClockMs();
            heartbeat.setWantShutDown(mayLeave(new LeaderMoves(partitions).ledBy(broker),
                nowMs - stoppingSinceMs.computeIfAbsent(broker, id -> nowMs)));
        }
    }

    /** Prepares the departure of these leaders, and returns true if it has waited long enough. */
    boolean mayLeave(List<TopicIdPartition> ids, long waitedMs) {
        return prepare(ids, waitedMs) && held(ids, Move.DEPARTURE).isEmpty();
    }

    private Set<TopicIdPartition> held(List<TopicIdPartition> ids, Move move) {
        Set<TopicIdPartition> held = new HashSet<>();
        Reachability view = null;
        for (TopicIdPartition id : ids) {
            PartitionRegistration partition = partition(id);
            for (int next : move == Move.DEPARTURE ? partition.isr : new int[] {partition.preferredReplica()}) {
                if (next != partition.leader && holds.get().mayLack(next, partition.leader, id)) {
                    view = view != null ? view : links.get();
                    if (move == Move.BALANCING || !view.isCutOffEvenIfExcused(next, partition.leader)) {
                        held.add(id);
                    }
                }
            }
        }
        return held;
    }

    private PartitionRegistration partition(TopicIdPartition id) {
        return partitions.getPartition(id.topicId(), id.partitionId());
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

    /** The partitions whose preferred replica is in sync, and does not lead. */
    private List<TopicIdPartition> movable(Collection<TopicIdPartition> ids) {
        return ids.stream().filter(id -> {
            PartitionRegistration partition = partition(id);
            return partition != null && !partition.hasPreferredLeader()
                && Replicas.contains(partition.isr, partition.preferredReplica());
        }).toList();
    }

    /**
     * Asks all leaders that have early writes for the promise, and returns true if these are replicated or the time is
     * up. Writes with acks=0 continue meanwhile, so waiting for them would leave more behind a slow follower.
     */
    private boolean prepare(List<TopicIdPartition> ids, long waitedMs) {
        boolean isReady = true;
        for (TopicIdPartition id : ids) {
            int leader = partition(id).leader;
            isReady &= !holds.get().hasEarlyWrites(leader) || holds.get().prepareMove(leader, id)
                || holds.get().hasUnansweredWrites(leader, id);
        }
        return isReady || waitedMs >= WAIT_MS;
    }
}
