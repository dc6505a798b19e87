// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import kafka.cluster.Partition;

import org.apache.kafka.server.replica.Replica;

import io.rackspan.common.Rule;
import io.rackspan.partition.minimums.RackGates;
import io.rackspan.partition.rejection.DiskReserve;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The followers of one partition that have no room for records, and say so by fetching 0 bytes. Such a follower gets no
 * records, and is outside the ISR while it lacks one. Otherwise writes would wait for it until
 * replica.lag.time.max.ms, which is longer than Kafka takes to fence a broker that has run out of space. Thread-safe.
 */
public final class FullFollowers {

    private final Partition partition;
    private final RackGates racks;
    private final Set<Integer> full = ConcurrentHashMap.newKeySet();

    public FullFollowers(Partition partition, RackGates racks) {
        this.partition = partition;
        this.racks = racks;
    }

    public boolean contains(int follower) {
        return !full.isEmpty() && full.contains(follower);
    }

    /** True if the follower lacks a record that it cannot fetch. */
    public boolean isBehind(Replica follower, long logEnd) {
        return contains(follower.brokerId()) && follower.stateSnapshot().logEndOffset() < logEnd;
    }

    /** Takes note of a fetch before its position is applied. */
    public void fetching(int follower, int maxBytes) {
        if (maxBytes == DiskReserve.NO_ROOM && racks.applies(Rule.DISK_RESERVE)) {
            full.add(follower);
        } else if (!full.isEmpty()) {
            full.remove(follower);
        }
    }

    /** Shrinks the ISR if the fetch showed a full member to be behind. Call it without the partition's lock. */
    public void fetched(Replica follower, long logEnd) {
        if (isBehind(follower, logEnd) && racks.partition().state().isr().contains(follower.brokerId())) {
            partition.maybeShrinkIsr();
        }
    }

    public void clear() {
        full.clear();
    }
}
