// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.recovery.DeletionReports;
import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.metadata.recovery.LogReports;
import io.rackspan.recovery.DeletionReporter.Spread;
import io.rackspan.storage.LogEpochs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The log reports in the heartbeat of a broker. A replica reports once it follows nobody and has flushed. */
final class Reports {

    private Reports() { }

    static void add(World world, Broker broker, BrokerHeartbeatRequestData heartbeat) {
        Uuid topic = world.controller.topicId();
        List<LogReports.Entry> entries = new ArrayList<>();
        Map<TopicIdPartition, Deletion> deletions = new HashMap<>();
        for (HostedReplica replica : broker.replicas) {
            int index = replica.set.index;
            if (replica.partition() != null && LogReports.due(broker.image(), topic, index, broker.id, broker.epoch())
                    && replica.partition().getLeaderEpoch() == replica.known().leaderEpoch
                    && !replica.flusher.isBehind()) {
                entries.add(new LogReports.Entry(topic, index, replica.known().leaderEpoch, broker.directory.id(),
                    report(world, replica)));
                deletions.put(new TopicIdPartition(topic, index), replica.disk.deletion);
            } else if (Deletions.spread(replica) == Spread.MISSED) {
                deletions.put(new TopicIdPartition(topic, index), Deletions.ofLeader(replica));
            }
        }
        LogReports.into(entries, RecoveryKnockout.provenEpochs(world, broker), heartbeat);
        DeletionReports.into(deletions, heartbeat);
    }

    /** True if recovery waits for a running replica that has yet to flush its log. */
    static boolean awaitFlush(ReplicaSet set) {
        return set.replicas().stream().map(set::on).anyMatch(replica -> replica.isLive() && replica.flusher.isBehind());
    }

    private static LogReport report(World world, HostedReplica replica) {
        MemoryLog log = replica.partition().memory();
        List<LogReport.Epoch> epochs = log.leaderEpochCache().epochEntries().stream()
            .map(entry -> new LogReport.Epoch(entry.epoch(), entry.startOffset())).toList();
        return new LogReport(replica.id, replica.broker.epoch(), RecoveryKnockout.intactSince(world, replica.broker),
            log.logEndOffset(), epochs).committedBelow(log.highWatermark()).from(start(world, log));
    }

    private static long start(World world, MemoryLog log) {
        try {
            return world.isBroken(Rule.COMPACTED_EPOCHS) ? 0 : LogEpochs.exactFrom(log, LogReport.MAX_EPOCHS);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
