// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.SchemaException;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Reads one message from a client, and limits its arrays and tagged fields. Strings, bytes and records have no limit.
 *
 * <p>Kafka's generated parsers cannot be patched. They call {@link #remaining()} in one place only: after they have
 * read the length of an array, and before they allocate it. That call therefore checks the last number read.
 */
public final class BoundedReader extends ByteBufferAccessor {

    private static final int MAX_ARRAY_LENGTH = 1_000_000;
    private static final int MAX_TAGGED_FIELDS = 10_000;

    private int lastLength;

    public BoundedReader(ByteBuffer buffer) {
        super(buffer);
    }

    @Override
    public int readInt() {
        lastLength = super.readInt();
        return lastLength;
    }

    @Override
    public int readUnsignedVarint() {
        int value = super.readUnsignedVarint();
        lastLength = value - 1; // a compact array reserves 0 for null
        return value;
    }

    @Override
    public int remaining() {
        // Kafka itself rejects an array with more elements than there are bytes.
        if (lastLength > MAX_ARRAY_LENGTH && lastLength <= super.remaining()) {
            throw new SchemaException("An array has " + lastLength + " elements, but the limit is " + MAX_ARRAY_LENGTH);
        }
        return super.remaining();
    }

    @Override
    public List<RawTaggedField> readUnknownTaggedField(List<RawTaggedField> earlier, int tag, int size) {
        if (earlier != null && earlier.size() >= MAX_TAGGED_FIELDS) {
            throw new SchemaException("A structure has more than " + MAX_TAGGED_FIELDS + " tagged fields");
        }
        return super.readUnknownTaggedField(earlier, tag, size);
    }
}
