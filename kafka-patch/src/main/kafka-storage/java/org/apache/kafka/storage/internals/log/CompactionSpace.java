// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.DirectorySpace.State;
import org.apache.kafka.storage.internals.log.DirectorySpace.Use;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the cleaner, which copies a segment before it deletes one, from using up a {@link DirectorySpace}. It leaves
 * room for the writes that still continue. Once clients are rejected it may use a part of the reserve, to free space.
 */
final class CompactionSpace {

    /** Other logs get their turn meanwhile. */
    static final long POSTPONED_MS = 60_000;

    /** The longest wait for replaced segments to be deleted, which is twice the default of file.delete.delay.ms. */
    static final long MAX_WAIT_MS = 120_000;

    private static final long POLL_MS = 250;
    private static final String DELETED_SEGMENT = LogFileUtils.LOG_FILE_SUFFIX + LogFileUtils.DELETED_FILE_SUFFIX;
    private static final Logger LOG = LoggerFactory.getLogger(CompactionSpace.class);

    /** The time of the next attempt, by the directory of the partition. */
    private static final Map<File, Long> POSTPONED = new ConcurrentHashMap<>();

    private CompactionSpace() {
    }

    /**
     * Waits until the bytes fit, while segments of the partition are about to be deleted. Giving up then would start
     * every attempt at the head of the log again.
     *
     * @param checkDone throws if the cleaner has to stop
     * @throws LogCleaningAbortedException if the bytes do not fit, which makes Kafka delete the unfinished copy
     */
    static void require(LogSegment copy, int bytes, Time time, Runnable checkDone) {
        File partition = copy.log().file().getParentFile();
        DirectorySpace space = DirectorySpace.of(partition.getParent());
        for (long waitedMs = 0; space != null && !fits(space, bytes); waitedMs += POLL_MS) {
            if (waitedMs >= MAX_WAIT_MS || !awaitsDeletion(partition) && !fits(space, bytes)) {
                LOG.warn("Postponing the compaction of {}, because its copy of a segment does not fit on the disk. "
                    + "Free space or enlarge the volume.", partition);
                POSTPONED.put(partition, time.milliseconds() + POSTPONED_MS);
                throw new LogCleaningAbortedException();
            }
            checkDone.run();
            time.sleep(POLL_MS);
        }
    }

    static boolean isPostponed(UnifiedLog log, long nowMs) {
        POSTPONED.values().removeIf(untilMs -> untilMs <= nowMs);
        return !POSTPONED.isEmpty() && POSTPONED.containsKey(log.dir());
    }

    private static boolean fits(DirectorySpace space, int bytes) {
        if (!space.state().isEnforced()) {
            return true;
        }
        State now = space.measure();
        Use next = Arrays.stream(Use.values()).filter(use -> !now.stopped().contains(use)).findFirst()
            .orElse(Use.INTERNAL);
        return now.leavesRoomFor(next, bytes);
    }

    private static boolean awaitsDeletion(File partition) {
        String[] files = partition.list((folder, name) -> name.endsWith(DELETED_SEGMENT));
        return files != null && files.length > 0;
    }
}
