// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.common.Rule;
import io.rackspan.failover.AckAnswer;
import io.rackspan.failover.AckReport;
import io.rackspan.failover.ContactReport;
import io.rackspan.failover.DrainMark;
import io.rackspan.failover.HeldFailover;
import io.rackspan.metadata.UncleanControllers;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/**
 * Holds back the actions that could lose a record which Kafka keeps. A leader moves only while its broker's
 * {@link AckReport} promises that nothing is lost, and no replica leaves early where elections may be unclean.
 *
 * <p>It lasts as long as one controller is active. Used by the event thread, except that any may call {@link #into}.
 */
final class FailoverHolds {

    /** A broker that has sent no heartbeat for this time no longer counts for tools and defaults. */
    private static final long CURRENT_MS = 30_000;

    /** The promises are recorded again at this interval, for controllers that have started from a snapshot. */
    private static final long RECORD_MS = 10_000;

    /** How long a request for a promise outlasts its last repetition. */
    private static final long REQUEST_MS = 1500;

    /** @param isWatched true if the broker takes part in early failover */
    private record Received(long brokerEpoch, long sequence, long atMs, AckReport report, boolean isWatched) {

        boolean isHeld() {
            return report == AckReport.NONE ? isWatched : !report.topics().isEmpty();
        }
    }

    private final EarlyFailover.Managers managers;
    private final RecordedPromises recorded;
    private final Time time;
    private final Map<Integer, Received> reports = new ConcurrentSkipListMap<>();
    private final Set<Integer> toAsk = new HashSet<>();
    private final Map<Integer, Long> askedUntilMs = new HashMap<>();
    private Long recordedMs;
    private volatile boolean isUncleanByDefault;

    FailoverHolds(EarlyFailover.Managers managers, RecordedPromises recorded, Time time) {
        this.managers = managers;
        this.recorded = recorded;
        this.time = time;
    }

    void received(BrokerHeartbeatRequestData heartbeat) {
        AckReport report = AckReport.in(heartbeat);
        Received before = reports.get(heartbeat.brokerId());
        long latest = before == null || before.brokerEpoch != heartbeat.brokerEpoch() ? -1 : before.sequence;
        if (report == AckReport.NONE || report.sequence() >= latest) {
            reports.put(heartbeat.brokerId(), new Received(heartbeat.brokerEpoch(), Math.max(latest, report.sequence()),
                time.hiResClockMs(), report, !ContactReport.in(heartbeat).settings().isOff()));
        }
        isUncleanByDefault = managers.configs().uncleanLeaderElectionEnabledForTopic("")
            || managers.brokers().controllerRegistrations().values().stream().anyMatch(controller ->
                UncleanControllers.includes(controller, managers.configs()::getConfigs)
                    && !managers.features().isRetiredController.test(controller.id()))
            || current().stream().anyMatch(each -> each.getValue().report.isUnclean());
    }

    /**
     * Leaves the {@link AckAnswer} in the heartbeat. The end of a promise is added to the result's records, so it is
     * committed before the broker gets the answer.
     *
     * @param offset that of the last record that this controller has written
     */
    <T> ControllerResult<T> answer(BrokerHeartbeatRequestData heartbeat, ControllerResult<T> result, long offset) {
        int id = heartbeat.brokerId();
        long nowMs = time.hiResClockMs();
        boolean hasReport = AckReport.in(heartbeat) != AckReport.NONE;
        if (toAsk.remove(id)) {
            askedUntilMs.put(id, nowMs + REQUEST_MS);
        }
        if (hasReport) {
            new AckAnswer(offset, nowMs < askedUntilMs.getOrDefault(id, nowMs), isUncleanByDefault,
                TimeUnit.NANOSECONDS.toMillis(managers.brokers().sessionTimeoutNs)).into(heartbeat);
        }
        boolean allows = hasPromised(id);
        // Other controllers may remember promises that this one has never seen.
        boolean isDue = recordedMs == null ? hasReport : allows && nowMs - recordedMs >= RECORD_MS;
        if (!isDue && allows == recorded.contains(new BrokerIdAndEpoch(id, heartbeat.brokerEpoch()))) {
            return result;
        }
        recordedMs = nowMs;
        List<ApiMessageAndVersion> records = new ArrayList<>(result.records());
        records.add(RecordedPromises.record(managers.brokers().brokerRegistrations().values().stream()
            .filter(broker -> hasPromised(broker.id()))
            .map(broker -> new BrokerIdAndEpoch(broker.id(), broker.epoch())).toList()));
        return new ControllerResult<>(records, result.response(), result.isAtomic());
    }

