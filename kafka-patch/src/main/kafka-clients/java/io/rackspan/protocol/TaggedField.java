// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.common.protocol.Message;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A structured value in a tagged field that Apache Kafka does not know. The content starts with a version byte. Readers
 * ignore trailing bytes, so a later build can append to a value without raising the version.
 */
public final class TaggedField {

    /** Decodes a value. */
    public interface Reader<T> {
        T read(DataInput in) throws IOException;
    }

    /** Encodes a value. */
    public interface Writer<T> {
        void write(T value, DataOutput out) throws IOException;
    }

    private static final byte VERSION = 0;

    private final int tag;

    public TaggedField(int tag) {
        this.tag = tag;
    }

    /** The value in a message, or {@code otherwise} if the field is missing, malformed or of a later version. */
    public <T> T read(Message message, T otherwise, Reader<T> reader) {
        byte[] bytes = Tags.find(message, tag);
        if (bytes == null) {
            return otherwise;
        }
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            return in.readByte() == VERSION ? reader.read(in) : otherwise;
        } catch (IOException e) {
            return otherwise;
        }
    }

    /** Adds the field to a message, or replaces it. */
    public <T> void write(Message message, T value, Writer<T> writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            writer.write(value, out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Tags.put(message, tag, bytes.toByteArray());
    }

    /** The bytes after the version, or null if the field is missing or of a later version. It suits hot paths. */
    public ByteBuffer content(Message message) {
        byte[] bytes = Tags.find(message, tag);
        return bytes == null || bytes.length == 0 || bytes[0] != VERSION ? null : ByteBuffer.wrap(bytes).position(1);
    }

    /** A buffer for {@link #write(Message, ByteBuffer)} with room for that many bytes. */
    public static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(1 + bytes).put(VERSION);
    }

    /** Adds or replaces the field, with the bytes that were put into a buffer from {@link #allocate}. */
    public void write(Message message, ByteBuffer content) {
        byte[] bytes = content.array();
        Tags.put(message, tag, content.hasRemaining() ? Arrays.copyOf(bytes, content.position()) : bytes);
    }

    public void remove(Message message) {
        Tags.remove(message, tag);
    }

    public static <T> List<T> readList(DataInput in, Reader<T> element) throws IOException {
        List<T> values = new ArrayList<>();
        for (int left = in.readUnsignedShort(); left > 0; left--) {
            values.add(element.read(in));
        }
        return List.copyOf(values);
    }

    /** Writes a list of at most 65,535 elements. */
    public static <T> void writeList(DataOutput out, List<T> values, Writer<T> element) throws IOException {
        if (values.size() > 0xFFFF) {
            throw new IOException("A list of " + values.size() + " elements does not fit into a tagged field");
        }
        out.writeShort(values.size());
        for (T value : values) {
            element.write(value, out);
        }
    }
}
