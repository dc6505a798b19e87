// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.util.List;

/**
 * Why the controller keeps Kafka's timing where it could fail over early. It travels in a tagged field of the response
 * to a ListPartitionReassignments request for no topics, from level 3.
 *
 * @param isEnabled true if brokers take part in early failover
 * @param isUnclean true if topics without a value of their own count as allowing unclean elections
 */
public record HeldFailover(List<Broker> brokers, boolean isEnabled, boolean isUnclean) {

    /** @param topics those of its {@link AckReport}; empty if it sends none */
    public record Broker(int id, List<String> topics) {

        public boolean mayHaveEarlyWrites(String topic) {
            return topics.isEmpty() || topics.size() >= AckReport.MAX_TOPICS || topics.contains(topic);
        }
    }

    public static final HeldFailover NONE = new HeldFailover(List.of(), false, false);

    private static final TaggedField FIELD = new TaggedField(10_052);

    public static HeldFailover in(Message response) {
        return FIELD.read(response, NONE, in -> new HeldFailover(TaggedField.readList(in, each ->
            new Broker(each.readInt(), TaggedField.readList(each, topic -> topic.readUTF()))),
            in.readBoolean(), in.readBoolean()));
    }

    /** Adds the field unless this is {@link #NONE}, and returns the response. */
    public <T extends Message> T into(T response) {
        if (equals(NONE)) {
            return response;
        }
        FIELD.write(response, this, (held, out) -> {
            TaggedField.writeList(out, brokers, (broker, to) -> {
                to.writeInt(broker.id);
                TaggedField.writeList(to, broker.topics, (topic, name) -> name.writeUTF(topic));
            });
            out.writeBoolean(isEnabled);
            out.writeBoolean(isUnclean);
        });
        return response;
    }
}
