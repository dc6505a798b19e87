// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.util.List;

/**
 * A state of one log that the metadata does not show. A broker lists them with each log directory in its response to a
 * DescribeLogDirs request for no topics.
 *
 * @param kind   one of the constants, which are also the kinds of the warnings of status
 * @param detail the offsets, or the brokers for which tombstones are kept
 */
public record LogNotice(String topic, int partition, String kind, String detail) {

    public static final String DAMAGED = "damaged-log";
    public static final String GONE = "lost-records";
    public static final String KEPT = "kept-tombstones";

    private static final TaggedField FIELD = new TaggedField(10_095);

    public static List<LogNotice> in(Message directory) {
        return FIELD.read(directory, List.of(), in -> TaggedField.readList(in,
            each -> new LogNotice(each.readUTF(), each.readInt(), each.readUTF(), each.readUTF())));
    }

    public static void into(Message directory, List<LogNotice> notices) {
        if (!notices.isEmpty()) {
            FIELD.write(directory, notices, (all, out) -> TaggedField.writeList(out, all, (notice, to) -> {
                to.writeUTF(notice.topic);
                to.writeInt(notice.partition);
                to.writeUTF(notice.kind);
                to.writeUTF(notice.detail);
            }));
        }
    }
}
