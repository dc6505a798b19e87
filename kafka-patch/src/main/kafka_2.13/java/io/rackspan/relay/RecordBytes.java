// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.requests.FetchResponse;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/** The bytes of a partition in a fetch response, whether they are in memory or in a file. */
final class RecordBytes {

    private static final int CHUNK_BYTES = 64 << 10;
    private static final ThreadLocal<ByteBuffer> CHUNK =
        ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(CHUNK_BYTES));

    private RecordBytes() {
    }

    /** Passes all bytes to the reader, in buffers that are valid only during its call. */
    static void read(FetchResponseData.PartitionData data, Consumer<ByteBuffer> reader) throws IOException {
        Records records = FetchResponse.recordsOrFail(data);
        if (!(records instanceof FileRecords file)) {
            reader.accept(((MemoryRecords) records).buffer());
            return;
        }
        int size = file.sizeInBytes();
        for (int position = 0; position < size; position += CHUNK_BYTES) {
            int bytes = Math.min(size - position, CHUNK_BYTES);
            ByteBuffer chunk = CHUNK.get().clear().limit(bytes);
            file.readInto(chunk, position);
            if (chunk.remaining() < bytes) {
                throw new EOFException("The log was truncated");
            }
            reader.accept(chunk);
        }
    }

    /** Gives the target the records of all parts, which are in memory. A single part is not copied. */
    static void join(List<FetchResponseData.PartitionData> parts, FetchResponseData.PartitionData target) {
        if (parts.size() == 1) {
            target.setRecords(parts.get(0).records());
            return;
        }
        ByteBuffer joined = ByteBuffer.allocate(parts.stream().mapToInt(FetchResponse::recordsSize).sum());
        try {
            for (FetchResponseData.PartitionData part : parts) {
                read(part, joined::put);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        set(target, joined.flip());
    }

    /**
     * True if one of these batches, which are in memory, has a higher leader epoch. The last may be incomplete, and a
     * damaged header ends the search.
     */
    static boolean hasEpochAbove(FetchResponseData.PartitionData data, int epoch) {
        ByteBuffer bytes = ((MemoryRecords) FetchResponse.recordsOrFail(data)).buffer();
        while (bytes.limit() > Records.MAGIC_OFFSET && bytes.get(Records.MAGIC_OFFSET) == RecordBatch.MAGIC_VALUE_V2) {
            long size = Records.LOG_OVERHEAD + Integer.toUnsignedLong(bytes.getInt(Records.SIZE_OFFSET));
            if (bytes.getInt(Records.LOG_OVERHEAD) > epoch) {
                return true;
            }
            bytes = bytes.position((int) Math.min(size, bytes.limit())).slice();
        }
        return false;
    }

    static void set(FetchResponseData.PartitionData data, ByteBuffer records) {
        data.setRecords(MemoryRecords.readableRecords(records.slice()));
    }

    static void clear(FetchResponseData.PartitionData data) {
        data.setRecords(MemoryRecords.EMPTY);
    }
}
