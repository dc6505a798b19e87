// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.replica.Replica;

import io.rackspan.common.Rule;
import io.rackspan.config.FailoverTimes;
import io.rackspan.partition.minimums.RackGates;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;

/**
 * The followers of one partition that keep fetching but do not reach the log end, where min.insync.racks is above 1.
 * Neither rule here lets a write be acknowledged sooner. Thread-safe.
 */
public final class SlowFollowers {

    /** How far a member of the ISR may trail the log end, and how long writes wait for a follower that has left it. */
    static final long TOLERANCE_MS = 5_000;

    private record LogEnd(long offset, long atMs) { }

    private record Removal(Replica follower, long atMs) { }

    private final RackGates racks;
    private final Time time;
    private final Map<Integer, LogEnd> targets = new ConcurrentHashMap<>();
    private final Map<Integer, Removal> removals = new ConcurrentHashMap<>();

    SlowFollowers(RackGates racks, Time time) {
        this.racks = racks;
        this.time = time;
    }

    /**
     * Counts a member of the ISR as caught up when it reports what the leader had a moment ago. Kafka requires the log
     * end of the previous fetch, but read-ahead can keep more than one fetch of records waiting. Other followers keep
     * Kafka's rule, because the high watermark waits for every follower that counts as caught up.
     */
    public void fetched(Replica follower, long logEnd, long nowMs, LongConsumer markCaughtUp) {
        long end = follower.stateSnapshot().logEndOffset();
        if (end >= logEnd || !racks.applies(Rule.EARLY_REMOVAL)
                || !racks.partition().state().maximalIsr().contains(follower.brokerId())) {
            return;
        }
        LogEnd target = targets.get(follower.brokerId());
        if (target != null && nowMs - target.atMs <= TOLERANCE_MS) {
            if (end < target.offset) {
                return;
            }
            markCaughtUp.accept(target.atMs);
        }
        targets.put(follower.brokerId(), new LogEnd(logEnd, nowMs));
    }

    /** The leader proposes the ISR without this follower, because it has exceeded replica.lag.time.max.ms. */
    public void exceededLag(Replica follower) {
        if (racks.applies(Rule.DUPLICATE_GUARDS) && isFetching(follower)) {
            removals.put(follower.brokerId(), new Removal(follower, time.milliseconds()));
        }
    }

    /**
     * The followers for which appended writes still wait. Without further writes they soon catch up, whereas a failed
     * write would be sent again.
     */
    List<Integer> awaited() {
        removals.values().removeIf(removal -> time.milliseconds() - removal.atMs >= TOLERANCE_MS);
        return removals.values().stream().map(Removal::follower).filter(this::isFetching).map(Replica::brokerId)
            .filter(id -> racks.activeEpoch(id) != RackGates.INACTIVE).toList();
    }

    private boolean isFetching(Replica follower) {
        return time.milliseconds() - follower.stateSnapshot().lastFetchTimeMs() < FailoverTimes.STOPPED_MS;
    }
}
