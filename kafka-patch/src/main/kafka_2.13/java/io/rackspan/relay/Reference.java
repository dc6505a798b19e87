// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchResponseData;

import io.rackspan.protocol.TaggedField;

/** In a partition of a leader's response: the records that it has left out, and the broker to copy them from. */
public record Reference(int relay, Range range, int checksum) {

    private static final TaggedField FIELD = new TaggedField(10_014);

    /** The reference in a partition, or null. */
    public static Reference in(FetchResponseData.PartitionData data) {
        return FIELD.read(data, null, in -> new Reference(in.readInt(), Range.read(in), in.readInt()));
    }

    /** Replaces the partition's records. */
    public void into(FetchResponseData.PartitionData data) {
        FIELD.write(data, this, (value, out) -> {
            out.writeInt(relay);
            range.write(out);
            out.writeInt(checksum);
        });
        RecordBytes.clear(data);
    }
}
