// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

/**
 * Tells a silent connection from a slow one. An overloaded broker delays all of its clients at once, and their
 * {@link MetadataProbes} would add to the load of the cluster. Not thread-safe.
 */
final class ResponsePace {

    private static final long MAX_PATIENCE_MS = 5_000;
    /** The patience shrinks by one millisecond in this many. */
    private static final long DECAY = 4;

    private long connectedMs = Long.MIN_VALUE;
    private int awaited;
    private long awaitedSinceMs;
    private long observedMs;
    private long silenceMs;
    /** Twice the silence before a recent response. */
    private long patienceMs;

    /**
     * Notes the oldest unanswered request. If that has changed on the same connection, the previous one was answered.
     *
     * @param connectAttemptMs identifies the connection
     * @param holdTimeMs       the time for which a healthy broker may hold the request
     */
    void observe(long connectAttemptMs, int correlationId, long sentMs, long holdTimeMs, long now) {
        if (connectAttemptMs != connectedMs) {
            patienceMs = 0;
            awaitedSinceMs = sentMs;
        } else if (correlationId != awaited) {
            long earlierMs = patienceMs - Math.abs(observedMs - awaitedSinceMs) / DECAY;
            long atResponseMs = Math.min(MAX_PATIENCE_MS, Math.max(earlierMs, 2 * silenceMs));
            awaitedSinceMs = Math.max(sentMs, Math.min(observedMs, now));
            patienceMs = atResponseMs - Math.abs(awaitedSinceMs - observedMs) / DECAY;
        }
        connectedMs = connectAttemptMs;
        awaited = correlationId;
        observedMs = now;
        silenceMs = now - awaitedSinceMs - holdTimeMs;
    }

    /** True if no response has arrived for this time, nor for twice as long as recent ones took. */
    boolean isSilentFor(long limitMs) {
        return silenceMs >= Math.max(limitMs, patienceMs);
    }
}
