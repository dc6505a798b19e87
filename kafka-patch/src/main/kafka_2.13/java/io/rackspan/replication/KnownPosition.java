// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

/** A former end of a leader's log. It must not be used in another leader epoch, because a truncation may precede it. */
public record KnownPosition(LogSegment segment, LogOffsetMetadata metadata) {

    /** True if a read at that offset would begin here. Compaction and moves to another directory replace segments. */
    public boolean holds(UnifiedLog log, long offset) {
        return offset == metadata.messageOffset && offset >= log.logStartOffset() && segment == log.activeSegment();
    }
}
