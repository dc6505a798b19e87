// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.util.List;

/**
 * A log directory with less than twice its reserve free. The list travels in the same messages as that of
 * {@link BadDirectory}.
 *
 * @param isFull true if the broker rejects clients' writes to it
 */
public record LowSpace(int broker, String path, Uuid directory, long freeBytes, long reserveBytes, boolean isFull) {

    private static final TaggedField FIELD = new TaggedField(10_021);

    public static List<LowSpace> in(Message message) {
        return FIELD.read(message, List.of(), in -> TaggedField.readList(in, each ->
            new LowSpace(each.readInt(), each.readUTF(), new Uuid(each.readLong(), each.readLong()), each.readLong(),
                each.readLong(), each.readBoolean())));
    }

    /** Adds the field unless the list is empty, and returns the message. */
    public static <T extends Message> T into(T message, List<LowSpace> directories) {
        if (!directories.isEmpty()) {
            FIELD.write(message, directories, (all, out) -> TaggedField.writeList(out, all, (low, to) -> {
                to.writeInt(low.broker);
                to.writeUTF(low.path);
                to.writeLong(low.directory.getMostSignificantBits());
                to.writeLong(low.directory.getLeastSignificantBits());
                to.writeLong(low.freeBytes);
                to.writeLong(low.reserveBytes);
                to.writeBoolean(low.isFull);
            }));
        }
        return message;
    }
}
