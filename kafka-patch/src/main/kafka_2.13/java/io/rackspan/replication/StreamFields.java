// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.nio.ByteBuffer;

/** The tagged fields that make fetch requests and responses part of a stream. Readers return null without the field. */
final class StreamFields {

    private static final TaggedField FIELD = new TaggedField(10_008);

    private StreamFields() {
    }

    static boolean isIn(FetchRequestData request) {
        return content(request, Long.BYTES + Integer.BYTES) != null;
    }

    static void remove(Message message) {
        FIELD.remove(message);
    }

    /** The content of the field, or null unless it has at least that many bytes. */
    private static ByteBuffer content(Message message, int bytes) {
        ByteBuffer content = FIELD.content(message);
        return content == null || content.remaining() < bytes ? null : content;
    }

    /**
     * In a request.
     *
     * @param sequence  0 for the first request of a connection's stream, and one more for each following one
     * @param gapMicros the least time between two responses with records
     */
    record Request(long sequence, int gapMicros) {

        static Request of(FetchRequestData data) {
            ByteBuffer in = content(data, Long.BYTES + Integer.BYTES);
            return in == null ? null : new Request(in.getLong(), in.getInt());
        }

        void into(FetchRequestData data) {
            FIELD.write(data, TaggedField.allocate(Long.BYTES + Integer.BYTES).putLong(sequence).putInt(gapMicros));
        }
    }

    /** In a response: how long the leader kept the request, which the follower subtracts to get the round trip. */
    record Response(long heldNanos) {

        static Response of(FetchResponseData data) {
            ByteBuffer in = content(data, Long.BYTES);
            return in == null ? null : new Response(in.getLong());
        }

        void into(FetchResponseData data) {
            FIELD.write(data, TaggedField.allocate(Long.BYTES).putLong(heldNanos));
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
            ByteBuffer in = content(data, 2 * Long.BYTES);
            return in == null ? null : new Position(in.getLong(), in.getLong());
        }

        FetchResponseData.PartitionData into(FetchResponseData.PartitionData data) {
            FIELD.write(data, TaggedField.allocate(2 * Long.BYTES).putLong(start).putLong(offset));
            return data;
        }
    }
}
