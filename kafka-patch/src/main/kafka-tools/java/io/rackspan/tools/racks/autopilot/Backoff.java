// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

/** The pause before a change that somebody else has undone is made again. It doubles each time. */
record Backoff(long pauseMs, long untilMs) {

    static final Backoff NONE = new Backoff(0, Long.MIN_VALUE);
    static final long MAX_MS = 3_600_000;

    private static final long FIRST_MS = 60_000;

    /** The pause after the change has been undone once more. */
    Backoff next(long nowMs) {
        long nextMs = Math.min(MAX_MS, Math.max(FIRST_MS, 2 * pauseMs));
        return new Backoff(nextMs, nowMs + nextMs);
    }

    boolean isActive(long nowMs) {
        return nowMs < untilMs;
    }

    String describe() {
        return "the next attempt follows after " + pauseMs / 1000 + " s";
    }
}
