// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.stale;

import kafka.cluster.Partition;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.config.FailoverTimes;
import io.rackspan.partition.isr.StallWatch;

/**
 * Whether the leader of one partition may have been replaced without knowing it. A successor stops fetching that
 * partition, but may keep fetching others, so the partition's own fetch times count.
 */
public final class LeaderDoubt {
    private final Partition partition;
    private final MetadataCache metadata;
    private final StallWatch watch;
    private final Time time;
    private volatile long lastFetchMs;
    private volatile long doubtUntilMs;

    /** @param watch null in Kafka's own tests, where there is no doubt */
    public LeaderDoubt(Partition partition, MetadataCache metadata, StallWatch watch, Time time) {
        this.partition = partition;
        this.metadata = metadata;
        this.watch = watch;
        this.time = time;
    }

    public void startTerm() {
        lastFetchMs = time.milliseconds();
        doubtUntilMs = 0;
    }

    public void fetched(long nowMs) {
        if (watch != null && nowMs - lastFetchMs > watch.settings().startupMs()) {
            doubtUntilMs = nowMs + 2 * watch.settings().startupMs();
        }
        lastFetchMs = nowMs;
    }

    /** True while a member of the ISR is silent, and for a while after all were: fetches can wait out a pause. */
    boolean mayLackWrites() {
        return watch != null && (time.milliseconds() < doubtUntilMs
            || partition.partitionState().maximalIsr().stream().anyMatch(this::isSilent));
    }

    /** True if the controller and a follower have been silent for nearly as long as an early fencing takes. */
    public boolean mayBeFenced() {
        return watch != null && watch.contacts().controller().silentMs() >= FailoverTimes.OVERDUE_MS
            && partition.assignmentState().replicas().stream()
                .anyMatch(id -> metadata.hasAliveBroker(id) && isSilent(id, FailoverTimes.OVERDUE_MS));
    }

    /** True if a healthy follower would have fetched by now. */
    boolean isSilent(int follower) {
        return isSilent(follower, watch.settings().startupMs());
    }

    private boolean isSilent(int follower, long ms) {
        return partition.getReplica(follower)
            .exists(replica -> time.milliseconds() - replica.stateSnapshot().lastFetchTimeMs() > ms);
    }
}
