// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

/**
 * Times one follower of one partition. Each round of the {@link StallWatch} compares its log end with the leader's. If
 * it is behind, the leader's log end becomes the <em>awaited</em> offset until the follower reports it. Appends and
 * fetches therefore record no times. Guarded by the monitor of {@link EarlyRemovalGate}.
 */
final class FollowerLag {

    private static final long NONE = -1;

    private final FollowerPace pace;
    private final long startupMs;
    private long seenLogEnd;
    private long awaited = NONE;
    private long awaitedSinceMs;
    private long delayMs;
    private long replicatedSinceMs;
    private boolean awaitsFirstFetch;
    private boolean isOverdue;
    private volatile boolean isLagging;

    FollowerLag(FollowerPace pace, long startupMs, long logEnd) {
        this.pace = pace;
        this.startupMs = startupMs;
        this.seenLogEnd = logEnd;
    }

    /**
     * @param hasFetched true if the follower has fetched in this leader epoch
     * @param end        the follower is known to have everything below this offset
     */
    void observe(boolean hasFetched, long end, long logEnd, long nowMs) {
        if (awaited != NONE && awaitsFirstFetch && (hasFetched || end >= awaited)) {
            restart();
        } else if (awaited != NONE && end >= awaited) {
            pace.sample(delayMs);
            isLagging = isOverdue;
            restart();
        } else if (hasFetched && end >= logEnd && logEnd > seenLogEnd) {
            pace.sample(0);
        }
        seenLogEnd = logEnd;
        if (end >= logEnd) {
            isLagging = false;
            return;
        }
        if (awaited == NONE) {
            awaited = logEnd;
            awaitedSinceMs = nowMs;
            replicatedSinceMs = NONE;
            awaitsFirstFetch = !hasFetched;
        }
        delayMs = nowMs - awaitedSinceMs;
        if (delayMs >= pace.limitMs() + (awaitsFirstFetch ? startupMs : 0) || isSilent(nowMs)) {
            isOverdue = true;
            isLagging = true;
        }
    }

    /** Forgets the awaited offset. */
    void restart() {
        awaited = NONE;
        isOverdue = false;
    }

    /** Forgets the awaited offset and the lag of a follower that is no longer timed. */
    void clear(long logEnd) {
        restart();
        isLagging = false;
        seenLogEnd = logEnd;
    }

    private boolean isSilent(long nowMs) {
        return !awaitsFirstFetch && pace.isSilent(nowMs);
    }

    boolean isAwaited() {
        return awaited != NONE;
    }

    long awaited() {
        return awaited;
    }

    /** True if the follower has exceeded its limit for the awaited offset. */
    boolean isOverdue() {
        return isOverdue;
    }

    /** True from an overdue offset until the follower reaches a later one in time, or the log end. Needs no lock. */
    boolean isLagging() {
        return isLagging;
    }

    /** True if sufficient other replicas are known to have the awaited offset. */
    boolean isReplicatedElsewhere() {
        return replicatedSinceMs != NONE;
    }

    void markReplicatedElsewhere(long nowMs) {
        replicatedSinceMs = nowMs;
    }

    /**
     * True if the follower is overdue and the others have been ahead of it for the threshold. A slow leader delays all
     * followers alike, so none of them is stalled.
     */
    boolean isStalled(long nowMs) {
        return isOverdue && isReplicatedElsewhere()
            && (nowMs - replicatedSinceMs >= pace.thresholdMs() || isSilent(nowMs));
    }
}
