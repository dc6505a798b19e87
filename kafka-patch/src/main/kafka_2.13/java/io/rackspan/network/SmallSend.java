// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import org.apache.kafka.common.network.ByteBufferSend;
import org.apache.kafka.common.network.Send;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.record.internal.MultiRecordsSend;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Writes a small response with records in one call. Kafka writes the records of each partition and the fields between
 * them separately, and each write is a packet that can wake the reader. That costs more than a copy of a few kilobytes.
 *
 * <p>The network thread reads the files at the first write, so they are read and checked when Kafka would do it.
 */
public final class SmallSend implements Send {

    /** The size of one TLS record. Larger responses are not copied. */
    static final int MAX_BYTES = 16 << 10;

    private final Send parts;
    private Send joined;

    private SmallSend(Send parts) {
        this.parts = parts;
    }

    /** Returns a send of the same bytes. */
    public static Send of(Send send) {
        return send instanceof MultiRecordsSend && send.size() <= MAX_BYTES ? new SmallSend(send) : send;
    }

    @Override
    public boolean completed() {
        return joined != null && joined.completed();
    }

    @Override
    public long size() {
        return parts.size();
    }

    @Override
    public long writeTo(TransferableChannel channel) throws IOException {
        if (joined == null) {
            Memory memory = new Memory(ByteBuffer.allocate((int) size()));
            while (!parts.completed()) {
                parts.writeTo(memory);
            }
            joined = new ByteBufferSend(memory.bytes.flip());
        }
        return joined.writeTo(channel);
    }

    /** A channel that takes all that is written to it. */
    private record Memory(ByteBuffer bytes) implements TransferableChannel {

        /** Returns -1 if the file has become shorter, which fails the send. */
        @Override
        public long transferFrom(FileChannel file, long position, long count) throws IOException {
            int read = file.read(bytes.slice(bytes.position(), (int) count), position);
            bytes.position(bytes.position() + Math.max(read, 0));
            return read;
        }

        @Override
        public int write(ByteBuffer source) {
            int count = source.remaining();
            bytes.put(source);
            return count;
        }

        @Override
        public long write(ByteBuffer[] sources) {
            return write(sources, 0, sources.length);
        }

        @Override
        public long write(ByteBuffer[] sources, int offset, int length) {
            long count = 0;
            for (int i = offset; i < offset + length; i++) {
                count += write(sources[i]);
            }
            return count;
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
            // It holds nothing but memory.
        }
    }
}
