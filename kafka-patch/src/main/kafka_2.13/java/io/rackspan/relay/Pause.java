// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import io.rackspan.config.FailoverTimes;

/** How long a mate avoids a relay or declines a partition. The time doubles while failures follow each other. */
final class Pause {

    private long lengthMs;
    private long untilMs;

    /** Starts a pause and returns its length. */
    long begin(long nowMs) {
        lengthMs = Math.max(FailoverTimes.RELAY_PAUSE_MS, Math.min(2 * lengthMs, FailoverTimes.RELAY_MAX_PAUSE_MS));
        untilMs = nowMs + lengthMs;
        return lengthMs;
    }

    boolean holds(long nowMs) {
        return lengthMs > 0 && nowMs < untilMs;
    }

    /** Notes a copy, and returns true if earlier failures no longer count. */
    boolean succeeded(long nowMs) {
        if (lengthMs > 0 && nowMs - untilMs >= FailoverTimes.RELAY_CALM_MS) {
            lengthMs = 0;
        }
        return lengthMs == 0;
    }
}
