// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.LogObserver;
import io.rackspan.storage.LogStart;
import io.rackspan.storage.ValidGaps;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Records the start, the end and the valid gaps of one log, against which the next start checks it.
 *
 * @param deleted is told of each deletion, and returns true if it is to be stored
 */
record TrackedLog(UnifiedLog log, LogStart logStart, LogEnds.Entry end, MemoryEnds.Entry endInMemory, ValidGaps gaps,
                  Predicate<UnifiedLog> deleted) implements LogObserver {

    @Override
    public Optional<LogStart> start() {
        return Optional.of(logStart);
    }

    @Override
    public void afterDeletion(LogStartOffsetIncrementReason reason) {
        if (deleted.test(log) && reason != LogStartOffsetIncrementReason.SegmentDeletion) {
            logStart.store(reason == LogStartOffsetIncrementReason.ClientRecordDeletion);
        }
    }

    @Override
    public void afterAppend(long endOffset) {
        end.set(endOffset);
        endInMemory.afterAppend(endOffset);
    }

    @Override
    public void beforeTruncation() {
        end.set(0);
        endInMemory.set(0);
    }

    @Override
    public void afterTruncation() throws IOException {
        long endOffset = ValidGaps.storedEnd(log);
        end.set(endOffset);
        endInMemory.set(endOffset);
        logStart.afterTruncation();
    }

    @Override
    public void beforeRoll(long nextBaseOffset) throws IOException {
        gaps.beforeRoll(nextBaseOffset);
    }

    @Override
    public void beforeCompaction(LogSegment cleaned, List<LogSegment> replaced) throws IOException {
        gaps.beforeCompaction(cleaned, replaced);
    }

    @Override
    public void afterRename() {
        endInMemory.afterRename();
        String name = log.dir().getName();
        if (name.endsWith(UnifiedLog.DELETE_DIR_SUFFIX) || name.endsWith(UnifiedLog.STRAY_DIR_SUFFIX)) {
            end.release(true);
        }
    }

    @Override
    public void afterClose() throws IOException {
        end.release(false);
        gaps.afterClose();
        logStart.remove();
    }

    @Override
    public void afterFailure() {
        end.release(false);
    }
}
