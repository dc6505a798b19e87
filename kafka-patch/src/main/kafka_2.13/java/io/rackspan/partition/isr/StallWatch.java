// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.config.ReplicationConfigs;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import com.yammer.metrics.core.Meter;

import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.config.FailoverTimes;
import io.rackspan.contact.FollowerPace;
import io.rackspan.contact.PeerContacts;
import io.rackspan.contact.Receipt;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The broker-wide part of early ISR removal: the timer that checks partitions with unreplicated appends, and the
 * {@link FollowerPace} of each other broker. Nothing is scheduled while all partitions are idle.
 *
 * <p>Delays are measured on a clock that advances only with the checks. A leader that is paused or starved has not
 * read its followers' fetches either, so that time must not count against them.
 */
public final class StallWatch {

    public static final String REMOVALS = "EarlyIsrRemovalsPerSec";
    public static final String REMOVED = "EarlyRemovedReplicaCount";

    public static final long PERIOD_MS = EarlyRemovalConfigs.CHECK_INTERVAL_MS;
    private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);

    /** Implemented by the ISR listener of a partition, whose constructor has to stay as it is. */
    public interface Provider {
        StallWatch stallWatch();
    }

    /**
     * @param thresholdMs the value of replica.early.removal.lag.ms
     * @param startupMs   the time that a follower may need for its first fetch of a leader epoch
     * @param maxLagMs    the value of replica.lag.time.max.ms
     * @param fetchWaitMs the value of replica.fetch.wait.max.ms
     */
    public record Settings(boolean isEnabled, long thresholdMs, long startupMs, long maxLagMs, long fetchWaitMs)
            implements FollowerPace.Limits {

        /** Assumes the default of replica.fetch.wait.max.ms. */
        public Settings(boolean isEnabled, long thresholdMs, long startupMs, long maxLagMs) {
            this(isEnabled, thresholdMs, startupMs, maxLagMs, ReplicationConfigs.REPLICA_FETCH_WAIT_MAX_MS_DEFAULT);
        }

        /** A follower that learns of an epoch before its leader backs off, and then waits for its previous fetch. */
        static Settings of(AbstractConfig config) {
            long backoffMs = config.getInt("replica.fetch.backoff.ms");
            long waitMs = config.getInt("replica.fetch.wait.max.ms");
            return new Settings(config.getBoolean(EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE),
                config.getInt(EarlyRemovalConfigs.EARLY_REMOVAL_LAG_MS), 2 * (backoffMs + waitMs),
                config.getLong("replica.lag.time.max.ms"), waitMs);
        }
    }

    private final Scheduler scheduler;
    private final Time time;
    private final Runnable removalListener;
    private final PeerContacts contacts;
    private volatile Settings settings;
    private volatile long clockMs = 0;

    // Guarded by this
    private List<Runnable> checks = new ArrayList<>();
    private boolean isScheduled = false;
    private long advancedAtMs;

    /** @param removalListener runs for each early removal that the controller has committed */
    public StallWatch(Settings settings, Scheduler scheduler, Time time, Runnable removalListener) {
        this.settings = settings;
        this.scheduler = scheduler;
        this.time = time;
        this.removalListener = removalListener;
        this.contacts = new PeerContacts(time, this::settings);
    }

    /** Creates the watch of a broker and adds its metrics. {@code led} returns the partitions that it leads. */
    public static StallWatch create(AbstractConfig config, Scheduler scheduler, Time time, KafkaMetricsGroup metrics,
                                    Supplier<Iterator<EarlyRemovalGate>> led) {
        Meter removals = metrics.newMeter(REMOVALS, "removals", TimeUnit.SECONDS);
        metrics.newGauge(REMOVED, () -> countRemoved(led.get()));
        return new StallWatch(Settings.of(config), scheduler, time, () -> removals.mark());
    }

    private static int countRemoved(Iterator<EarlyRemovalGate> gates) {
        int count = 0;
        while (gates.hasNext()) {
            count += gates.next().removedCount();
        }
        return count;
    }

    /** Returns the watch of this ISR listener, or null if it has none. */
    public static StallWatch of(Object listener) {
        return listener instanceof Provider provider ? provider.stallWatch() : null;
    }

    /** Takes over changed settings. Each partition must then be told that its metadata has changed. */
    public void reconfigure(AbstractConfig config) {
        settings = Settings.of(config);
    }

    public Settings settings() {
        return settings;
    }

    /** The time that this broker has spent watching its followers. */
    long clockMs() {
        return clockMs;
    }

    /** The broker's only record of its peers. */
    public PeerContacts contacts() {
        return contacts;
    }

    /** Takes the receipt of an authorized follower. The client id tells its fetchers apart. */
    public void received(int broker, String clientId, Receipt receipt) {
        contacts.find(broker)
            .ifPresent(peer -> peer.pace.receiving(clientId, clockMs - receipt.fetchedMsAgo(), clockMs));
        if (receipt.isSlow()) {
            foundNarrow(broker);
        }
    }

    /** A response between this broker and the other has been slow, in either direction. */
    public void foundNarrow(int broker) {
        contacts.find(broker).ifPresent(peer -> peer.pace.foundNarrow(time.hiResClockMs()));
    }

    /** True if a removed follower could be elected. The controller's default can differ from that of this broker. */
    boolean mayElectUncleanly(UnifiedLog log) {
        return log == null || log.config().uncleanLeaderElectionEnable || contacts.controller().isUncleanByDefault()
            && !log.config().overriddenConfigs.contains(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG);
    }

    void markRemoval() {
        removalListener.run();
    }

    /** Runs a check once, in the next round. */
    void add(Runnable check) {
        synchronized (this) {
            checks.add(check);
            if (isScheduled) {
                return;
            }
            isScheduled = true;
            advancedAtMs = time.hiResClockMs();
        }
        schedule();
    }

    private void schedule() {
        scheduler.scheduleOnce("early-isr-removal", this::runRound, PERIOD_MS);
    }

    private void runRound() {
        for (Runnable check : beginRound()) {
            try {
                check.run();
            } catch (RuntimeException e) {
                LOG.warn("Failed to check a partition for stalled followers", e);
            }
        }
        contacts.all().forEach(peer -> peer.pace.endRound(clockMs, time.hiResClockMs()));
        if (endRound()) {
            schedule();
        }
    }

    private synchronized List<Runnable> beginRound() {
        long nowMs = time.hiResClockMs();
        long elapsedMs = nowMs - advancedAtMs;
        advancedAtMs = nowMs;
        clockMs += elapsedMs <= FailoverTimes.PAUSE_MS ? elapsedMs : PERIOD_MS;
        List<Runnable> due = checks;
        checks = new ArrayList<>(due.size());
        return due;
    }

    /** Returns true if another round is needed. */
    private synchronized boolean endRound() {
        isScheduled = !checks.isEmpty();
        return isScheduled;
    }
}
