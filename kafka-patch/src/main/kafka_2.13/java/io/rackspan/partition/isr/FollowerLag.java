// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import io.rackspan.contact.FollowerPace;

/**
 * Times one follower of one partition. Each round of the {@link StallWatch} compares its log end with the leader's. If
 * it is behind, the leader's log end becomes the <em>awaited</em> offset until the follower reports it. The follower
 * is <em>overdue</em> if it makes no progress meanwhile. Guarded by the monitor of {@link EarlyRemovalGate}.
 */
final class FollowerLag {

    private static final long NONE = -1;

    /** After a stall, a follower has this long to catch up by itself. Its pace is judged after a tenth of it. */
    private static final long CATCH_UP_MS = 10_000;

    private final FollowerPace pace;
    private final long startupMs;
    private long seenLogEnd;
    private long awaited = NONE;
    private long awaitedSinceMs;
    private long delayMs;
    private long replicatedSinceMs;
    private long receivingAtMs;
    private boolean awaitsFirstFetch;
    private boolean isOverdue;
    private long resumedAtMs = NONE;
    private long resumedBehind;
    private volatile long fetchedAtMs;
    private volatile boolean isLagging;
    private boolean isFlushed;

    FollowerLag(FollowerPace pace, long startupMs, long logEnd) {
        this.pace = pace;
        this.startupMs = startupMs;
        this.seenLogEnd = logEnd;
    }

    /** Says whether the topic is flushed. */
    void setFlushed(boolean flushed) {
        isFlushed = flushed;
    }

    /** The partition continues without the follower. */
    void stalled(long nowMs) {
        pace.stalled(nowMs, isFlushed);
    }

    /** Needs no lock. */
    void fetched(long nowMs) {
        pace.fetched(nowMs);
        if (fetchedAtMs != nowMs) {
            fetchedAtMs = nowMs;
        }
    }

    /**
     * Counts the follower's receipts as progress, unless it has stopped fetching this partition. A fetcher that is busy
     * with a response cannot send the first fetch of a leader epoch either.
     */
    void observeReceipts() {
        if (awaited != NONE) {
            long fetchedUntilMs = (awaitsFirstFetch ? awaitedSinceMs : fetchedAtMs) + startupMs;
            receivingAtMs = Math.max(receivingAtMs, pace.receivingAtMs(fetchedUntilMs));
        }
    }

    /**
     * @param hasFetched true if the follower has fetched in this leader epoch
     * @param end        the follower is known to have everything below this offset
     */
    void observe(boolean hasFetched, long end, long logEnd, long nowMs) {
        if (awaited != NONE && awaitsFirstFetch && (hasFetched || end >= awaited)) {
            restart();
        } else if (awaited != NONE && end >= awaited) {
            reachedAwaited();
        } else if (hasFetched && end >= logEnd && logEnd > seenLogEnd) {
            pace.sample(0);
        }
        seenLogEnd = logEnd;
        if (end >= logEnd) {
            caughtUp();
            return;
        }
        if (awaited == NONE) {
            awaited = logEnd;
            awaitedSinceMs = nowMs;
            replicatedSinceMs = NONE;
            awaitsFirstFetch = !hasFetched;
        }
        delayMs = nowMs - awaitedSinceMs;
        isOverdue = nowMs - Math.max(progressAtMs(), receivingAtMs) >= pace.limitMs() || isSilent(nowMs);
        isLagging = isOverdue || isLagging && isCatchingUp(logEnd - end, nowMs);
    }

    private void reachedAwaited() {
        pace.sample(delayMs);
        if (!isOverdue && delayMs < pace.limitMs()) {
            caughtUp();
        }
        restart();
    }

    /** Partitions take turns in a busy fetcher, so progress on another one counts while this one is fetched too. */
    private long progressAtMs() {
        return awaitsFirstFetch ? awaitedSinceMs + startupMs
            : Math.max(awaitedSinceMs, Math.min(pace.advancedAtMs(isFlushed), fetchedAtMs + startupMs));
    }

    private boolean isCatchingUp(long behind, long nowMs) {
        if (resumedAtMs == NONE) {
            resumedAtMs = nowMs;
            resumedBehind = behind;
        }
        long elapsedMs = nowMs - resumedAtMs;
        return elapsedMs < CATCH_UP_MS / 10 || behind <= resumedBehind * (1 - (double) elapsedMs / CATCH_UP_MS);
    }

    private void caughtUp() {
        isLagging = false;
        resumedAtMs = NONE;
    }

    /** Forgets the awaited offset. */
    void restart() {
        awaited = NONE;
        isOverdue = false;
    }

    /** Forgets the awaited offset and the lag of a follower that is no longer timed. */
    void clear(long logEnd) {
        restart();
        caughtUp();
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

    /** True if the follower lacks the awaited offset and has made no progress for its limit. */
    boolean isOverdue() {
        return isOverdue;
    }

    /**
     * True while the follower is overdue, and then while it catches up by itself. Once it is close, or too slow to
     * overtake the producers, the high watermark has to wait for it. Needs no lock.
     */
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
