// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.utils.Time;

/**
 * Limits searches that find nothing to a fifth of the time of the controller's thread. In a large cluster, many
 * heartbeats report the same fault, and each search can visit every partition.
 */
final class SearchBudget {
    private static final int REST_FACTOR = 4;

    private final Time time;
    private long restUntilMs = Long.MIN_VALUE;

    SearchBudget(Time time) {
        this.time = time;
    }

    boolean isSpent(long nowMs) {
        return nowMs < restUntilMs;
    }

    /** A search that began at this time has just ended without a result. */
    void foundNothing(long beganMs) {
        long endMs = time.hiResClockMs();
        restUntilMs = endMs + REST_FACTOR * (endMs - beganMs);
    }
}
