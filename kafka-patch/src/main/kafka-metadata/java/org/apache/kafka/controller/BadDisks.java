// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.metadata.BrokerHeartbeatReply;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.common.Rule;
import io.rackspan.config.FailoverSettings;
import io.rackspan.config.FailoverTimes;
import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.ContactReport;
import io.rackspan.failover.EarlyFencing;
import io.rackspan.failover.FlushStall;
import io.rackspan.protocol.Racks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Fences a broker while one of its log directories hangs. Moving only that directory's partitions would not help: its
 * appends occupy the request and fetcher threads, and hold locks that the broker needs to apply metadata.
 *
 * <p>The disks of other replicas must have worked for as long as a hang has to last. When a stall of all disks ends,
 * the first broker to recover would otherwise make the others look hung.
 *
 * <p>A stalled flush stops acknowledgements at once, so a shorter one suffices if its {@link FlushStall} stands out.
 */
final class BadDisks {

    private static final Logger LOG = LoggerFactory.getLogger(BadDisks.class);

    private record Decision(long brokerEpoch, long atMs) { }

    private final EarlyFailover.Managers managers;
    private final DiskReports reports;
    private final EarlyFencing limits;
    private final FailoverHolds holds;
    private final SearchBudget budget;
    private final EarlyFailover.Submit submit;
    private final LeaderMoves moves;
    private final Map<Integer, Decision> decisions = new HashMap<>();

    BadDisks(EarlyFailover.Managers managers, DiskReports reports, EarlyFencing limits, FailoverHolds holds,
             SearchBudget budget, EarlyFailover.Submit submit) {
        this.managers = managers;
        this.reports = reports;
        this.limits = limits;
        this.holds = holds;
        this.budget = budget;
        this.submit = submit;
        this.moves = new LeaderMoves(managers.partitions());
    }

    /**
     * Looks at a heartbeat before the controller processes it, and makes it ask for fencing when that is due.
     *
     * @return true if the broker has to stop serving, which it learns from {@link #asFenced}
     */
    boolean review(BrokerHeartbeatRequestData heartbeat, Supplier<FailoverSettings> own, long nowMs) {
        int broker = heartbeat.brokerId();
        List<BadDirectory> directories = BadDirectory.in(heartbeat);
        FailoverSettings settings =
            directories.isEmpty() ? FailoverSettings.OFF : own.get().and(ContactReport.in(heartbeat).settings());
        FlushStall flush = FlushStall.in(heartbeat);
        long hungMs = FailoverTimes.hungMs(settings);
        boolean isHung = directories.stream().anyMatch(each -> each.stalledMs() >= hungMs);
        if (!fencesEarly(settings) || !isHung && flush.currentMs() < FailoverTimes.hungFlushMs(settings)) {
            decisions.remove(broker);
            return false;
        }
        if (!managers.brokers().isUnfenced(broker)) {
            heartbeat.setWantFence(true);
            return true;
        }
        Decision decision = decisions.get(broker);
        if (decision == null || decision.brokerEpoch != heartbeat.brokerEpoch()) {
            IntPredicate works = isHung ? replica -> reports.hasWorkedFor(replica, hungMs)
                : replica -> reports.flushesPromptly(replica, flush);
            return (isHung || flush.isUnusual()) && !budget.isSpent(nowMs) && tryBegin(heartbeat, works, nowMs);
        }
        if (!holds.allowsFencing(broker)) {
            return false;
        }
        heartbeat.setWantFence(heartbeat.wantFence() || nowMs - decision.atMs >= FailoverTimes.HUNG_LISTED_MS);
        return true;
    }

    /** Moves the broker's leaders if fencing it helps and is allowed. */
    private boolean tryBegin(BrokerHeartbeatRequestData heartbeat, IntPredicate works, long nowMs) {
        int broker = heartbeat.brokerId();
        String rack = managers.brokers().brokerRegistrations().get(broker).rack().orElse(Racks.UNNAMED);
        if (!holds.allowsFencing(broker) || !helpsWrites(broker, works)
                || !limits.tryBegin(broker, heartbeat.brokerEpoch(), rack, nowMs)) {
            budget.foundNothing(nowMs);
            return false;
        }
        LOG.warn("Broker {} completes no append or flush in {}. Fencing it until its disk responds.", broker,
            BadDirectory.in(heartbeat).stream().filter(each -> !each.isFailed()).map(BadDirectory::path).toList());
        decisions.put(broker, new Decision(heartbeat.brokerEpoch(), nowMs));
        submit.accept(() -> ControllerResult.of(moves.ledBy(broker).stream().filter(id -> holds.allowsFailover(broker))
            .flatMap(id -> moves.move(id, List.of(broker), works).stream()).toList(), null));
        return true;
    }

    /** Tells the broker that it is fenced, so that it closes its connections while it is still listed. */
    static ControllerResult<BrokerHeartbeatReply> asFenced(ControllerResult<BrokerHeartbeatReply> result) {
        BrokerHeartbeatReply reply = result.response();
        return new ControllerResult<>(result.records(),
            new BrokerHeartbeatReply(reply.isCaughtUp(), true, reply.inControlledShutdown(), reply.shouldShutDown()),
                result.isAtomic());
    }

    private boolean fencesEarly(FailoverSettings settings) {
        return settings.fencesEarly() && Rule.EARLY_FAILOVER.isAvailable(managers.features().rackspanLevel());
    }

    /**
     * True if the broker has a replica of a partition that requires racks, and whose working in-sync replicas meet the
     * minimums. Its own replica need not be in sync: clients keep asking a listed broker for metadata.
     */
    private boolean helpsWrites(int broker, IntPredicate works) {
        return moves.hasReplica(broker, moves::failsOverEarly, (topic, partition) -> moves.minimums(topic, partition)
            .test(Replicas.toList(partition.isr).stream().filter(works::test).toList()));
    }
}
