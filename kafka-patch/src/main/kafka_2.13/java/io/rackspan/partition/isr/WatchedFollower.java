// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.server.partition.PartitionState;

import io.rackspan.contact.FollowerPace;
import io.rackspan.partition.minimums.RackGates;

/** One follower of one partition on its way out of the ISR and back. Guarded by {@link EarlyRemovalGate}'s monitor. */
final class WatchedFollower {

    enum Phase {
        /** In the ISR, or outside it for another reason. Kafka's rules apply. */
        ORDINARY,
        /** Its early removal has been proposed. */
        PROPOSED,
        /** Outside the ISR only because of early removal. */
        REMOVED,
        /** Removed early, and then fenced or restarted. Writes are not deferred for it. */
        RELEASED
    }

    /** How long the high watermark waits for a throttled replica outside the ISR that makes no progress. */
    static final long THROTTLED_WAIT_MS = 1000;

    private static final long NOT_TIMED = Long.MIN_VALUE;

    final int id;
    final FollowerPace pace;
    final FollowerLag lag;

    private final StallWatch watch;
    private volatile Phase phase = Phase.ORDINARY;
    private long proposedBrokerEpoch;
    private long retryAtMs = Long.MIN_VALUE;
    private long expectedUntilMs = Long.MIN_VALUE;
    private long throttledEnd = NOT_TIMED;
    private long throttledSinceMs;
    private volatile boolean isHeldBack;

    WatchedFollower(int id, StallWatch watch, long logEnd) {
        this.id = id;
        this.watch = watch;
        this.pace = watch.contacts().peer(id).pace;
        this.lag = new FollowerLag(pace, watch.settings().startupMs(), logEnd);
    }

    /** Needs no lock. */
    Phase phase() {
        return phase;
    }

    void proposed(long brokerEpoch) {
        phase = Phase.PROPOSED;
        proposedBrokerEpoch = brokerEpoch;
        lag.stalled(watch.clockMs());
    }

    /** False shortly after the controller has rejected its removal. */
    boolean mayBeProposed() {
        return watch.clockMs() >= retryAtMs;
    }

    /** Moves to the phase that matches the partition's state and the broker's current epoch. */
    void update(PartitionState state, long brokerEpoch) {
        boolean isMember = state.isr().contains(id);
        if (phase == Phase.PROPOSED) {
            if (!isMember) {
                phase = Phase.REMOVED;
                watch.markRemoval();
            } else if (!state.isInflight()) {
                phase = Phase.ORDINARY;
                retryAtMs = watch.clockMs() + watch.settings().thresholdMs();
            }
        } else if (phase != Phase.ORDINARY && isMember) {
            phase = Phase.ORDINARY;
        }
        if (phase == Phase.REMOVED && (brokerEpoch == RackGates.INACTIVE || brokerEpoch != proposedBrokerEpoch)) {
            phase = Phase.RELEASED;
        }
    }

    /**
     * Times a replica outside the ISR whose log ends at {@code end}, and returns true if it needs another round.
     *
     * @param mayBeThrottled true if it lacks records and its topic has a replication throttle
     */
    boolean observeThrottle(boolean mayBeThrottled, long end) {
        if (!mayBeThrottled || end != throttledEnd) {
            throttledEnd = mayBeThrottled ? end : NOT_TIMED;
            throttledSinceMs = watch.clockMs();
        }
        isHeldBack = watch.clockMs() - throttledSinceMs >= THROTTLED_WAIT_MS;
        return mayBeThrottled && !isHeldBack;
    }

    /** Notes progress, and returns true if a throttle had stopped it. Needs no lock. */
    boolean resume() {
        boolean wasHeldBack = isHeldBack;
        isHeldBack = false;
        return wasHeldBack;
    }

    /** False if the high watermark must not wait for it while it is outside the ISR. Needs no lock. */
    boolean isWorthWaitingFor() {
        return !isHeldBack && (phase == Phase.ORDINARY || !lag.isLagging());
    }

    /** Expects the follower, which is outside the ISR, to rejoin with its first fetch of this leader epoch. */
    void expect(long nowMs) {
        expectedUntilMs = nowMs + watch.settings().startupMs();
    }

    boolean isExpected(long nowMs) {
        return nowMs < expectedUntilMs;
    }
}
