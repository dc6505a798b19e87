// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import io.rackspan.metadata.recovery.RecoveryState;

/**
 * A leader's attempt to hand a partition over to a preferred replica that is outside the electable set.
 *
 * <p>A replica can join the set only when it has everything that was acknowledged, which a slower replica never has
 * under steady load. So for a limited time acknowledgements wait for it too. Methods that change the state are called
 * with the partition's write lock.
 */
public final class HandOver {

    static final int NOBODY = -1;

    /** How long acknowledgements wait for a successor that does not catch up. */
    public static final long ATTEMPT_MS = 4_000;

    private record Attempt(int successor, long untilMs) { }

    private volatile Attempt attempt;
    private int lastRequest = RecoveryState.NO_REQUEST;
    private boolean isProposed;

    /** Starts an attempt if the controller has made a request that is new to this leader. */
    void requested(int request, int successor, long nowMs) {
        if (request == RecoveryState.NO_REQUEST || successor == NOBODY) {
            attempt = null;
        } else if (request != lastRequest) {
            attempt = new Attempt(successor, nowMs + ATTEMPT_MS);
        }
        lastRequest = request;
    }

    /** The replica that acknowledgements wait for in addition to the set, or {@link #NOBODY}. */
    int successor() {
        Attempt now = attempt;
        return now == null ? NOBODY : now.successor;
    }

    boolean isOverdue(long nowMs) {
        Attempt now = attempt;
        return now != null && nowMs >= now.untilMs;
    }

    /** Notes whether the latest proposal asks for the election. */
    void proposed(boolean asksForElection) {
        isProposed = asksForElection;
    }

    boolean isProposed() {
        return isProposed;
    }

    void end() {
        attempt = null;
        isProposed = false;
    }
}
