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

import io.rackspan.failover.DrainMark;
import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.protocol.Electable;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Delays preferred elections and controlled shutdowns until the writes that the leaders have acknowledged early are
 * replicated. After {@link #WAIT_MS}, a move waits only while a member of the ISR lacks acknowledged records. An
 * election is also refused if an electable replica outside the ISR lacks one. A shutdown cannot be refused, so that
 * replica stops being electable. Used by the controller's event thread, except for requests.
 */
final class PlannedElections {

    /** A heartbeat at Kafka's default interval, and then the replication. */
    static final long WAIT_MS = 4000;

    private static final long RETRY_MS = 50;

    private static final Logger LOG = LoggerFactory.getLogger(PlannedElections.class);

    private final ReplicationControlManager partitions;
    private final Supplier<FailoverHolds> holds;
    private final EarlyFailover.Submit changes;
    private final Time time;
    private final Map<Integer, Long> stoppingSinceMs = new HashMap<>();
    private Long balancingSinceMs;

    PlannedElections(ReplicationControlManager partitions, Supplier<FailoverHolds> holds, EarlyFailover.Submit changes,
                     Time time) {
        this.partitions = partitions;
        this.holds = holds;
        this.changes = changes;
        this.time = time;
    }

    /** Makes the attempts of a requested election wait, and fails it for partitions that are still held back. */
    RequestedElections.Submit before(ElectLeadersRequestData request, RequestedElections.Submit submit) {
        if (request.electionType() != ElectionType.PREFERRED.value) {
            return submit;
        }
        long startMs = time.hiResClockMs();
        return attempt -> afterWait(() -> movable(named(request)), startMs, request.timeoutMs(),
            held -> reject(attempt.get(), held), submit);
    }

    /**
     * Submits a request's move when it has waited, but after half of its timeout at most. Any thread may call it.
     *
     * @param move gets the partitions that it must leave alone
     */
    <T> CompletableFuture<T> afterWait(Supplier<List<TopicIdPartition>> moved, long startMs, int timeoutMs,
                                       Function<Set<TopicIdPartition>, ControllerResult<T>> move,
                                       Function<Supplier<ControllerResult<T>>, CompletableFuture<T>> submit) {
        return submit.apply(() -> {
            long waitedMs = time.hiResClockMs() - startMs;
            List<TopicIdPartition> ids = moved.get();
            return hasWaited(ids, waitedMs) || waitedMs >= timeoutMs / 2 ? move.apply(held(ids))
                : ControllerResult.of(List.of(), null);
        }).thenCompose(made -> made != null ? CompletableFuture.completedFuture(made)
            : CompletableFuture.runAsync(() -> { },
                    CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS, Runnable::run))
                .thenCompose(delayed -> afterWait(moved, startMs, timeoutMs, move, submit)));
    }

    private ControllerResult<RequestedElections.Attempt> reject(ControllerResult<RequestedElections.Attempt> result,
                                                                Set<TopicIdPartition> held) {
        RequestedElections.Attempt attempt = result.response();
        RequestedElections.results(attempt.response()).forEach((name, outcome) -> {
            Uuid topic = partitions.getTopicId(name.topic());
            if (topic != null && held.contains(new TopicIdPartition(topic, name.partition()))) {
                attempt.pending().remove(name);
                outcome.setErrorCode(Errors.PREFERRED_LEADER_NOT_AVAILABLE.code())
                    .setErrorMessage(refusal("election of " + name));
            }
        });
        return ControllerResult.of(without(result.records(), held), attempt);
    }

    static String refusal(String move) {
        return "The " + move + " could lose records, because " + DrainMark.REFUSAL + ". Repeat it when they have "
            + "caught up, or discard the records with kafka-racks.sh drain --force.";
    }

    static List<ApiMessageAndVersion> without(List<ApiMessageAndVersion> records, Set<TopicIdPartition> held) {
        return records.stream().filter(each -> !(each.message() instanceof PartitionChangeRecord change
            && held.contains(new TopicIdPartition(change.topicId(), change.partitionId())))).toList();
    }

    /** Kafka's periodic balancing of leaders. A result of true has it run again at once. */
    ControllerResult<Boolean> balance() {
        long nowMs = time.hiResClockMs();
        if (balancingSinceMs == null || nowMs - balancingSinceMs >= 2 * WAIT_MS) {
            balancingSinceMs = nowMs;
        }
        List<TopicIdPartition> ids = movable(partitions.imbalancedPartitions());
        if (!hasWaited(ids, nowMs - balancingSinceMs) && nowMs - balancingSinceMs < WAIT_MS) {
            return ControllerResult.of(List.of(), true);
        }
        balancingSinceMs = null;
        ControllerResult<Boolean> all = partitions.maybeBalancePartitionLeaders();
        List<ApiMessageAndVersion> records = without(all.records(), held(ids));
        return ControllerResult.of(records, all.response() && !records.isEmpty());
    }

    /** Withholds a heartbeat's request for a controlled shutdown while that has to wait. */
    void review(BrokerHeartbeatRequestData heartbeat) {
        int broker = heartbeat.brokerId();
        if (!heartbeat.wantShutDown()) {
            stoppingSinceMs.remove(broker);
        } else if (holds.get().hasEarlyWrites(broker)) {
            long nowMs = time.hiResClockMs();
            long waitedMs = nowMs - stoppingSinceMs.computeIfAbsent(broker, id -> nowMs);
            if (!hasWaited(ledBy(broker), waitedMs)) {
                heartbeat.setWantShutDown(false);
            } else if (!beforeShutdown(broker).isEmpty()) {
                heartbeat.setWantShutDown(false);
                LOG.warn("Broker {} is stopping, but replicas outside the ISR lack records that it has acknowledged "
                    + "with acks=1. They stop being electable, so partitions may wait for its return.", broker);
                changes.accept(() -> ControllerResult.of(beforeShutdown(broker), null));
            }
        }
    }

    private List<ApiMessageAndVersion> beforeShutdown(int broker) {
        return held(ledBy(broker)).stream().flatMap(id -> withoutLacking(id).build().stream()).toList();
    }

    /** A change that treats the lacking replicas outside the ISR as if they had restarted uncleanly. */
    PartitionChangeBuilder withoutLacking(TopicIdPartition id) {
        PartitionRegistration partition = partition(id);
        List<Integer> absent = lacking(id).filter(each -> !Replicas.contains(partition.isr, each)).boxed().toList();
        Electable electable = partition.electable;
        for (int replica : absent) {
            electable = electable.withUnclean(replica);
        }
        return partitions.changeOf(id, partition, replica -> true)
            .setUncleanShutdownReplicas(absent.isEmpty() ? null : absent).setTargetElectable(electable);
    }

    private List<TopicIdPartition> ledBy(int broker) {
        return new LeaderMoves(partitions).ledBy(broker);
    }

    /** Prepares the moves of these leaders, and returns true once no member of an ISR lacks a record. */
    boolean hasWaited(List<TopicIdPartition> ids, long waitedMs) {
        return prepare(ids, waitedMs)
            && ids.stream().allMatch(id -> lacking(id).noneMatch(each -> Replicas.contains(partition(id).isr, each)));
    }

    /** The partitions whose leader must not move now. */
    private Set<TopicIdPartition> held(List<TopicIdPartition> ids) {
        return ids.stream().filter(id -> lacking(id).findAny().isPresent()).collect(Collectors.toSet());
    }

    /**
     * The replicas that this or a later move could elect, and that may lack an acknowledged record. Until the leader
     * has promised, it is one of them, so every move waits for the promise.
     */
    private IntStream lacking(TopicIdPartition id) {
        PartitionRegistration partition = partition(id);
        return IntStream.of(partition.replicas)
            .filter(replica -> holds.get().mayLack(replica, partition.leader, id) && isElectable(partition, replica));
    }

    private static boolean isElectable(PartitionRegistration partition, int replica) {
        return Replicas.contains(partition.isr, replica) || RecoveryRules.isHolder(partition, replica);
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

    /** The partitions whose preferred replica could take over from another leader. */
    private List<TopicIdPartition> movable(Collection<TopicIdPartition> ids) {
        return ids.stream().filter(id -> {
            PartitionRegistration partition = partition(id);
            return partition != null && !partition.hasPreferredLeader()
                && isElectable(partition, partition.preferredReplica())
                && partitions.recovery(partitions.getTopic(id.topicId()).name()).rules()
                    .isAlive(partition, partition.preferredReplica());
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
