// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.util.List;

/**
 * A log directory that has failed or has stalled. Brokers list theirs in a tagged field of the heartbeat. The
 * active controller lists all of them in its response to a ListPartitionReassignments request for no topics.
 *
 * @param stalledMs how long appends or flushes have made no progress, or {@link #FAILED}
 */
public record BadDirectory(int broker, String path, int stalledMs) {

    public static final int FAILED = -1;

    /** The stall from which metrics and tools call a directory hung. */
    public static final int HUNG_MS = 5000;

    private static final TaggedField FIELD = new TaggedField(10_020);

    public static List<BadDirectory> in(Message message) {
        return FIELD.read(message, List.of(), in ->
            TaggedField.readList(in, each -> new BadDirectory(each.readInt(), each.readUTF(), each.readInt())));
    }

    /** Adds the field unless the list is empty, and returns the message. */
    public static <T extends Message> T into(T message, List<BadDirectory> directories) {
        if (!directories.isEmpty()) {
            FIELD.write(message, directories, (all, out) -> TaggedField.writeList(out, all, (directory, to) -> {
                to.writeInt(directory.broker);
                to.writeUTF(directory.path);
                to.writeInt(directory.stalledMs);
            }));
        }
        return message;
    }

    public boolean isFailed() {
        return stalledMs == FAILED;
    }

    public boolean isHung() {
        return stalledMs >= HUNG_MS;
    }
}
