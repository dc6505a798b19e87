// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.FetchResponse;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.function.Consumer;

/**
 * The bytes of a partition in a fetch response, whether they are in memory or in a file. The classes of records cannot
 * be named here, because their package differs between the bases, so this class poses as the socket that they go to.
 */
final class RecordBytes implements TransferableChannel {

    private static final int CHUNK_BYTES = 64 << 10;
    private static final ThreadLocal<ByteBuffer> CHUNK =
        ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(CHUNK_BYTES));

    private final Consumer<ByteBuffer> reader;

    private RecordBytes(Consumer<ByteBuffer> reader) {
        this.reader = reader;
    }

    /** Passes all bytes to the reader, in buffers that are valid only during its call. */
    static void read(FetchResponseData.PartitionData data, Consumer<ByteBuffer> reader) throws IOException {
        var records = FetchResponse.recordsOrFail(data);
        RecordBytes sink = new RecordBytes(reader);
        int size = records.sizeInBytes();
        for (int position = 0; position < size;) {
            int bytes = records.writeTo(sink, position, size - position);
            if (bytes <= 0) {
                throw new EOFException("The log was truncated");
            }
            position += bytes;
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

    static void set(FetchResponseData.PartitionData data, ByteBuffer records) {
        data.setRecords(new ByteBufferAccessor(records).readRecords(records.remaining()));
    }

    static void clear(FetchResponseData.PartitionData data) {
        data.setRecords(FetchResponse.recordsOrFail(data.setRecords(null)));
    }

    @Override
    public long transferFrom(FileChannel file, long position, long count) throws IOException {
        ByteBuffer chunk = CHUNK.get().clear().limit((int) Math.min(count, CHUNK_BYTES));
        int bytes = file.read(chunk, position);
        reader.accept(chunk.flip());
        return bytes;
    }

    @Override
    public int write(ByteBuffer source) {
        int bytes = source.remaining();
        reader.accept(source);
        return bytes;
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
        long bytes = 0;
        for (int i = offset; i < offset + length; i++) {
            bytes += write(sources[i]);
        }
        return bytes;
    }

    @Override
    public long write(ByteBuffer[] sources) {
        return write(sources, 0, sources.length);
    }

    @Override
    public boolean hasPendingWrites() {
        return false;
    }

    @Override
    public boolean isOpen() {
        return true;
    }

    @Override
    public void close() {
    }
}
