// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

import java.util.function.Supplier;

/**
 * What a leader has learned about another broker across all partitions: its usual replication delay, and whether it
 * has stopped fetching. Times are those of {@link StallWatch#clockMs}. Only {@link #fetched} is called outside the
 * rounds of the watch.
 */
final class FollowerPace {

    /** Assumed until the first sample. It covers two round trips of 400 ms. */
    private static final long ASSUMED_DELAY_MS = 375;

    /** A longer delay is never regarded as usual. */
    private static final long MAX_USUAL_DELAY_MS = 1_000;

    private static final double SAMPLE_WEIGHT = 0.25;
    private static final long NO_SAMPLE = -1;

    private final Supplier<StallWatch.Settings> settings;
    private double usualDelayMs = ASSUMED_DELAY_MS;
    private boolean isMeasured = false;
    private long slowestSampleMs = NO_SAMPLE;
    private volatile long fetchedAtMs;
    private volatile boolean isSuspected = false;

    FollowerPace(Supplier<StallWatch.Settings> settings) {
        this.settings = settings;
    }

    long thresholdMs() {
        return settings.get().thresholdMs();
    }

    /** The time after which an append is overdue. A fetch cycle can double the delay of a distant follower. */
    long limitMs() {
        return thresholdMs() + 2 * (long) usualDelayMs;
    }

    /** Records the delay of one append. It is capped, so that a long stall does not hide the next one. */
    void sample(long delayMs) {
        slowestSampleMs = Math.max(slowestSampleMs, Math.min(delayMs, Math.min(limitMs(), MAX_USUAL_DELAY_MS)));
    }

    /** Counts the slowest sample of the round, so that the number of partitions does not matter. */
    void endRound() {
        if (slowestSampleMs != NO_SAMPLE) {
            usualDelayMs += (isMeasured ? SAMPLE_WEIGHT : 1) * (slowestSampleMs - usualDelayMs);
            isMeasured = true;
            slowestSampleMs = NO_SAMPLE;
        }
    }

    /** Called for each partition of each fetch, so it avoids writes. */
    void fetched(long nowMs) {
        if (fetchedAtMs != nowMs) {
            fetchedAtMs = nowMs;
        }
        if (isSuspected) {
            isSuspected = false;
        }
    }

    /** Records that the broker has stalled on one partition. */
    void suspect() {
        isSuspected = true;
    }

    /**
     * True if the broker has stalled on one partition and fetches no other. Further partitions then skip the
     * threshold, or a transaction would wait for it once for each partition that it writes.
     */
    boolean isSilent(long nowMs) {
        return isSuspected && nowMs - fetchedAtMs >= limitMs();
    }
}
