// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchResponse;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/**
 * The range and the checksum of the complete batches of a partition in a fetch response, from one pass over its bytes.
 * The checksum is CRC-32, because batches hold CRC-32C values, which could cancel out under the same polynomial.
 */
record Digest(Range range, int checksum) {

    /** Returns null if there is no complete batch, or if a batch is damaged, unreadable or older than Kafka 0.11. */
    static Digest of(FetchResponseData.PartitionData data) {
        Walk walk = new Walk(FetchResponse.recordsSize(data));
        try {
            RecordBytes.read(data, walk::read);
        } catch (IOException | KafkaException e) {
            return null; // Sending the records reports that in the usual way.
        }
        return walk.isInvalid || walk.bytes == 0 ? null
            : new Digest(new Range(walk.firstOffset, walk.lastOffset + 1, walk.bytes), (int) walk.crc.getValue());
    }

    private static final class Walk {
        // Positions in the header of a batch
        private static final int LENGTH = 8;
        private static final int COUNTED_FROM = 12;
        private static final int MAGIC = 16;
        private static final int LAST_OFFSET_DELTA = 23;
        private static final int HEADER_BYTES = 27;

        private final int available;
        private final CRC32 crc = new CRC32();
        private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        private int bytes;
        private int leftInBatch;
        /** The last offset of the first batch. Its earlier ones may lie before the start of a log. */
        private long firstOffset;
        private long lastOffset = -1;
        private boolean hasEnded;
        private boolean isInvalid;

        private Walk(int available) {
            this.available = available;
        }

        private void read(ByteBuffer chunk) {
            int limit = chunk.limit();
            while (chunk.hasRemaining() && !hasEnded) {
                int count = Math.min(chunk.remaining(), leftInBatch > 0 ? leftInBatch : header.remaining());
                chunk.limit(chunk.position() + count);
                if (leftInBatch > 0) {
                    crc.update(chunk);
                    leftInBatch -= count;
                } else if (!header.put(chunk).hasRemaining()) {
                    beginBatch();
                }
                chunk.limit(limit);
            }
        }

        private void beginBatch() {
            long size = COUNTED_FROM + (long) header.getInt(LENGTH);
            long last = header.getLong(0) + header.getInt(LAST_OFFSET_DELTA);
            isInvalid = header.get(MAGIC) != 2 || size < HEADER_BYTES || last <= lastOffset;
            hasEnded = isInvalid || size > available - bytes;
            if (!hasEnded) {
                firstOffset = bytes == 0 ? last : firstOffset;
                lastOffset = last;
                bytes += (int) size;
                leftInBatch = (int) size - HEADER_BYTES;
                crc.update(header.flip());
                header.clear();
            }
        }
    }
}
