// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel;
import kafka.server.QuotaFactory.QuotaManagers;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import com.yammer.metrics.core.Meter;

import io.rackspan.common.Rule;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.metadata.RackRules;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Decides after which produce requests the broker reads ahead, and counts them. After any other request, the
 * connection waits for the response, as in stock Kafka.
 */
public final class ProduceReadAhead {

    public static final String RATE = "ProduceReadAheadsPerSec";

    private static final long SWEEP_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Share(AppendWindow window, AppendWindow.Waiting waiting) { }

    /** A request between its append and its response. */
    public final class Appended {
        private final String connection;
        private final List<Share> shares = new ArrayList<>();
        private List<QuotaDeposit> deposits = List.of();
        private boolean readsAhead;

        private Appended(String connection) {
            this.connection = connection;
        }

        public boolean readsAhead() {
            return readsAhead;
        }

        /** Call it once, just before Kafka charges the quotas for the response. */
        public void complete(boolean acknowledged) {
            long now = time.nanoseconds();
            for (Share share : shares) {
                share.window().remove(share.waiting(), acknowledged, now);
            }
            for (QuotaDeposit deposit : deposits) {
                deposit.refund(time);
            }
            crowding.answered(connection, now);
        }
    }

    private final Predicate<String> isEnabled;
    private final QuotaManagers quotas;
    private final Time time;
    private final Meter rate;
    private final Crowding crowding;
    private final Map<TopicIdPartition, AppendWindow> windows = new ConcurrentHashMap<>();
    private final AtomicLong lastSweepNanos = new AtomicLong();

    /** Takes a look-up of the current value of a boolean broker setting. */
    public ProduceReadAhead(Predicate<String> isEnabled, QuotaManagers quotas, Time time, KafkaMetricsGroup metrics) {
        this.isEnabled = isEnabled;
        this.quotas = quotas;
        this.time = time;
        this.rate = metrics.newMeter(RATE, "requests", TimeUnit.SECONDS);
        this.crowding = new Crowding(time.nanoseconds());
    }

    /** True if the level allows read-ahead. */
    public static boolean isAvailable(RackRules rules) {
        return Rule.READ_AHEAD.isAvailable(RackRules.orNone(rules).level());
    }

    /**
     * True if a leader may have read ahead on this topic, so that every replica must keep its recent batches. A broker
     * that restarts cannot tell when the level or the minimum was lowered, so neither ends this.
     */
    public static boolean needsRecentBatches(RackRules rules, TopicsImage topics, String topic) {
        return !RackRules.isOff(rules)
            && (rules.applies(Rule.DUPLICATE_GUARDS, topic) || hasRequiredRacks(topics.getTopic(topic)));
    }

    /** Lowering the minimum pins all partitions that exist, which include the first. */
    private static boolean hasRequiredRacks(TopicImage topic) {
        PartitionRegistration first = topic == null ? null : topic.partitions().get(0);
        return first != null && first.recovery.pinnedRacks() > 1;
    }

    /**
     * Decides about a request that was just appended and waits for followers.
     *
     * @param idempotent whether all its batches have a producer id; a retry duplicates any other unanswered batch
     */
    public Appended decide(RequestChannel.Request request, Iterable<TopicIdPartition> partitions, boolean idempotent,
                           RackRules rules) {
        Appended appended = new Appended(request.context().connectionId);
        if (!isEnabled.test(PipeliningConfigs.READ_AHEAD_ENABLE)) {
            return appended;
        }
        boolean fits = enqueue(appended.shares, request.sizeInBytes(), partitions, rules);
        boolean crowds =
            crowding.received(appended.connection, request.startTimeNanos(), request.requestDequeueTimeNanos());
        boolean qualifies = fits && (idempotent || isEnabled.test(PipeliningConfigs.READ_AHEAD_NON_IDEMPOTENT_ENABLE));
        if (qualifies && crowds) {
            crowding.logSuspension(time.nanoseconds());
        } else if (qualifies && !quotas.produce().quotasEnabled() && !quotas.request().quotasEnabled()) {
            appended.readsAhead = true;
        } else if (qualifies) {
            QuotaDeposit bytes = QuotaDeposit.chargeBytes(quotas.produce(), request, time);
            QuotaDeposit handlerTime = QuotaDeposit.chargeHandlerTime(quotas.request(), request, time);
            appended.deposits = List.of(bytes, handlerTime);
            appended.readsAhead = !bytes.exceeds() && !handlerTime.exceeds();
        }
        if (appended.readsAhead) {
            rate.mark();
        }
        return appended;
    }

    /** Returns whether every partition has room. Each counts the whole request, because they share their links. */
    private boolean enqueue(List<Share> shares, int bytes, Iterable<TopicIdPartition> partitions, RackRules rules) {
        long now = time.nanoseconds();
        removeIdleWindows(now);
        boolean fits = true;
        for (TopicIdPartition partition : partitions) {
            if (rules.applies(Rule.READ_AHEAD, partition.topic())) {
                AppendWindow window = windows.computeIfAbsent(partition, key -> new AppendWindow());
                AppendWindow.Waiting waiting = window.add(bytes, now);
                shares.add(new Share(window, waiting));
                fits &= waiting.fits();
            } else {
                fits = false; // The replicas of this topic keep only Kafka's producer state.
            }
        }
        return fits && !shares.isEmpty();
    }

    private void removeIdleWindows(long now) {
        long last = lastSweepNanos.get();
        if (Math.abs(now - last) > SWEEP_NANOS && lastSweepNanos.compareAndSet(last, now)) {
            windows.values().removeIf(AppendWindow::pollIdle);
        }
    }
}
