// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;

import io.rackspan.protocol.TaggedField;

import java.io.DataInput;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The tagged fields between a mate and its relay. The request is a fetch without partitions, so no build can take it
 * for a log end. Without ranges it is a probe. The response has a partition for each segment that a range touches.
 */
final class Copies {

    private static final TaggedField FIELD = new TaggedField(10_015);

    private Copies() {
    }

    /** True if the request has the field. Its content is not read. */
    static boolean areIn(FetchRequestData request) {
        return FIELD.read(request, false, in -> true);
    }

    /** The ranges in a request, or null if they are malformed or exceed the limits of {@link Range}. */
    static Map<PartitionId, Range> in(FetchRequestData request) {
        return FIELD.read(request, null, Copies::read);
    }

    private static Map<PartitionId, Range> read(DataInput in) throws IOException {
        int count = in.readUnsignedShort();
        if (count > Range.MAX_COUNT) {
            throw new IOException("Too many ranges");
        }
        Map<PartitionId, Range> ranges = new LinkedHashMap<>();
        long bytes = 0;
        while (ranges.size() < count) {
            PartitionId partition = PartitionId.read(in);
            Range range = Range.read(in);
            bytes += range.bytes();
            if (bytes > Range.MAX_BYTES || ranges.put(partition, range) != null) {
                throw new IOException("Too many bytes, or a repeated partition");
            }
        }
        return ranges;
    }

    static void into(FetchRequestData request, Map<PartitionId, Range> ranges) {
        FIELD.write(request, ranges, (value, out) -> {
            out.writeShort(ranges.size());
            for (Map.Entry<PartitionId, Range> entry : ranges.entrySet()) {
                entry.getKey().write(out);
                entry.getValue().write(out);
            }
        });
    }

    /** Tells a relay's response from that of a broker that saw only an empty fetch. */
    static void markServed(FetchResponseData response) {
        FIELD.write(response, true, (value, out) -> { });
    }

    static boolean wereServed(FetchResponseData response) {
        return FIELD.read(response, false, in -> true);
    }
}
