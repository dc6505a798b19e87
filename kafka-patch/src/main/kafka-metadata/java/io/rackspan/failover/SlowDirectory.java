// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.util.List;

/**
 * A log directory in which appends have recently had to wait. The list travels in the same messages as that of
 * {@link BadDirectory}.
 *
 * @param percent the share of the last {@link #WINDOW_MS} in which an append waited for more than {@link #WAIT_MS}
 */
public record SlowDirectory(int broker, String path, int percent) {

    public static final int WINDOW_MS = 30_000;
    public static final int WAIT_MS = 100;

    private static final TaggedField FIELD = new TaggedField(10_022);

    public static List<SlowDirectory> in(Message message) {
        return FIELD.read(message, List.of(), in ->
            TaggedField.readList(in, each -> new SlowDirectory(each.readInt(), each.readUTF(), each.readByte())));
    }

    /** Adds the field unless the list is empty, and returns the message. */
    public static <T extends Message> T into(T message, List<SlowDirectory> directories) {
        if (!directories.isEmpty()) {
            FIELD.write(message, directories, (all, out) -> TaggedField.writeList(out, all, (slow, to) -> {
                to.writeInt(slow.broker);
                to.writeUTF(slow.path);
                to.writeByte(slow.percent);
            }));
        }
        return message;
    }
}
