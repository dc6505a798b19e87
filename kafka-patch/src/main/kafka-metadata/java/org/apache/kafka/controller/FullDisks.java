// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.config.FailoverTimes;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Moves leadership from a full log directory to an in-sync replica with room. In Kafka the directory would fail, which
 * moves its leaders too. The former leader stays in sync while it copies. Nothing moves when all disks fill up
 * together, while a record that the leader has acknowledged is not replicated, or while it gets writes with acks=0.
 */
final class FullDisks {

    private static final Logger LOG = LoggerFactory.getLogger(FullDisks.class);

    /** The interval between looks at the partitions of a full broker. */
    private static final long REVIEW_MS = 1000;

    private final DiskReports reports;
    private final FailoverHolds holds;
    private final EarlyFailover.Submit submit;
    private final LeaderMoves moves;
    private final Map<Integer, Long> nextReviewMs = new HashMap<>();

    FullDisks(ReplicationControlManager partitions, DiskReports reports, FailoverHolds holds,
              EarlyFailover.Submit submit) {
        this.reports = reports;
        this.holds = holds;
        this.submit = submit;
        this.moves = new LeaderMoves(partitions);
    }

    /** Acts on the report in a broker's heartbeat. */
    void review(int broker, long nowMs) {
        if (!reports.fullDirectories(broker).isEmpty() && nowMs >= nextReviewMs.getOrDefault(broker, nowMs)) {
            nextReviewMs.put(broker, nowMs + REVIEW_MS);
            submit.accept(() -> moveLeaders(broker, nowMs));
        }
    }

    private ControllerResult<Void> moveLeaders(int broker, long nowMs) {
        List<Uuid> full = reports.fullDirectories(broker);
        List<ApiMessageAndVersion> records = new ArrayList<>();
        for (TopicIdPartition id : moves.ledBy(broker)) {
            move(id, full).ifPresent(change -> {
                if (holds.prepareMove(broker, id)) {
                    records.add(change);
                } else {
                    nextReviewMs.put(broker, nowMs + FailoverTimes.HEARTBEAT_MS);
                }
            });
        }
        if (!records.isEmpty()) {
            LOG.warn("A log directory of broker {} is full. Moving the leadership of {} partition(s) to replicas that "
                + "have room.", broker, records.size());
        }
        return ControllerResult.of(records, null);
    }

    private Optional<ApiMessageAndVersion> move(TopicIdPartition id, List<Uuid> full) {
        PartitionRegistration partition = moves.partitions().getPartition(id.topicId(), id.partitionId());
        Uuid own = partition.directory(partition.leader);
        if (!full.contains(own) || holds.hasUnansweredWrites(partition.leader, id)) {
            return Optional.empty();
        }
        return moves.move(id, List.of(), replica -> reports.hasRoom(replica, partition.directory(replica), own));
    }
}
