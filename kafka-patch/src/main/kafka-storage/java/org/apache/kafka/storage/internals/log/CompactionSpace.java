// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.storage.internals.log.DirectorySpace.State;
import org.apache.kafka.storage.internals.log.DirectorySpace.Use;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the cleaner, which copies a segment before it deletes one, from using up a {@link DirectorySpace}. It may use a
 * part of the reserve once clients are rejected, because compaction frees space. It never causes another write to stop.
 */
final class CompactionSpace {

    /** Kafka deletes replaced segments after this time by default. Other logs get their turn meanwhile. */
    static final long POSTPONED_MS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(CompactionSpace.class);

    /** The time of the next attempt, by the directory of the partition. */
    private static final Map<File, Long> POSTPONED = new ConcurrentHashMap<>();

    private CompactionSpace() {
    }

    /** @throws LogCleaningAbortedException if the bytes do not fit, which makes Kafka delete the unfinished copy */
    static void require(LogSegment copy, int bytes, long nowMs) {
        File partition = copy.log().file().getParentFile();
        DirectorySpace space = DirectorySpace.of(partition.getParent());
        if (space == null || !space.state().isEnforced()) {
            return;
        }
        State now = space.measure();
        Use next = Arrays.stream(Use.values()).filter(use -> !now.stopped().contains(use)).findFirst()
            .orElse(Use.INTERNAL);
        if (now.isEnforced() && now.freeBytes() - bytes < now.limit(next)) {
            LOG.warn("Postponing the compaction of {}, because its copy of a segment does not fit on the disk. Free "
                + "space or enlarge the volume.", partition);
            POSTPONED.put(partition, nowMs + POSTPONED_MS);
            throw new LogCleaningAbortedException();
        }
    }

    static boolean isPostponed(UnifiedLog log, long nowMs) {
        POSTPONED.values().removeIf(untilMs -> untilMs <= nowMs);
        return !POSTPONED.isEmpty() && POSTPONED.containsKey(log.dir());
    }
}
