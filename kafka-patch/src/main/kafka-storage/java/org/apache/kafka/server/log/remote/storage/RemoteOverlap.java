// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.server.log.remote.storage;

import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;

/** Replicas roll their segments at different offsets, so a new leader uploads some records a second time. */
final class RemoteOverlap {

    private RemoteOverlap() {
    }

    /** The bytes that count twice for this log, assuming that the records of a segment have one size. */
    static long bytes(List<RemoteLogSegmentMetadata> segments, long logEnd, NavigableMap<Integer, Long> epochs) {
        List<RemoteLogSegmentMetadata> counted = segments.stream()
            .filter(segment -> segment.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED)
            .filter(segment -> RemoteLogManager.isRemoteSegmentWithinLeaderEpochs(segment, logEnd, epochs))
            .sorted(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset)).toList();
        long coveredUpTo = -1;
        long bytes = 0;
        for (RemoteLogSegmentMetadata segment : counted) {
            double repeated = Math.max(0, Math.min(coveredUpTo, segment.endOffset()) - segment.startOffset() + 1);
            long offsets = segment.endOffset() - segment.startOffset() + 1;
            bytes += (long) Math.ceil(repeated * segment.segmentSizeInBytes() / offsets);
            coveredUpTo = Math.max(coveredUpTo, segment.endOffset());
        }
        return bytes;
    }
}
