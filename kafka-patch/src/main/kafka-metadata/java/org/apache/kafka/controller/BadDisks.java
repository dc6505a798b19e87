// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.BrokerHeartbeatReply;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.common.FailoverSettings;
import io.rackspan.common.RackspanVersion;
import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.ContactReport;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Keeps the brokers' reports of bad log directories, and fences a broker while one of them hangs. Moving only
 * that directory's partitions would not help: its appends occupy the request and fetcher threads, and hold locks
 * that the broker needs to apply metadata.
 */
final class BadDisks {

    private static final Logger LOG = LoggerFactory.getLogger(BadDisks.class);

    /** A disk gets this multiple of the silence after which a broker is fenced early. */
    private static final long TIMEOUT_FACTOR = 5;

    /** The report of a broker that has stopped sending heartbeats is dropped after this time. */
    private static final long REPORT_MS = 30_000;

    /** Leaders move this long before the fencing. librdkafka discards a new leader if the old one is not listed. */
    private static final long LISTED_MS = 2000;

    private record Report(long atMs, List<BadDirectory> directories) { }

    private final Map<Integer, Report> reports = new ConcurrentHashMap<>();
    private final EarlyFailover.Managers managers;
    private final Time time;
    private final EarlyFailover.Submit submit;
    private final LeaderMoves moves;
    private final Map<Integer, Long> decidedMs = new TreeMap<>();

    BadDisks(EarlyFailover.Managers managers, Time time, EarlyFailover.Submit submit) {
        this.submit = submit;
        this.moves = new LeaderMoves(managers.partitions());
        this.managers = managers;
        this.time = time;
    }

    /** The current reports of all brokers. Any thread may call it. */
    List<BadDirectory> reported() {
        return new TreeMap<>(reports).values().stream().filter(report -> time.hiResClockMs() - report.atMs < REPORT_MS)
            .flatMap(report -> report.directories.stream()).toList();
    }

    /**
     * Takes note of a heartbeat before the controller processes it, and makes it ask for fencing when that is due.
     *
     * @return true if the broker has to stop serving, which it learns from {@link #asFenced}
     */
    boolean review(BrokerHeartbeatRequestData heartbeat, Supplier<FailoverSettings> own) {
        int broker = heartbeat.brokerId();
        managers.brokers().checkBrokerEpoch(broker, heartbeat.brokerEpoch());
        List<BadDirectory> directories = BadDirectory.in(heartbeat);
        long nowMs = time.hiResClockMs();
        Report before = directories.isEmpty() ? reports.remove(broker)
            : reports.put(broker, new Report(nowMs, directories));
        List<String> hung = directories.isEmpty() ? List.of()
            : hung(directories, own.get().and(ContactReport.in(heartbeat).settings()));
        if (hung.isEmpty() || before == null || nowMs - before.atMs >= REPORT_MS) {
            decidedMs.remove(broker);
        }
        if (hung.isEmpty()) {
            return false;
        }
        if (!managers.brokers().isUnfenced(broker)) {
            heartbeat.setWantFence(true);
            return true;
        }
        if (!helpsWrites(broker) || moves.risksUncleanElection(broker, List.of(broker), managers.configs())) {
            return false;
        }
        if (decidedMs.putIfAbsent(broker, nowMs) == null) {
            LOG.warn("Broker {} completes no append in {}. Fencing it until its disk responds.", broker, hung);
            submit.accept(() -> moveLeaders(broker));
        } else if (nowMs - decidedMs.get(broker) >= LISTED_MS) {
            heartbeat.setWantFence(true);
        }
        return true;
    }

    /** Tells the broker that it is fenced, so that it closes its connections while it is still listed. */
    static ControllerResult<BrokerHeartbeatReply> asFenced(ControllerResult<BrokerHeartbeatReply> result) {
        BrokerHeartbeatReply reply = result.response();
        return new ControllerResult<>(result.records(),
            new BrokerHeartbeatReply(reply.isCaughtUp(), true, reply.inControlledShutdown(), reply.shouldShutDown()),
                result.isAtomic());
    }

    private List<String> hung(List<BadDirectory> directories, FailoverSettings settings) {
        boolean isEnabled = settings.fencesEarly()
            && RackspanVersion.hasEarlyFailover(managers.features().rackspanLevel());
        return directories.stream()
            .filter(each -> isEnabled && each.stalledMs() >= TIMEOUT_FACTOR * settings.timeoutMs())
            .map(BadDirectory::path).toList();
    }

    private ControllerResult<Void> moveLeaders(int broker) {
        List<Integer> stalled = stalledBrokers();
        return ControllerResult.of(moves.ledBy(broker).stream()
            .flatMap(id -> moves.move(id, List.of(broker), replica -> !stalled.contains(replica)).stream())
                .toList(), null);
    }

    private List<Integer> stalledBrokers() {
        return reported().stream().filter(each -> !each.isFailed()).map(BadDirectory::broker).toList();
    }

    /**
     * True if the broker has a replica of a partition that requires racks and is in sync on a broker whose disks
     * respond. Its own replica need not be in sync: clients keep asking a listed broker for metadata.
     */
    private boolean helpsWrites(int broker) {
        List<Integer> stalled = stalledBrokers();
        ReplicationControlManager partitions = managers.partitions();
        return partitions.topicIds().entrySet().stream()
            .filter(topic -> partitions.recovery(topic.getKey()).rules().declaredRacks() > 1)
            .flatMap(topic -> partitions.partitionsOf(topic.getValue()).values().stream())
            .anyMatch(partition -> Replicas.contains(partition.replicas, broker)
                && !stalled.containsAll(Replicas.toList(partition.isr)));
    }
}
