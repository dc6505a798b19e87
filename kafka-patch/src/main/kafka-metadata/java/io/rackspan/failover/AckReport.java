// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.protocol.TaggedField;

import java.io.DataInput;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What a broker could lose if its leaders moved. An <em>early</em> write is one that succeeds before it is replicated.
 * The report travels in a tagged field of the heartbeat, with all components in their order.
 *
 * @param sequence   grows with each heartbeat of the process, so that a delayed one cannot renew a promise
 * @param promises   true if the broker acknowledges no write early until a later report has its {@link AckAnswer}
 * @param exposed    with a promise, the partitions that have early writes above the high watermark, each with the
 *                   followers that lack an acknowledged one
 * @param topics     the topics with such or with recent early writes, up to {@link #MAX_TOPICS}
 * @param unanswered those of them with recent writes with acks=0, up to the same number
 * @param hasAcks    false if all those writes had acks=0. Its first early acknowledgement then waits for an answer.
 * @param isUnclean  the broker's own default of unclean.leader.election.enable
 */
public record AckReport(long sequence, boolean promises, Map<TopicIdPartition, List<Integer>> exposed,
                        List<String> topics, List<String> unanswered, boolean hasAcks, boolean isUnclean) {

    public static final int MAX_TOPICS = 10;

    /** Stands for a heartbeat without the field, which promises nothing. */
    public static final AckReport NONE = new AckReport(-1, false, Map.of(), List.of(), List.of(), false, false);

    private static final TaggedField FIELD = new TaggedField(10_050);

    public static AckReport in(BrokerHeartbeatRequestData heartbeat) {
        return FIELD.read(heartbeat, NONE, in -> new AckReport(in.readLong(), in.readBoolean(),
            TaggedField.readList(in, each -> Map.entry(
                new TopicIdPartition(new Uuid(each.readLong(), each.readLong()), each.readInt()),
                TaggedField.readList(each, DataInput::readInt))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (first, repeated) -> first)),
            TaggedField.readList(in, each -> each.readUTF()), TaggedField.readList(in, each -> each.readUTF()),
            in.readBoolean(), in.readBoolean()));
    }

    public void into(BrokerHeartbeatRequestData heartbeat) {
        FIELD.write(heartbeat, this, (report, out) -> {
            out.writeLong(sequence);
            out.writeBoolean(promises);
            TaggedField.writeList(out, List.copyOf(exposed.keySet()), (id, to) -> {
                to.writeLong(id.topicId().getMostSignificantBits());
                to.writeLong(id.topicId().getLeastSignificantBits());
                to.writeInt(id.partitionId());
                TaggedField.writeList(to, exposed.get(id), (replica, list) -> list.writeInt(replica));
            });
            TaggedField.writeList(out, topics, (topic, to) -> to.writeUTF(topic));
            TaggedField.writeList(out, unanswered, (topic, to) -> to.writeUTF(topic));
            out.writeBoolean(hasAcks);
            out.writeBoolean(isUnclean);
        });
    }

    /** True if the broker may lose its leaders without notice. */
    public boolean allowsFailover() {
        return promises && topics.isEmpty();
    }

    /** True if a move of this leader loses no acknowledged record. */
    public boolean allowsMove(TopicIdPartition partition) {
        return promises && !exposed.containsKey(partition);
    }

    /**
     * True if this replica may lack a record that the broker has acknowledged, or will acknowledge. Without a promise
     * that holds for every topic, because the broker may have acknowledged a topic's first write since.
     */
    public boolean mayLack(int replica, TopicIdPartition partition) {
        return promises ? exposed.getOrDefault(partition, List.of()).contains(replica) : hasAcks;
    }

    /** True if any topic may have writes with acks=0, because the report has no room for more. */
    public boolean omitsUnanswered() {
        return unanswered.size() >= MAX_TOPICS;
    }
}