    /** True if the broker's leaders may move without notice. */
    boolean allowsFailover(int id) {
        return hasPromised(id) && current().stream().map(each -> each.getValue().report).noneMatch(report ->
            report.omitsUnanswered() || report.unanswered().stream().anyMatch(topic -> leads(id, topic)));
    }

    /** A write with acks=0 cannot wait for the end of a promise, and its producer may turn to any partition next. */
    private boolean leads(int broker, String topic) {
        Uuid id = managers.partitions().getTopicId(topic);
        return id != null
            && managers.partitions().partitionsOf(id).values().stream().anyMatch(each -> each.leader == broker);
    }

    private boolean hasPromised(int id) {
        BrokerRegistration broker = managers.brokers().registration(id);
        Received last = reports.get(id);
        return broker != null && (last != null && last.brokerEpoch == broker.epoch() ? last.report.allowsFailover()
            : recorded.contains(new BrokerIdAndEpoch(id, broker.epoch())));
    }

    /** True if the broker may also leave all its ISRs. */
    boolean allowsFencing(int broker) {
        return allowsFailover(broker)
            && !new LeaderMoves(managers.partitions()).hasReplica(broker, this::isUnclean, (topic, partition) -> true);
    }

    /** True if a replica of the topic that has left the ISR could be elected, by this controller or a later one. */
    boolean isUnclean(String topic) {
        String own =
            managers.configs().currentTopicConfig(topic).get(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG);
        return own == null ? isUncleanByDefault : Boolean.parseBoolean(own.trim());
    }

    /** True if a move of this leader would drop the writes with acks=0 that are on their way to it. */
    boolean hasUnansweredWrites(int leader, TopicIdPartition partition) {
        AckReport report = report(leader);
        return report.omitsUnanswered()
            || report.unanswered().contains(managers.partitions().getTopic(partition.topicId()).name());
    }

    /** True if the broker has early writes, or if this controller cannot know yet. */
    boolean hasEarlyWrites(int broker) {
        return isUnheard(broker) || !report(broker).topics().isEmpty();
    }

    private boolean isUnheard(int broker) {
        return !reports.containsKey(broker) && managers.brokers().isActive(broker) && !hasPromised(broker)
            && Rule.EARLY_FAILOVER.isAvailable(managers.features().rackspanLevel());
    }

    /** True if the leader can move now without a loss. The broker is asked to make it so, or to keep it so. */
    boolean prepareMove(int leader, TopicIdPartition partition) {
        toAsk.add(leader);
        return report(leader).allowsMove(partition);
    }

    /** See {@link AckReport#mayLack}. The records of a leader that is drained by force do not count. */
    boolean mayLack(int replica, int leader, TopicIdPartition partition) {
        return (isUnheard(leader) || report(leader).mayLack(replica, partition))
            && !DrainMark.isForced(managers.configs().clusterConfig(), leader);
    }

    /** Adds the {@link HeldFailover} to a response, and returns it. */
    <T extends Message> T into(T response) {
        List<HeldFailover.Broker> held = current().stream().filter(each -> each.getValue().isHeld())
            .map(each -> new HeldFailover.Broker(each.getKey(), each.getValue().report.topics())).toList();
        boolean isEnabled = current().stream().anyMatch(each -> each.getValue().isWatched);
        return new HeldFailover(held, isEnabled, isEnabled && isUncleanByDefault).into(response);
    }

    private AckReport report(int id) {
        BrokerRegistration broker = managers.brokers().registration(id);
        Received last = reports.get(id);
        return broker != null && last != null && last.brokerEpoch == broker.epoch() ? last.report : AckReport.NONE;
    }

    private List<Map.Entry<Integer, Received>> current() {
        long nowMs = time.hiResClockMs();
        return reports.entrySet().stream().filter(each -> nowMs - each.getValue().atMs < CURRENT_MS).toList();
    }
}
