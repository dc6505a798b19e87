// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;

import io.rackspan.protocol.TaggedField;

/** The tagged fields that make fetch requests and responses part of a stream. Readers return null without the field. */
final class StreamFields {

    private static final TaggedField FIELD = new TaggedField(10_008);

    private StreamFields() {
    }

    /**
     * In a request.
     *
     * @param sequence  0 for the first request of a connection's stream, and one more for each following one
     * @param gapMicros the least time between two responses with records
     */
    record Request(long sequence, int gapMicros) {

        static Request of(FetchRequestData data) {
            return FIELD.read(data, null, in -> new Request(in.readLong(), in.readInt()));
        }

        void into(FetchRequestData data) {
            FIELD.write(data, this, (value, out) -> {
                out.writeLong(sequence);
                out.writeInt(gapMicros);
            });
        }
    }

    /** In a response: how long the leader kept the request, which the follower subtracts to get the round trip. */
    record Response(long heldNanos) {

        static Response of(FetchResponseData data) {
            return FIELD.read(data, null, in -> new Response(in.readLong()));
        }

        void into(FetchResponseData data) {
            FIELD.write(data, this, (value, out) -> out.writeLong(heldNanos));
        }
    }

    /**
     * In a partition of a response.
     *
     * @param start  the sequence number of the request that started the partition
     * @param offset the fetch offset to which the records, the error or the diverging epoch apply
     */
    record Position(long start, long offset) {

        static Position of(FetchResponseData.PartitionData data) {
            return FIELD.read(data, null, in -> new Position(in.readLong(), in.readLong()));
        }

        FetchResponseData.PartitionData into(FetchResponseData.PartitionData data) {
            FIELD.write(data, this, (value, out) -> {
                out.writeLong(start);
                out.writeLong(offset);
            });
            return data;
        }
    }
}
