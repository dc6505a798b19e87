// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import java.util.LongSummaryStatistics;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * Whether a leader is far enough away for a stream. A busy leader also answers late, and a stream would only make it
 * busier. Long round trips therefore count if TCP handshakes, which the kernel answers, take long too. A proxy answers
 * those itself, so they also count if several in a row are alike, which the delays of a busy broker are not.
 */
final class LeaderDistance {

    enum Verdict { NEAR, UNDECIDED, FAR }

    private static final int ALIKE_MEASUREMENTS = 6;
    private static final double ALIKE_RATIO = 1.25;

    private final LongFunction<CompletableFuture<Boolean>> handshakesTake;
    // These cover the time since the leader was last near.
    private LongSummaryStatistics roundTrips = new LongSummaryStatistics();
    private CompletableFuture<Boolean> isConfirmed;

    /** @param handshakesTake starts to find out whether handshakes take at least so many nanoseconds */
    LeaderDistance(LongFunction<CompletableFuture<Boolean>> handshakesTake) {
        this.handshakesTake = handshakesTake;
    }

    void foundNear() {
        roundTrips = new LongSummaryStatistics();
        isConfirmed = null;
    }

    /** Notes the round trip of a request. */
    Verdict measured(long roundTripNanos, long farNanos) {
        if (farNanos == 0) {
            return Verdict.FAR;
        }
        Verdict verdict = roundTripNanos < farNanos ? Verdict.NEAR : judgeLong(roundTripNanos, farNanos);
        if (verdict == Verdict.NEAR) {
            foundNear();
        }
        return verdict;
    }

    private Verdict judgeLong(long roundTripNanos, long farNanos) {
        roundTrips.accept(roundTripNanos);
        if (isConfirmed == null) {
            isConfirmed = handshakesTake.apply(farNanos);
        }
        if (!isConfirmed.isDone()) {
            return Verdict.UNDECIDED;
        }
        if (isConfirmed.join()) {
            return Verdict.FAR;
        }
        if (roundTrips.getMax() > ALIKE_RATIO * roundTrips.getMin()) {
            return Verdict.NEAR;
        }
        return roundTrips.getCount() < ALIKE_MEASUREMENTS ? Verdict.UNDECIDED : Verdict.FAR;
    }
}
