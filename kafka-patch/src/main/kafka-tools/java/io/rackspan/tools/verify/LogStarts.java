// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import io.rackspan.tools.verify.Finding.Kind;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Judges the replicas that start later than the leader, during one pass. Followers adopt the leader's log start, so
 * only their own retention explains that. Otherwise either the follower has lost its oldest segments, or the leader
 * has missed a deletion.
 */
final class LogStarts {

    private final Map<ReplicaReader, Long> firstUnexpired = new HashMap<>();
    private final Set<ReplicaReader> possiblyEarly = new HashSet<>();
    private final Target.Cleanup cleanup;
    private final List<ReplicaReader> readers;
    private final long leaderStart;
    private final long nowMs;

    LogStarts(Target target, List<ReplicaReader> readers, long nowMs) {
        this.readers = readers;
        this.nowMs = nowMs;
        cleanup = target.cleanup();
        leaderStart = readers.stream().filter(reader -> reader.broker == target.leader())
            .mapToLong(reader -> reader.start).findAny().orElse(Long.MAX_VALUE);
    }

    /** Notes that a replica starts after an offset of another replica's batch. True if it should have that offset. */
    boolean observe(ReplicaReader late, Batch batch, long offset) {
        long ageMs = nowMs - batch.timestamp;
        if (offset < leaderStart || cleanup.hasExpired(ageMs)) {
            return false;
        }
        boolean isRequired = !cleanup.mayHaveExpired(ageMs);
        if (isRequired && cleanup.isCompacted()) {
            return true; // The keys decide.
        }
        possiblyEarly.add(late);
        if (isRequired) {
            firstUnexpired.putIfAbsent(late, offset);
        }
        return false;
    }

    /** Adds the findings, and returns the replicas whose start retention is not certain to explain. */
    Set<Integer> finish(Findings findings) {
        firstUnexpired.forEach((late, from) -> {
            if (late.failure() == null && !cleanup.mayHaveLeft(late.estimateFullSize())) {
                findings.add(late.broker, Kind.MISSING_START, from, late.start);
                readers.stream().filter(other -> other.start < late.start)
                    .forEach(other -> findings.add(other.broker, Kind.EXTRA, Math.max(from, other.start), late.start));
            }
        });
        Set<Integer> doubted = new HashSet<>();
        possiblyEarly.stream().filter(late -> !cleanup.isFull(late.size())).forEach(late -> doubted.add(late.broker));
        return doubted;
    }
}
