// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogSegment;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What one round has to make durable of one log.
 *
 * @param generation changes with each event that voids the round's result
 * @param from       where the previous round ended, or null if it has not flushed an append
 * @param earlier    the segments before the last one that need a flush
 * @param bytes      the size of the appends since the previous round
 * @param owner      names the log in the journal. It is null if the log has no token.
 * @param isOn       false if the log has been turned off, so that it leaves the journal
 * @param isRolling  true if the segment is no longer the active one, or soon will not be
 * @param isClean    true if the log needs no flush, but only a token
 */
record Tail(DurableLog log, int generation, Path folder, Point from, Point to, List<LogSegment> earlier, long bytes,
            JournalFormat.Owner owner, boolean isOn, boolean isRolling, boolean isClean) {

    /** A log end, with the segment and the leader epoch of the last batch. */
    record Point(LogSegment segment, LogOffsetMetadata end, int epoch) { }

    List<LogSegment> segments() {
        List<LogSegment> all = new ArrayList<>(earlier);
        all.add(to.segment());
        return all;
    }

    /** True if the bytes continue a file whose name is durable. */
    boolean continuesSegment() {
        return from != null && from.segment() == to.segment() && earlier.isEmpty();
    }

    boolean mayBeJournaled() {
        return isOn && !isRolling && owner != null && continuesSegment();
    }
}
