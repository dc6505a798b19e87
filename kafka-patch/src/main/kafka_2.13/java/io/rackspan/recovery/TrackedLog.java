// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.LogObserver;
import io.rackspan.storage.ValidGaps;

import java.io.IOException;
import java.util.List;

/** Records the end and the valid gaps of one log, against which the next start checks it. */
record TrackedLog(UnifiedLog log, LogEnds.Entry end, ValidGaps gaps) implements LogObserver {

    @Override
    public void afterAppend(long endOffset) {
        end.set(endOffset);
    }

    @Override
    public void beforeTruncation() {
        end.set(0);
    }

    @Override
    public void afterTruncation() throws IOException {
        end.set(ValidGaps.storedEnd(log));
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
        String name = log.dir().getName();
        if (name.endsWith(UnifiedLog.DELETE_DIR_SUFFIX) || name.endsWith(UnifiedLog.STRAY_DIR_SUFFIX)) {
            end.release(true);
        }
    }

    @Override
    public void afterClose() throws IOException {
        end.release(false);
        gaps.afterClose();
    }

    @Override
    public void afterFailure() {
        end.release(false);
    }
}
