// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Finds a range in a relay's log, without the log's lock, which an append to a hung disk would hold. */
final class LogRanges {

    /** Each replica rolls its segments at other offsets, so a range can span several. */
    static final int MAX_SEGMENTS = 16;
    /** Up to this size, a copy costs less than the two further writes to the socket that a part of a file takes. */
    private static final int COPIED_BYTES = 8 << 10;

    private LogRanges() {
    }

    /** One part for each segment. Together they have at most the range's size, and less if the log differs. */
    static List<FetchResponseData.PartitionData> read(UnifiedLog log, Range range) throws IOException {
        List<FetchResponseData.PartitionData> parts = new ArrayList<>(1);
        int left = range.bytes();
        for (long offset = range.offset(); offset < range.endOffset() && parts.size() < MAX_SEGMENTS;) {
            FetchDataInfo read = log.read(offset, left, FetchIsolation.LOG_END, false);
            FetchResponseData.PartitionData part = part(read);
            parts.add(part);
            left -= read.records.sizeInBytes();
            Digest toSegmentEnd = left == 0 ? null : Digest.of(part);
            offset = toSegmentEnd == null ? range.endOffset() : toSegmentEnd.range().endOffset();
        }
        return parts;
    }

    private static FetchResponseData.PartitionData part(FetchDataInfo read) throws IOException {
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData().setRecords(read.records);
        int size = read.records.sizeInBytes();
        if (size <= COPIED_BYTES) {
            ByteBuffer copy = ByteBuffer.allocate(size);
            RecordBytes.read(data, copy::put);
            RecordBytes.set(data, copy.flip());
        }
        return data;
    }
}
