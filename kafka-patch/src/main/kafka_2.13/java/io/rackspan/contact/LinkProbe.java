// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import io.rackspan.failover.ContactReport;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Tells a leader that is cut off from one that is too busy to respond, whose kernel still answers TCP handshakes. A
 * proxy answers them too, so they excuse a leader only for a limited time. Thread-safe.
 */
final class LinkProbe {

    /** Longer than the wait of an idle fetch. The handshake then times out before a leader can be replaced. */
    private static final long FIRST_MS = 750;
    private static final long INTERVAL_MS = 2_000;

    private Supplier<CompletableFuture<Boolean>> handshake = () -> CompletableFuture.completedFuture(false);
    private CompletableFuture<Boolean> latest;
    private long startedMs = Long.MIN_VALUE;
    /** The start of the last finished handshake, if that failed. */
    private long failedMs = Long.MIN_VALUE;

    synchronized void use(Supplier<CompletableFuture<Boolean>> newHandshake) {
        handshake = newHandshake;
    }

    /**
     * Starts a handshake if one is due.
     *
     * @param waitMs how long a fetch has been unanswered while nothing else arrived from the leader either
     */
    synchronized void update(long waitMs, long nowMs) {
        collect();
        boolean isDue = startedMs <= nowMs - Math.min(waitMs, INTERVAL_MS);
        if (isDue && waitMs >= FIRST_MS && waitMs < ContactReport.BUSY_LIMIT_MS) {
            startedMs = nowMs;
            latest = handshake.get();
        }
    }

    /** True unless the leader may only be busy. A handshake from before this wait proves nothing. */
    synchronized boolean confirms(long waitMs, long nowMs) {
        collect();
        return waitMs >= ContactReport.BUSY_LIMIT_MS || failedMs >= nowMs - waitMs;
    }

    private void collect() {
        if (latest != null && latest.isDone()) {
            failedMs = !latest.isCompletedExceptionally() && !latest.join() ? startedMs : Long.MIN_VALUE;
            latest = null;
        }
    }
}
