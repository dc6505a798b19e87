// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reads what was appended to a log since the previous read. It must not be used across a truncation.
 *
 * <p>An ordinary read looks for its offset with one system call per batch since the last index entry, and its records
 * take two writes to the socket. A stream reads a few small batches at a time, so it would pay that for almost every
 * batch. This class remembers the file position instead, and records in memory share one write with the response.
 * The follower later reports the same log ends, so their positions are kept until then.
 */
final class LogTail {

    private static final int MAX_ENDS = 2 * StreamWindow.MAX_REQUESTS;

    /** The log ends that reads have seen, from the last reported one on. */
    private final Deque<KnownPosition> ends = new ArrayDeque<>(2);
    private LogSegment segment;
    private LogOffsetMetadata end = LogOffsetMetadata.UNKNOWN_OFFSET_METADATA;

    /** The log end at the last call of {@link #read}. */
    long endOffset() {
        return end.messageOffset;
    }

    /** The position of an offset that the follower has reported, or null. Lower offsets are forgotten. */
    KnownPosition reported(long offset) {
        while (!ends.isEmpty() && ends.getFirst().metadata().messageOffset < offset) {
            ends.removeFirst();
        }
        return ends.isEmpty() || ends.getFirst().metadata().messageOffset != offset ? null : ends.getFirst();
    }

    /**
     * Returns all records from {@code offset} to the log end, or null if they need an ordinary read. That is the case
     * unless the previous call saw the log end at that offset, in the same segment, and they fit in {@code maxBytes}.
     */
    ByteBuffer read(UnifiedLog log, long offset, int maxBytes) {
        LogSegment previous = segment;
        LogOffsetMetadata from = end;
        end = log.logEndOffsetMetadata();
        LogSegment active = log.activeSegment();
        segment = active.baseOffset() == end.segmentBaseOffset ? active : null;
        remember();
        int bytes = end.relativePositionInSegment - from.relativePositionInSegment;
        if (segment == null || segment != previous || from.messageOffset != offset || offset < log.logStartOffset() ||
            bytes < 0 || bytes > maxBytes) {
            return null;
        }
        if (bytes == 0) {
            return ByteBuffer.allocate(0);
        }
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        try {
            segment.log().readInto(buffer, from.relativePositionInSegment);
        } catch (IOException e) {
            return null; // The ordinary read reports a failed directory.
        }
        return buffer.remaining() == bytes ? buffer : null;
    }

    private void remember() {
        KnownPosition last = ends.peekLast();
        if (last != null && last.segment() != segment) {
            ends.clear();
        }
        boolean isNew = ends.isEmpty() || last.metadata().messageOffset != end.messageOffset;
        if (segment != null && isNew && ends.size() < MAX_ENDS) {
            ends.add(new KnownPosition(segment, end));
        }
    }
}
