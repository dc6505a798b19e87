// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.common.Deletion;
import io.rackspan.protocol.TaggedField;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The deletions in a broker heartbeat. A leader reports those that a replica has missed, with its own leader epoch. A
 * replica of a partition without a leader reports its latest one together with its {@link LogReport}.
 */
public final class DeletionReports {

    private static final TaggedField FIELD = new TaggedField(10_012);

    private DeletionReports() { }

    /** Adds deletions to those that a heartbeat already has. */
    public static void into(Map<TopicIdPartition, Deletion> deletions, BrokerHeartbeatRequestData heartbeat) {
        if (!deletions.isEmpty()) {
            Map<TopicIdPartition, Deletion> all = in(heartbeat);
            all.putAll(deletions);
            FIELD.write(heartbeat, List.copyOf(all.entrySet()),
                (list, out) -> TaggedField.writeList(out, list, DeletionReports::write));
        }
    }

    public static Map<TopicIdPartition, Deletion> in(BrokerHeartbeatRequestData heartbeat) {
        List<Map.Entry<TopicIdPartition, Deletion>> entries =
            FIELD.read(heartbeat, List.of(), in -> TaggedField.readList(in, DeletionReports::read));
        Map<TopicIdPartition, Deletion> deletions = new LinkedHashMap<>();
        entries.forEach(entry -> deletions.put(entry.getKey(), entry.getValue()));
        return deletions;
    }

    private static void write(Map.Entry<TopicIdPartition, Deletion> entry, DataOutput out) throws IOException {
        LogReports.writeUuid(out, entry.getKey().topicId());
        out.writeInt(entry.getKey().partitionId());
        entry.getValue().write(out);
    }

    private static Map.Entry<TopicIdPartition, Deletion> read(DataInput in) throws IOException {
        return Map.entry(new TopicIdPartition(LogReports.readUuid(in), in.readInt()), Deletion.read(in));
    }
}
