// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

/**
 * The flow control of read-ahead for one partition. Thread-safe.
 *
 * <p>Appended requests queue in the log, where every other producer waits behind them. The broker therefore reads ahead
 * only while the waiting bytes fit what the followers confirm in two round trips. Each acknowledgement measures that
 * rate: the bytes that waited at its append were confirmed within its latency.
 *
 * <p>One large request can fill a link, and a second one then only doubles the queue. After such an attempt, large
 * requests wait as in stock Kafka for a while.
 */
final class AppendWindow {

    /** Five requests of the Java producer's default batch size. */
    static final long MIN_BYTES = 80L << 10;
    static final long MAX_BYTES = 16L << 20;
    /** Scheduling delays, which exceed the round trip between near racks. */
    private static final long JITTER_NANOS = 5_000_000;
    /** Just over half, so that the window grows past the present queue if that adds no latency. */
    private static final double PROBE_SHARE = 0.6;
    private static final int SMOOTHING = 8;
    /** With {@link #PROBE_SHARE}, a request this far above the target took 1.5 times as long as without read-ahead. */
    private static final double FULL_LINK_FACTOR = 1.25;
    private static final int BACKOFF_REQUESTS = 16;

    /**
     * A request that waits for followers.
     *
     * @param queued the waiting bytes at its append, including its own
     * @param fits whether the window has room for another request
     * @param plain whether no waiting request had left such room, so that stock Kafka would have the same queue
     */
    record Waiting(long bytes, long queued, long sinceNanos, boolean fits, boolean plain) { }

    private long limit = MIN_BYTES;
    private long waitingBytes;
    private int fitting;
    /** The number of large requests until the next attempt to read ahead after one. */
    private int backoff;
    private long roundTripNanos;
    private boolean used = true;

    synchronized Waiting add(long bytes, long nowNanos) {
        used = true;
        waitingBytes += bytes;
        boolean backsOff = bytes > MIN_BYTES && backoff > 0;
        backoff -= backsOff ? 1 : 0;
        Waiting request = new Waiting(bytes, waitingBytes, nowNanos, waitingBytes <= limit && !backsOff, fitting == 0);
        fitting += request.fits() ? 1 : 0;
        return request;
    }

    /** Ends a wait. The latency of a failed request says nothing about the followers. */
    synchronized void remove(Waiting request, boolean acknowledged, long nowNanos) {
        waitingBytes -= request.bytes();
        fitting -= request.fits() ? 1 : 0;
        if (!acknowledged) {
            return;
        }
        long latency = Math.max(1, nowNanos - request.sinceNanos());
        updateRoundTrip(request, latency);
        long target = 2 * roundTripNanos + JITTER_NANOS;
        if (request.bytes() > MIN_BYTES && isSecond(request) && latency > FULL_LINK_FACTOR * target) {
            backoff = BACKOFF_REQUESTS;
        }
        // One sample at most doubles the queue. A retry, for example, is acknowledged without any replication.
        long confirmed = (long) (request.queued() * Math.min(2, (double) target / latency));
        limit = latency <= target ? Math.max(limit, confirmed) : Math.min(limit, confirmed);
        limit = Math.max(MIN_BYTES, Math.min(MAX_BYTES, limit));
    }

    /** True if read-ahead put the request behind about one other. The limit alone can shorten a longer queue. */
    private static boolean isSecond(Waiting request) {
        return !request.plain() && Math.round((double) request.queued() / request.bytes()) == 2;
    }

    /** Returns whether nothing was appended since the last call. */
    synchronized boolean pollIdle() {
        boolean idle = !used;
        used = false;
        return idle;
    }

    /** A queue that read-ahead has built must not raise the estimate, or it would justify itself. */
    private void updateRoundTrip(Waiting request, long latency) {
        if (latency < roundTripNanos) {
            roundTripNanos = latency;
        } else if (request.queued() == request.bytes() && request.bytes() <= MIN_BYTES) {
            roundTripNanos += (latency - roundTripNanos) / SMOOTHING;
        }
        if (request.plain()) {
            roundTripNanos = Math.max(roundTripNanos, (long) (latency * PROBE_SHARE));
        }
    }
}
