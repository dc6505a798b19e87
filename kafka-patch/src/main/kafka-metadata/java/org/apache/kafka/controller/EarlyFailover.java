// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.server.common.TopicIdPartition;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.common.Rule;
import io.rackspan.config.DynamicSettings;
import io.rackspan.config.FailoverSettings;
import io.rackspan.failover.ContactReport;
import io.rackspan.failover.EarlyFencing;
import io.rackspan.failover.FailoverMetrics;
import io.rackspan.failover.Reachability;
import io.rackspan.failover.Witnesses;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Acts on the contact reports in heartbeats: it fences {@link SilentBrokers} and replaces {@link IsolatedLeaders}. Only
 * a report of silence causes any work. It also passes the reports on disks to {@link BadDisks} and {@link FullDisks}.
 * {@link FailoverHolds} limits all of them. Used by the controller's event thread.
 */
final class EarlyFailover {

    /** The controller's state. */
    record Managers(FeatureControlManager features, ClusterControlManager brokers, ReplicationControlManager partitions,
                    ConfigurationControlManager configs) { }

    /** Queues an operation for the controller's event thread, which applies its records. */
    interface Submit extends Consumer<Supplier<ControllerResult<Void>>> { }

    /** What has been learned since this controller became active. Kafka creates the heartbeat manager then. */
    private record Term(BrokerHeartbeatManager heartbeats, Witnesses witnesses, FailoverHolds holds,
                        SilentBrokers silent, IsolatedLeaders isolated, BadDisks hung, FullDisks full) { }

    private final Managers managers;
    private final Map<String, ?> serverProperties;
    private final FailoverMetrics metrics;
    private final Time time;
    private final Submit submit;
    private final DiskReports disks;
    private final SearchBudget budget;
    private final RecordedPromises promises;
    private final PlannedElections planned;
    private volatile Term term;

    EarlyFailover(Managers managers, Map<String, ?> serverProperties, FailoverMetrics metrics, Time time,
                  RecordedPromises promises, Submit submit) {
        this.managers = managers;
        this.serverProperties = serverProperties;
        this.metrics = metrics;
        this.time = time;
        this.submit = submit;
        this.disks = new DiskReports(time);
        this.budget = new SearchBudget(time);
        this.promises = promises;
        this.planned = new PlannedElections(managers.partitions, this::holds, submit, time);
    }

    RecordedPromises promises() {
        return promises;
    }

    FailoverHolds holds() {
        return term().holds;
    }

    Submit submit() {
        return submit;
    }

    PlannedElections planned() {
        return planned;
    }

    /** See {@link FailoverHolds#into}. Any thread may call it. */
    <T extends Message> T withHolds(T response) {
        Term known = term;
        return known == null ? response : known.holds.into(response);
    }

    DiskReports disks() {
        return disks;
    }

    /** See {@link BadDisks#review}. */
    boolean review(BrokerHeartbeatRequestData heartbeat) {
        managers.brokers.checkBrokerEpoch(heartbeat.brokerId(), heartbeat.brokerEpoch());
        disks.received(heartbeat);
        holds().received(heartbeat);
        planned.review(heartbeat);
        term().full.review(heartbeat.brokerId(), time.hiResClockMs());
        return term().hung.review(heartbeat, this::settings, time.hiResClockMs());
    }

    /** Takes note of a heartbeat that the controller has accepted. */
    void received(BrokerHeartbeatRequestData heartbeat) {
        ContactReport report = ContactReport.in(heartbeat);
        term().witnesses.received(heartbeat.brokerId(), heartbeat.brokerEpoch(), report, time.hiResClockMs());
        if (disks.isStalled(heartbeat.brokerId())) {
            term().witnesses.stalled(heartbeat.brokerId());
        }
        if (report.hasSilence()) {
            submit.accept(this::step);
        }
    }

    /** The changes for those of the partitions that {@link IsolatedLeaders#electPreferred} serves. */
    Map<TopicIdPartition, ApiMessageAndVersion> electAcrossCuts(Collection<TopicIdPartition> ids) {
        Map<TopicIdPartition, ApiMessageAndVersion> changes = new HashMap<>();
        Reachability view = observe(time.hiResClockMs());
        ids.forEach(id -> term().isolated.electPreferred(id, view).ifPresent(change -> changes.put(id, change)));
        return changes;
    }

    private ControllerResult<Void> step() {
        long nowMs = time.hiResClockMs();
        if (budget.isSpent(nowMs) || !Rule.EARLY_FAILOVER.isAvailable(managers.features.rackspanLevel())) {
            return ControllerResult.of(List.of(), null);
        }
        Reachability view = observe(nowMs);
        List<ApiMessageAndVersion> records = term().silent.step(view, nowMs);
        if (records.isEmpty()) {
            records = term().isolated.step(view, nowMs);
        }
        if (records.isEmpty()) {
            budget.foundNothing(nowMs);
        } else {
            submit.accept(this::step);
        }
        return ControllerResult.of(records, null);
    }

    private Reachability observe(long nowMs) {
        return term().witnesses.observe(managers.brokers.brokerRegistrations().values(), settings(), nowMs);
    }

    private FailoverSettings settings() {
        return FailoverSettings.of(DynamicSettings.resolve(serverProperties,
            managers.configs.clusterConfig(), managers.configs.currentControllerConfig()));
    }

    private Term term() {
        BrokerHeartbeatManager heartbeats = managers.brokers.heartbeatManager();
        if (term == null || term.heartbeats != heartbeats) {
            EarlyFencing fencing = new EarlyFencing();
            FailoverHolds holds = new FailoverHolds(managers, promises, time);
            term = new Term(heartbeats, new Witnesses(), holds,
                new SilentBrokers(fencing, holds, managers, metrics::fenced),
                new IsolatedLeaders(managers.partitions, holds, metrics::handedOver),
                new BadDisks(managers, disks, fencing, holds, new SearchBudget(time), submit),
                new FullDisks(managers.partitions, disks, holds, submit));
        }
        return term;
    }
}
