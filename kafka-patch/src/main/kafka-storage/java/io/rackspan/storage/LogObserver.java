// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Follows the changes of one log. All events except {@link #beforeCompaction} run under the log's lock. */
public interface LogObserver {

    LogObserver NONE = new LogObserver() { };

    /** What stores the log's deletions, if anything does. */
    default Optional<LogStart> start() {
        return Optional.empty();
    }

    /** The log start offset has grown. */
    default void afterDeletion(LogStartOffsetIncrementReason reason) { }

    default void afterAppend(long endOffset) { }

    default void beforeTruncation() { }

    default void afterTruncation() throws IOException { }

    /** The active segment is about to be followed by one with this base offset. */
    default void beforeRoll(long nextBaseOffset) throws IOException { }

    /** The cleaner is about to replace some segments with one. */
    default void beforeCompaction(LogSegment cleaned, List<LogSegment> replaced) throws IOException { }

    default void afterRename() { }

    /** The log was flushed and closed. */
    default void afterClose() throws IOException { }

    /** The log was closed because its directory failed. */
    default void afterFailure() { }
}
