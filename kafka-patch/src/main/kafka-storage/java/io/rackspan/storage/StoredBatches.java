// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.OffsetPosition;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;

/** Reads the batches of a segment, and checks their lengths, checksums and offsets. */
public final class StoredBatches {

    static final int BUFFER_BYTES = 1 << 20;

    /** Above this and the topic's limit, a length counts as corrupt. It is Kafka's default limit of a request. */
    private static final int LARGE_BATCH_BYTES = 100 << 20;

    private final LogSegment segment;
    private final int size;
    private final long endOffset;
    private final int maxBatchBytes;
    private ByteBuffer buffer;
    private int bufferPosition;
    private int position;
    private int readAheadEnd;
    private long nextOffset;
    private boolean hasSkipped;

    /** Reads a whole segment. */
    public StoredBatches(LogDamage damage, LogSegment segment) {
        this(damage, segment, 0, ByteBuffer.allocate(BUFFER_BYTES));
    }

    StoredBatches(LogDamage damage, LogSegment segment, int position, ByteBuffer buffer) {
        this.segment = segment;
        this.size = segment.size();
        // An append grows the segment before the log end. Reads stop at the log end, so they do not see that batch.
        this.endOffset = damage.endOf(segment.baseOffset());
        this.maxBatchBytes = Math.max(LARGE_BATCH_BYTES, damage.log.config().maxMessageSize());
        this.buffer = buffer.limit(0);
        this.position = position;
        this.readAheadEnd = size;
        this.nextOffset = segment.baseOffset();
    }

    /** True if the batches that end by this position are valid, and the header of the next one fits them. */
    boolean areValidUpTo(int end) throws IOException {
        readAheadEnd = (int) Math.min(size, (long) end + Records.LOG_OVERHEAD);
        while (position < end) {
            int length = lengthAt(position);
            if (length > 0 && position + length > end) {
                break;
            }
            if (tryNext() == null) {
                return false;
            }
        }
        return position >= size || lengthAt(position) > 0 && read(position, Long.BYTES).getLong() >= nextOffset;
    }

    /** The position after the last valid batch, where {@link #areValidUpTo} has stopped. */
    int position() {
        return position;
    }

    /** True if {@link #next} has left out invalid bytes. */
    public boolean hasSkipped() {
        return hasSkipped;
    }

    /** The next valid batch, or null at the end. It can be used until the following call. */
    public RecordBatch next() throws IOException {
        while (position < size) {
            RecordBatch batch = tryNext();
            if (batch != null) {
                return batch;
            }
            hasSkipped = true;
            int invalid = position;
            int length = lengthAt(invalid);
            position += length;
            batch = length > 0 ? tryNext() : null;
            if (batch != null) {
                return batch;
            }
            position = indexedAfter(invalid);
        }
        return null;
    }

    private int indexedAfter(int invalid) throws IOException {
        return segment.offsetIndex().fetchUpperBoundOffset(new OffsetPosition(nextOffset, invalid), 1)
            .map(OffsetPosition::position).filter(indexed -> indexed > invalid).orElse(size);
    }

    private RecordBatch tryNext() throws IOException {
        int length = lengthAt(position);
        ByteBuffer bytes = length == 0 ? null : read(position, length);
        try {
            RecordBatch batch = bytes == null ? null : MemoryRecords.readableRecords(bytes).firstBatch();
            if (batch == null || !batch.isValid() || !isInOrder(batch)) {
                return null;
            }
            position += length;
            nextOffset = batch.nextOffset();
            return batch;
        } catch (KafkaException e) {
            return null;
        }
    }

    /** The checksum does not cover the base offset. Before format 2, finding it takes decompression. */
    private boolean isInOrder(RecordBatch batch) {
        long first = batch.magic() >= RecordBatch.MAGIC_VALUE_V2 ? batch.baseOffset() : batch.lastOffset();
        return first >= nextOffset && batch.lastOffset() < endOffset;
    }

    /** The size of the batch at a position, or 0 if it is impossible. */
    private int lengthAt(int at) throws IOException {
        ByteBuffer header = size - at < Records.LOG_OVERHEAD ? null : read(at, Records.LOG_OVERHEAD);
        long length = header == null ? 0 : Records.LOG_OVERHEAD + (long) header.getInt(Records.SIZE_OFFSET);
        return length > Records.HEADER_SIZE_UP_TO_MAGIC && length <= Math.min(size - at, maxBatchBytes)
            ? (int) length : 0;
    }

    /** Returns null if the file is too short, or if the disk cannot read that part. */
    private ByteBuffer read(int at, int length) throws IOException {
        if (at < bufferPosition || at - bufferPosition > buffer.limit() - length) {
            buffer = length > buffer.capacity() ? ByteBuffer.allocate(length) : buffer;
            bufferPosition = at;
            if (!fill(Math.max(length, Math.min(buffer.capacity(), readAheadEnd - at)))) {
                fill(length);
            }
        }
        return at - bufferPosition > buffer.limit() - length ? null : buffer.slice(at - bufferPosition, length);
    }

    private boolean fill(int bytes) throws IOException {
        try {
            Utils.readFully(segment.log().channel(), buffer.clear().limit(bytes), bufferPosition);
            buffer.flip();
            return true;
        } catch (ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            buffer.limit(0);
            return false;
        }
    }
}
