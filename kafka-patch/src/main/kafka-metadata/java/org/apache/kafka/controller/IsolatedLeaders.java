// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.failover.Isolation;
import io.rackspan.failover.Reachability;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * Replaces the leaders that {@link Isolation} finds. The replicas that the successor cannot reach leave the ISR in the
 * same change, so neither an acknowledgement nor a preferred election involves them until they have caught up.
 */
final class IsolatedLeaders {

    private static final Logger LOG = LoggerFactory.getLogger(IsolatedLeaders.class);

    private final Isolation isolation = new Isolation();
    private final LeaderMoves moves;
    private final FailoverHolds holds;
    private final IntConsumer onMoved;

    IsolatedLeaders(ReplicationControlManager partitions, FailoverHolds holds, IntConsumer onMoved) {
        this.moves = new LeaderMoves(partitions);
        this.holds = holds;
        this.onMoved = onMoved;
    }

    /** The changes of all partitions whose leader is isolated and has a successor. */
    List<ApiMessageAndVersion> step(Reachability view, long nowMs) {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        for (int leader : isolation.leadersToReview(view, nowMs)) {
            List<ApiMessageAndVersion> moved = !holds.allowsFailover(leader) ? List.of()
                : moves.ledBy(leader).stream().flatMap(id -> handOver(id, view).stream()).toList();
            if (!moved.isEmpty()) {
                LOG.warn("Broker {} in rack {} is running, but too few replicas can reach it. Moving the leadership of "
                    + "{} partition(s) to other racks.", leader, view.rack(leader), moved.size());
                onMoved.accept(moved.size());
                records.addAll(moved);
            }
        }
        return records;
    }

    private Optional<ApiMessageAndVersion> handOver(TopicIdPartition id, Reachability view) {
        String topic = moves.partitions().getTopic(id.topicId()).name();
        if (!moves.failsOverEarly(topic) || holds.isUnclean(topic)) {
            return Optional.empty();
        }
        PartitionRegistration partition = moves.partitions().getPartition(id.topicId(), id.partitionId());
        List<Integer> replicas = Replicas.toList(partition.replicas);
        List<Integer> alive = moves.alive(topic, partition);
        Predicate<List<Integer>> meetsMinimums = moves.minimums(topic, partition);
        for (Isolation.Successor next : isolation.successors(view, partition.leader, alive, meetsMinimums)) {
            List<Integer> leaving = replicas.stream().filter(replica -> !next.reached().contains(replica)).toList();
            Optional<ApiMessageAndVersion> change = moves.move(id, leaving, replica -> replica == next.broker());
            if (change.isPresent()) {
                return change;
            }
        }
        return Optional.empty();
    }

    /**
     * Serves a requested election of a preferred replica that is in the other of two sites, behind a cut link. Neither
     * site can meet the minimums, so only the operator can say which one continues. The replica may be in the ELR.
     */
    Optional<ApiMessageAndVersion> electPreferred(TopicIdPartition id, Reachability view) {
        PartitionRegistration partition = moves.partitions().getPartition(id.topicId(), id.partitionId());
        int preferred = partition.preferredReplica();
        Predicate<Integer> isCutOff = replica -> view.isCutOffEvenIfExcused(replica, partition.leader);
        if (!view.settings().handsOver() || !isCutOff.test(preferred)) {
            return Optional.empty();
        }
        String topic = moves.partitions().getTopic(id.topicId()).name();
        List<Integer> replicas = Replicas.toList(partition.replicas);
        List<Integer> alive = moves.alive(topic, partition);
        List<Integer> reached = alive.stream().filter(isCutOff.negate()).toList();
        if (!moves.failsOverEarly(topic) || alive.stream().map(view::rack).distinct().count() != 2
                || moves.minimums(topic, partition).test(reached)) {
            return Optional.empty();
        }
        List<Integer> leaving = replicas.stream().filter(isCutOff.negate()).toList();
        return moves.move(id, leaving, replica -> replica == preferred);
    }
}
