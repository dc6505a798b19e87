// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import io.rackspan.contact.FollowerPace;

/** Whether the rack-mates of a follower may wait for it to receive records. Needs no lock. */
final class RelayFitness {

    private RelayFitness() {
    }

    /** Repeated stalls raise a follower's threshold. That keeps it in the ISR, but must not hold up its rack-mates. */
    static boolean keepsUp(WatchedFollower follower, StallWatch watch) {
        FollowerPace pace = follower.pace;
        long raisedMs = pace.thresholdMs() - watch.settings().thresholdMs();
        return !follower.lag.isLagging() && (raisedMs <= 0 || idleMs(pace, watch) < pace.limitMs() - raisedMs);
    }

    private static long idleMs(FollowerPace pace, StallWatch watch) {
        return watch.clockMs() - Math.max(pace.advancedAtMs(false), pace.receivingAtMs(Long.MAX_VALUE));
    }
}
