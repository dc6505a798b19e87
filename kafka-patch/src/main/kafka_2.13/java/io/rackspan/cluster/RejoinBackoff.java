// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

/**
 * How long a follower that was removed early must keep up before it rejoins the ISR. It bounds the metadata records
 * that a flapping follower causes. Guarded by the monitor of {@link EarlyRemovalGate}.
 */
final class RejoinBackoff {

    static final long FIRST_MS = 5_000;
    static final long MAX_MS = 40_000;

    /** After this time in the ISR, earlier removals are forgotten. */
    static final long CALM_MS = 60_000;

    private long requiredMs = 0;
    private long keepingUpSinceMs;
    private long rejoinedAtMs;

    void removed(long nowMs) {
        boolean isFirst = requiredMs == 0 || nowMs - rejoinedAtMs >= CALM_MS;
        requiredMs = isFirst ? FIRST_MS : Math.min(2 * requiredMs, MAX_MS);
        keepingUpSinceMs = nowMs;
    }

    /** The follower has been lagging until now. */
    void caughtUp(long nowMs) {
        keepingUpSinceMs = nowMs;
    }

    void rejoined(long nowMs) {
        rejoinedAtMs = nowMs;
    }

    void forget() {
        requiredMs = 0;
    }

    boolean isOver(long nowMs) {
        return nowMs - keepingUpSinceMs >= requiredMs;
    }
}
