// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.Uuid;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/** A partition in the tagged fields of this package. */
record PartitionId(Uuid topicId, int index) {

    static PartitionId read(DataInput in) throws IOException {
        return new PartitionId(new Uuid(in.readLong(), in.readLong()), in.readInt());
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(topicId.getMostSignificantBits());
        out.writeLong(topicId.getLeastSignificantBits());
        out.writeInt(index);
    }
}
