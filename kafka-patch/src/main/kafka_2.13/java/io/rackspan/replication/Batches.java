// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.OffsetPosition;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.io.IOException;

/** The complete batches of a partition in a fetch response, which may end with a part of another batch. */
record Batches(int bytes, long endOffset) {

    /** The default distance between the entries of an offset index. */
    private static final int INDEX_INTERVAL_BYTES = 4096;

    /** The batches of a partition that was read from {@code fetchOffset}. */
    static Batches of(FetchResponseData.PartitionData data, long fetchOffset) {
        return of(data, fetchOffset, 0);
    }

    /** The same, reading only from a position that {@link #findLateBatch} has returned. */
    static Batches of(FetchResponseData.PartitionData data, long fetchOffset, int lateBatch) {
        int bytes = lateBatch;
        long endOffset = fetchOffset;
        var records = FetchResponse.recordsOrFail(data);
        var batches = (bytes == 0 ? records : records.slice(bytes, records.sizeInBytes() - bytes)).batches().iterator();
        while (batches.hasNext()) {
            var batch = batches.next();
            bytes += batch.sizeInBytes();
            if (!batches.hasNext()) {
                endOffset = batch.nextOffset(); // For a batch in a file, this is another read.
            }
        }
        return new Batches(bytes, endOffset);
    }

    /** Removes the part of a batch that follows these. It would occupy the link, and then be sent again. */
    void trim(FetchResponseData.PartitionData data) {
        var records = FetchResponse.recordsOrFail(data);
        if (bytes > 0 && bytes < records.sizeInBytes()) {
            data.setRecords(records.slice(0, bytes));
        }
    }

    /**
     * Returns the position of a complete batch near the end of the records that were read, or 0. It uses the offset
     * index, because walking through a file takes one system call for each batch.
     */
    static int findLateBatch(UnifiedLog log, FetchDataInfo read) {
        int size = read.records.sizeInBytes();
        if (size <= 2 * INDEX_INTERVAL_BYTES) {
            return 0;
        }
        try {
            long base = read.fetchOffsetMetadata.segmentBaseOffset;
            LogSegment active = log.activeSegment();
            LogSegment segment = active.baseOffset() == base ? active : log.logSegments(base, base + 1).get(0);
            // Compaction may have replaced the segment.
            if (((FileRecords) read.records).channel() != segment.log().channel()) {
                return 0;
            }
            OffsetPosition start = new OffsetPosition(base, read.fetchOffsetMetadata.relativePositionInSegment);
            for (long back = INDEX_INTERVAL_BYTES; back < size; back *= 2) {
                int found = segment.offsetIndex().fetchUpperBoundOffset(start, (int) (size - back))
                    .map(entry -> entry.position() - start.position()).orElse(size);
                if (found < size && read.records.slice(found, size - found).batches().iterator().hasNext()) {
                    return found;
                }
            }
            return 0;
        } catch (IOException | RuntimeException e) {
            return 0; // The segment was deleted or truncated meanwhile. If its file is damaged, the walk reports that.
        }
    }
}
