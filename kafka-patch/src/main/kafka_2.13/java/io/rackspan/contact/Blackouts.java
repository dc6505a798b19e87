// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import io.rackspan.config.FailoverConfigs;

/**
 * The latest time in which this broker was paused or heard none of its {@link FetchPartners}. Such a fault may have hit
 * everybody, and it does not end for everybody at once: processes resume in turn, and TCP can wait as long again before
 * it retransmits. A partner that has not been heard since then is excused for twice that long. Thread-safe.
 */
final class Blackouts {

    /** The default of replica.socket.timeout.ms, after which a fetcher gives up a stuck connection. */
    private static final long MAX_EXCUSE_MS = 30_000;

    /** A fetch that is read this soon after a pause may have waited in a socket buffer, while its sender paused too. */
    private static final long BUFFERED_MS = 500;

    private static final long NEVER = Long.MIN_VALUE;

    private final long minSilenceMs;
    private long updatedMs = NEVER;
    private long contactMs = NEVER;
    private long endedMs = NEVER;
    private long excusedUntilMs = NEVER;

    /** @param extraFetchWaitMs the time by which an idle fetch waits longer than usual */
    Blackouts(int extraFetchWaitMs) {
        this.minSilenceMs = FailoverConfigs.MIN_TIMEOUT_MS + (long) extraFetchWaitMs;
    }

    /**
     * Call it several times a second, because a longer interval counts as a pause of this broker.
     *
     * @param heardMs  the last time at which any partner was heard
     * @param joinedMs the last time at which a broker became a partner
     */
    synchronized void update(long heardMs, long joinedMs, long nowMs) {
        if (updatedMs != NEVER) {
            long silentSinceMs = Math.max(contactMs, joinedMs);
            if (nowMs - updatedMs >= FailoverConfigs.MIN_TIMEOUT_MS) {
                ended(nowMs - updatedMs, nowMs);
            }
            if (heardMs > silentSinceMs && heardMs - silentSinceMs >= minSilenceMs) {
                ended(heardMs - silentSinceMs, nowMs);
            }
        }
        updatedMs = Math.max(updatedMs, nowMs);
        contactMs = Math.max(contactMs, heardMs);
    }

    private void ended(long lengthMs, long nowMs) {
        endedMs = nowMs;
        excusedUntilMs = Math.max(excusedUntilMs, nowMs + Math.min(2 * lengthMs, MAX_EXCUSE_MS));
    }

    /** True if the silence of a partner that began at this time may be the rest of a blackout. */
    synchronized boolean excuses(long silentSinceMs, long nowMs) {
        return nowMs < excusedUntilMs && silentSinceMs <= endedMs + BUFFERED_MS;
    }

    /** The updates stop for a while, which is no pause. */
    synchronized void suspend() {
        updatedMs = NEVER;
    }
}
