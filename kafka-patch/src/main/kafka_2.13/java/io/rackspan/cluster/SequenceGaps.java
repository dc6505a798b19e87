// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

import kafka.cluster.Partition;

import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.metadata.RackRules;

/**
 * Keeps a leader that may have been replaced from reporting a gap in a producer's sequence.
 *
 * <p>A producer that bootstraps again forgets the leader epochs, and can return to a former leader that was paused or
 * cut off. That log lacks the batches that the new leader took. OUT_OF_ORDER_SEQUENCE_NUMBER would make the producer
 * renumber its unanswered batches, which the new leader would then append a second time.
 *
 * <p>A successor comes from the ISR and stops fetching. The leader therefore returns a retriable error while a member
 * of its ISR is silent, and for a while after all were, because fetches that waited out its pause prove nothing.
 */
public final class SequenceGaps {

    private final Partition partition;
    private final RackGates racks;
    private final MetadataCache metadata;
    /** Null outside a broker. */
    private final StallWatch watch;
    private final Time time;
    private volatile long lastFetchMs;
    private volatile long doubtUntilMs;

    SequenceGaps(Partition partition, RackGates racks, MetadataCache metadata, StallWatch watch, Time time) {
        this.partition = partition;
        this.racks = racks;
        this.metadata = metadata;
        this.watch = watch;
        this.time = time;
    }

    void startTerm() {
        lastFetchMs = time.milliseconds();
        doubtUntilMs = 0;
    }

    void fetched(long nowMs) {
        if (watch != null && nowMs - lastFetchMs > silenceMs()) {
            doubtUntilMs = nowMs + 2 * silenceMs();
        }
        lastFetchMs = nowMs;
    }

    /** The error that the producer gets for a gap. */
    public ApiException report(OutOfOrderSequenceException gap) {
        if (!applies() || !isInDoubt(time.milliseconds())) {
            return gap;
        }
        return new NotLeaderOrFollowerException("A follower of " + partition.topicPartition() +
            " has been silent, so another broker may lead it and have the missing batches.", gap);
    }

    private boolean applies() {
        return watch != null && RackRules.guardsAgainstStaleLeaders(metadata.rackRules(), partition.topic());
    }

    private boolean isInDoubt(long nowMs) {
        return nowMs < doubtUntilMs ||
            racks.partition().state().maximalIsr().stream().map(partition::getReplica).anyMatch(follower ->
                follower.isDefined() && nowMs - follower.get().stateSnapshot().lastFetchTimeMs() > silenceMs());
    }

    /** Longer than the pause between two fetches of a healthy follower. */
    private long silenceMs() {
        return watch.settings().startupMs();
    }
}
