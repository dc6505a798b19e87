// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.metadata.NoOpRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineObject;

import io.rackspan.protocol.TaggedField;

import java.util.List;
import java.util.Set;

/**
 * The brokers that allow an early failover, for a later controller that has not heard them. A tagged field of a no-op
 * record lists all of them, each with its id and its epoch. Snapshots omit it, which only delays a failover.
 */
final class RecordedPromises {

    private static final TaggedField FIELD = new TaggedField(10_053);

    private final TimelineObject<Set<BrokerIdAndEpoch>> brokers;

    RecordedPromises(SnapshotRegistry snapshots) {
        this.brokers = new TimelineObject<>(snapshots, Set.of());
    }

    static ApiMessageAndVersion record(List<BrokerIdAndEpoch> all) {
        NoOpRecord record = new NoOpRecord();
        FIELD.write(record, all, (list, out) -> TaggedField.writeList(out, list, (broker, to) -> {
            to.writeInt(broker.id());
            to.writeLong(broker.epoch());
        }));
        return new ApiMessageAndVersion(record, (short) 0);
    }

    void replay(ApiMessage noOp) {
        List<BrokerIdAndEpoch> all = FIELD.read(noOp, null, in ->
            TaggedField.readList(in, each -> new BrokerIdAndEpoch(each.readInt(), each.readLong())));
        if (all != null) {
            brokers.set(Set.copyOf(all));
        }
    }

    boolean contains(BrokerIdAndEpoch broker) {
        return brokers.get().contains(broker);
    }
}
