// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * How many requests a follower keeps at the leader, and how closely the leader may answer them.
 *
 * <p>The gap spreads the responses over a round trip and bounds their CPU cost. The number of requests follows the
 * traffic, so an idle stream has one, like an ordinary fetcher. A request is replaced only after its response was
 * processed, so a slow leader or follower gets fewer and larger responses. More requests than a round trip uses would
 * only expire, which costs an empty response and another request each.
 *
 * <p>With many busy partitions every gap ends in a response, and every response in further produce requests. The gap
 * then grows, which saves CPU time and adds at most an eighth of the round trip to the mean latency.
 *
 * <p>If a broker is short of CPU, small responses queue, and each record waits for all of them. The gap therefore also
 * grows to half of the delay above the round trip, which leaves about two responses in that queue.
 */
final class StreamWindow {

    static final int MAX_REQUESTS = 16;

    private static final int RESPONSES_PER_ROUND_TRIP = 12;
    private static final int SPARE_REQUESTS = MAX_REQUESTS - RESPONSES_PER_ROUND_TRIP;
    private static final long MIN_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    /** The gap starts to grow at 2,000 partitions with records per second. */
    private static final long GAP_PER_PARTITION_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final int MIN_RESPONSES_PER_ROUND_TRIP = 4;
    private static final double NEWEST_RESPONSE_WEIGHT = 0.125;
    /** A full link causes longer delays too, which fewer responses would not shorten. */
    private static final long MAX_QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final double SHORTER_QUEUE_WEIGHT = 0.25;
    /** The round trip is the minimum of this period and the one before, so it can rise again. */
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final long maxWaitNanos;
    /** When the last responses with records arrived, as a ring. */
    private final long[] busyNanos = new long[MAX_REQUESTS];
    /** For each of them, how many had arrived within a round trip. */
    private final int[] bursts = new int[MAX_REQUESTS];
    private int lastBusy;
    /** The moving average of the partitions with records in a response. */
    private double busyPartitions;
    /** The moving average of the delay above the round trip. It falls faster than it rises. */
    private double queueNanos;
    private long periodStartNanos;
    private long roundTripNanos;
    private long previousRoundTripNanos;

    StreamWindow(long roundTripNanos, long maxWaitNanos, long nowNanos) {
        this.roundTripNanos = roundTripNanos;
        this.previousRoundTripNanos = roundTripNanos;
        this.maxWaitNanos = maxWaitNanos;
        this.periodStartNanos = nowNanos;
        Arrays.fill(busyNanos, nowNanos - Math.max(IDLE_NANOS, maxWaitNanos + roundTripNanos));
    }

    /** Notes a response with records for that many partitions, which took {@code roundTrip} apart from its wait. */
    void responded(long roundTrip, long partitions, long nowNanos) {
        if (nowNanos - periodStartNanos >= PERIOD_NANOS) {
            periodStartNanos = nowNanos;
            previousRoundTripNanos = roundTripNanos;
            roundTripNanos = Long.MAX_VALUE;
        }
        roundTripNanos = Math.min(roundTripNanos, Math.max(0, roundTrip));
        long queued = Math.min(MAX_QUEUE_NANOS, Math.max(0, roundTrip - roundTripNanos()));
        queueNanos += (queued < queueNanos ? SHORTER_QUEUE_WEIGHT : NEWEST_RESPONSE_WEIGHT) * (queued - queueNanos);
        busyPartitions += NEWEST_RESPONSE_WEIGHT * (partitions - busyPartitions);
        if (partitions > 0) {
            lastBusy = (lastBusy + 1) % MAX_REQUESTS;
            busyNanos[lastBusy] = nowNanos;
            long span = roundTripNanos() + (long) queueNanos + gapNanos();
            bursts[lastBusy] = 0;
            for (long arrived : busyNanos) {
                bursts[lastBusy] += nowNanos - arrived <= span ? 1 : 0;
            }
        }
    }

    long roundTripNanos() {
        return Math.min(roundTripNanos, previousRoundTripNanos);
    }

    long gapNanos() {
        long least = Math.max(MIN_GAP_NANOS, roundTripNanos() / RESPONSES_PER_ROUND_TRIP);
        long forLoad = (long) (busyPartitions * GAP_PER_PARTITION_NANOS);
        long usual = Math.max(least, Math.min(forLoad, roundTripNanos() / MIN_RESPONSES_PER_ROUND_TRIP));
        return Math.max(usual, (long) queueNanos / 2);
    }

    /** The number of requests to keep in flight: twice as many as the busiest recent round trip has used. */
    int requests(long nowNanos) {
        if (nowNanos - busyNanos[lastBusy] >= IDLE_NANOS) {
            return 1;
        }
        int recent = 0;
        for (int i = 0; i < MAX_REQUESTS; i++) {
            recent = Math.max(recent, nowNanos - busyNanos[i] < maxWaitNanos + roundTripNanos() ? bursts[i] : 0);
        }
        long usable = roundTripNanos() / gapNanos() + SPARE_REQUESTS;
        return (int) Math.min(Math.min(usable, MAX_REQUESTS), 2L * recent + 2);
    }
}
