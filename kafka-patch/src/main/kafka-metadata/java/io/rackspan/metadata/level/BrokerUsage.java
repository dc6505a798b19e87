// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.level;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;

import io.rackspan.protocol.TaggedField;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The facts about a broker that the controller needs for a change of rackspan.version and cannot find in the metadata.
 * They travel in a tagged field of the heartbeat: a list of pairs of strings, a list of strings, and a 32-bit count.
 *
 * @param defaults      the broker's own values of {@code UnversionedCluster.SETTINGS}; empty in other clusters
 * @param producers     names some of the clients that are writing with acks=min.insync.replicas
 * @param producerCount the number of all such clients
 */
public record BrokerUsage(Map<String, String> defaults, List<String> producers, int producerCount) {

    public static final BrokerUsage NONE = new BrokerUsage(Map.of(), List.of(), 0);

    private static final TaggedField FIELD = new TaggedField(10_007);

    public static BrokerUsage in(BrokerHeartbeatRequestData heartbeat) {
        return FIELD.read(heartbeat, NONE, in -> {
            Map<String, String> defaults = new HashMap<>();
            TaggedField.readList(in, pair -> Map.entry(pair.readUTF(), pair.readUTF()))
                .forEach(pair -> defaults.put(pair.getKey(), pair.getValue()));
            return new BrokerUsage(defaults, TaggedField.readList(in, name -> name.readUTF()), in.readInt());
        });
    }

    /** Adds the field to a heartbeat, unless there is nothing to report. */
    public void into(BrokerHeartbeatRequestData heartbeat) {
        if (equals(NONE)) {
            return;
        }
        FIELD.write(heartbeat, this, (usage, out) -> {
            TaggedField.writeList(out, List.copyOf(new TreeMap<>(defaults).entrySet()), (pair, to) -> {
                to.writeUTF(pair.getKey());
                to.writeUTF(pair.getValue());
            });
            TaggedField.writeList(out, producers, (name, to) -> to.writeUTF(name));
            out.writeInt(producerCount);
        });
    }
}
