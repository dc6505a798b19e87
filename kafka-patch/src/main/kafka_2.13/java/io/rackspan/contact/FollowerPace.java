// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import io.rackspan.config.FailoverTimes;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * What a leader has learned about another broker across all partitions: its usual replication delay, when it last made
 * progress, and how often it has stalled. Times are those of the stall watch's clock. Only {@link #fetched},
 * {@link #advanced}, {@link #receiving} and {@link #foundNarrow} are called outside the rounds of the watch.
 */
public final class FollowerPace {

    /** Each period of this length without a stall cancels one earlier stall. */
    public static final long CALM_MS = 60_000;

    /** How long a link counts as narrow after a slow response. */
    public static final long NARROW_MS = 10_000;

    /** The least usual delay on a narrow link, where fetches and receipts queue behind records or are lost. */
    public static final long NARROW_DELAY_MS = 500;

    /** Assumed until the first sample. It covers two round trips of 400 ms. */
    private static final long ASSUMED_DELAY_MS = 375;

    /** A longer delay is never regarded as usual. */
    private static final long MAX_USUAL_DELAY_MS = 1_000;

    private static final double SAMPLE_WEIGHT = 0.25;
    private static final long NO_SAMPLE = -1;
    private static final long NOT_STALLED = Long.MAX_VALUE;

    /** The values of replica.early.removal.lag.ms, replica.lag.time.max.ms and replica.fetch.wait.max.ms. */
    public interface Limits {
        long thresholdMs();

        long maxLagMs();

        long fetchWaitMs();
    }

    /** A fetcher's last receipt, which is valid for the partitions that it has fetched since that time. */
    private record Receiving(long fetchedSinceMs, long atMs) { }

    private final Supplier<Limits> settings;
    private final Map<String, Receiving> byFetcher = new ConcurrentHashMap<>();
    private double usualDelayMs = ASSUMED_DELAY_MS;
    private boolean isMeasured = false;
    private long slowestSampleMs = NO_SAMPLE;
    private int stalls = 0;
    private long stalledAtMs = NOT_STALLED;
    private long calmSinceRealMs;
    private long suspectedAtMs;
    /** The last round in which even a fetch that waits for records should have been followed by another. */
    private long absentAtMs = Long.MIN_VALUE;
    private volatile boolean isNarrow = false;
    private volatile long narrowUntilRealMs = Long.MIN_VALUE;
    private boolean hasFlushStalled;
    private volatile long advancedAtMs;
    private volatile long flushedAtMs;
    private volatile long fetchedAtMs;
    private volatile boolean isSuspected = false;

    FollowerPace(Supplier<Limits> settings) {
        this.settings = settings;
    }

    /** Doubles from the second stall on, so that a flapping follower is finally treated as Kafka treats it. */
    public long thresholdMs() {
        Limits now = settings.get();
        return Math.max(now.thresholdMs(), Math.min(now.thresholdMs() << Math.max(0, stalls - 1), now.maxLagMs()));
    }

    /** The time without progress after which it is overdue. A fetch cycle can double a distant follower's delay. */
    public long limitMs() {
        return thresholdMs() + 2 * Math.max((long) usualDelayMs, isNarrow ? NARROW_DELAY_MS : 0);
    }

    /** Records the delay of one append. It is capped, so that a long stall does not hide the next one. */
    public void sample(long delayMs) {
        slowestSampleMs = Math.max(slowestSampleMs, Math.min(delayMs, Math.min(limitMs(), MAX_USUAL_DELAY_MS)));
    }

    /** Counts the slowest sample of the round, so that the number of partitions does not matter. */
    public void endRound(long nowMs, long realMs) {
        countStalls(realMs);
        if (nowMs - fetchedAtMs > settings.get().fetchWaitMs() + limitMs()) {
            absentAtMs = nowMs;
        }
        isNarrow = realMs < narrowUntilRealMs;
        if (slowestSampleMs != NO_SAMPLE) {
            usualDelayMs += (isMeasured ? SAMPLE_WEIGHT : 1) * (slowestSampleMs - usualDelayMs);
            isMeasured = true;
            slowestSampleMs = NO_SAMPLE;
        }
    }

    /** A stall counts when it ends, so it counts once, and all of its partitions have the same threshold. */
    private void countStalls(long realMs) {
        long calmPeriods = Math.max(0, Math.min(stalls, (realMs - calmSinceRealMs) / CALM_MS));
        stalls -= (int) calmPeriods;
        calmSinceRealMs += calmPeriods * CALM_MS;
        if (advancedAtMs(hasFlushStalled) >= stalledAtMs) {
            hasFlushStalled = false;
            stalledAtMs = NOT_STALLED;
            stalls += thresholdMs() < settings.get().maxLagMs() ? 1 : 0;
            calmSinceRealMs = realMs;
        }
    }

    /** Records that a partition continues without the broker. */
    public void stalled(long nowMs, boolean isFlushed) {
        hasFlushStalled = isFlushed && (hasFlushStalled || stalledAtMs == NOT_STALLED);
        stalledAtMs = Math.min(stalledAtMs, nowMs);
    }

    /** Records that the broker has reported further records of any partition. */
    public void advanced(long nowMs, boolean isFlushed) {
        if (advancedAtMs != nowMs) {
            advancedAtMs = nowMs;
        }
        if (isFlushed && flushedAtMs != nowMs) {
            flushedAtMs = nowMs;
        }
    }

    /** The last progress that counts for a topic. Other topics advance while the flushes of the broker hang. */
    public long advancedAtMs(boolean isFlushed) {
        return isFlushed ? flushedAtMs : advancedAtMs;
    }

    public void receiving(String fetcher, long fetchedSinceMs, long nowMs) {
        byFetcher.put(fetcher, new Receiving(fetchedSinceMs, nowMs));
        fetched(nowMs);
    }

    /** The time of the last receipt that is valid for a partition that counts as fetched until that time, or 0. */
    public long receivingAtMs(long fetchedUntilMs) {
        long atMs = 0;
        for (Receiving receiving : byFetcher.values()) {
            atMs = receiving.fetchedSinceMs <= fetchedUntilMs ? Math.max(atMs, receiving.atMs) : atMs;
        }
        return atMs;
    }

    public void foundNarrow(long realMs) {
        narrowUntilRealMs = realMs + NARROW_MS;
        isNarrow = true;
    }

    /** Called for each partition of each fetch, so it avoids writes. */
    public void fetched(long nowMs) {
        if (fetchedAtMs != nowMs) {
            fetchedAtMs = nowMs;
        }
        if (isSuspected) {
            isSuspected = false;
        }
    }

    /** Records that the broker has stalled on one partition. */
    public void suspect(long nowMs) {
        if (!isSuspected) {
            suspectedAtMs = nowMs;
            isSuspected = true;
        }
    }

    /**
     * True if this broker has fetched any partition since just before the other one was suspected. If both were absent,
     * the other one's limit starts again when this one returns.
     */
    public boolean hasOutlasted(FollowerPace stalled, long nowMs) {
        return fetchedAtMs >= stalled.suspectedAtMs - FailoverTimes.PAUSE_MS
            && absentAtMs < nowMs - stalled.limitMs();
    }

    /**
     * True if the broker has stalled on one partition and fetches no other. Further partitions then skip the
     * threshold, or a transaction would wait for it once for each partition that it writes.
     */
    public boolean isSilent(long nowMs) {
        return isSuspected && nowMs - fetchedAtMs >= limitMs();
    }
}
