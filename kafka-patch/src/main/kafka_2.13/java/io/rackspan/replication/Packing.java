// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;

import io.rackspan.protocol.TaggedField;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The short form of a stream's messages, at one end of the stream. A stream sends a response and a request for almost
 * every batch, and Kafka's fields for those are often larger than the batch.
 *
 * <p>A packed message has no topics. One tagged field holds its partitions and its {@link StreamFields} as varints. The
 * records are in it too, so a response takes one write, also with TLS. Unpacking restores the original message, and the
 * rest of the protocol knows only that. Messages that do not fit the short form stay as they are.
 *
 * <p>Both ends number the topics in the order in which ordinary requests first name them. No other value depends on an
 * earlier message. The follower offers packing in its first request, and begins after the first packed response.
 */
final class Packing {

    /** A response with more records for each partition is sent without further copies. */
    static final int RECORD_BYTES = 4 << 10;

    private static final TaggedField FIELD = new TaggedField(10_030);
    /** Bounds the memory of a stream that outlasts many topics. */
    private static final int MAX_TOPICS = 1 << 16;
    /** The most that the numbers of a partition, a tagged field or the stream can take. */
    private static final int NUMBER_BYTES = 100;

    private final List<Uuid> topics = new ArrayList<>();
    private final Map<Uuid, Integer> numbers = new HashMap<>();
    private boolean peerUnpacks;

    /** True for a packed request, and for the first request of a follower that can unpack. */
    static boolean isIn(FetchRequestData request) {
        return FIELD.content(request) != null;
    }

    /** The follower must pass each request here, in the order in which it sends them. */
    synchronized void pack(FetchRequestData request) {
        StreamFields.Request fields = StreamFields.Request.of(request);
        if (number(request) || !peerUnpacks) {
            if (fields.sequence() == 0) {
                FIELD.write(request, TaggedField.allocate(0));
            }
            return;
        }
        int size = NUMBER_BYTES;
        for (FetchRequestData.FetchTopic topic : request.topics()) {
            for (FetchRequestData.FetchPartition partition : topic.partitions()) {
                size += NUMBER_BYTES + tagBytes(partition);
            }
        }
        ByteBuffer content = TaggedField.allocate(size);
        ByteBufferAccessor out = new ByteBufferAccessor(content);
        out.writeVarlong(fields.sequence());
        out.writeVarint(fields.gapMicros());
        for (FetchRequestData.FetchTopic topic : request.topics()) {
            for (FetchRequestData.FetchPartition partition : topic.partitions()) {
                out.writeVarint(numbers.get(topic.topicId()));
                write(partition, out);
            }
        }
        request.setTopics(List.of());
        StreamFields.remove(request);
        FIELD.write(request, content);
    }

    /** The leader must pass each request here, in the order of arrival. It throws if one is malformed. */
    synchronized void unpack(FetchRequestData request) {
        ByteBuffer content = FIELD.content(request);
        peerUnpacks |= content != null;
        FIELD.remove(request);
        if (content == null || !content.hasRemaining()) {
            number(request);
            return;
        }
        ByteBufferAccessor in = new ByteBufferAccessor(content);
        new StreamFields.Request(in.readVarlong(), in.readVarint()).into(request);
        List<FetchRequestData.FetchTopic> unpacked = new ArrayList<>(1);
        FetchRequestData.FetchTopic topic = null;
        while (content.hasRemaining()) {
            Uuid id = topics.get(in.readVarint());
            if (topic == null || !topic.topicId().equals(id)) {
                topic = new FetchRequestData.FetchTopic().setTopicId(id);
                unpacked.add(topic);
            }
            topic.partitions().add(readPosition(in));
        }
        request.setTopics(unpacked);
    }

    /** Packs a response of the leader, if the follower can unpack it and it is small and has no error. */
    synchronized void pack(FetchResponseData response) {
        StreamFields.Response fields = peerUnpacks ? StreamFields.Response.of(response) : null;
        int size = fields == null ? -1 : packedSize(response);
        if (size < 0) {
            return;
        }
        ByteBuffer content = TaggedField.allocate(size);
        ByteBufferAccessor out = new ByteBufferAccessor(content);
        out.writeVarlong(fields.heldNanos());
        for (FetchResponseData.FetchableTopicResponse topic : response.responses()) {
            for (FetchResponseData.PartitionData partition : topic.partitions()) {
                out.writeVarint(numbers.get(topic.topicId()));
                write(partition, out);
            }
        }
        response.setResponses(List.of());
        StreamFields.remove(response);
        FIELD.write(response, content);
    }

    /** Restores a response at the follower. It throws if the response is malformed. */
    synchronized void unpack(FetchResponseData response) {
        ByteBuffer content = FIELD.content(response);
        if (content == null) {
            return;
        }
        peerUnpacks = true;
        FIELD.remove(response);
        ByteBufferAccessor in = new ByteBufferAccessor(content);
        new StreamFields.Response(in.readVarlong()).into(response);
        List<FetchResponseData.FetchableTopicResponse> unpacked = new ArrayList<>(1);
        FetchResponseData.FetchableTopicResponse topic = null;
        while (content.hasRemaining()) {
            Uuid id = topics.get(in.readVarint());
            if (topic == null || !topic.topicId().equals(id)) {
                topic = new FetchResponseData.FetchableTopicResponse().setTopicId(id);
                unpacked.add(topic);
            }
            topic.partitions().add(readData(in));
        }
        response.setResponses(unpacked);
    }

    /** Numbers the new topics of a request, and returns whether it has any. */
    private boolean number(FetchRequestData request) {
        boolean hasNew = false;
        for (FetchRequestData.FetchTopic topic : request.topics()) {
            if (!numbers.containsKey(topic.topicId())) {
                hasNew = true;
                if (topics.size() < MAX_TOPICS) {
                    numbers.put(topic.topicId(), topics.size());
                    topics.add(topic.topicId());
                }
            }
        }
        return hasNew;
    }

    /** An upper bound of the size, or -1 if the response must stay as it is. */
    private int packedSize(FetchResponseData response) {
        int size = NUMBER_BYTES;
        long spareRecordBytes = RECORD_BYTES;
        for (FetchResponseData.FetchableTopicResponse topic : response.responses()) {
            for (FetchResponseData.PartitionData partition : topic.partitions()) {
                if (!numbers.containsKey(topic.topicId()) || !isPlain(partition)) {
                    return -1;
                }
                size += NUMBER_BYTES + tagBytes(partition) + FetchResponse.recordsSize(partition);
                spareRecordBytes += RECORD_BYTES - FetchResponse.recordsSize(partition);
            }
        }
        return spareRecordBytes < 0 ? -1 : size;
    }

    /** True if the fields that the short form omits have their defaults, and no records are in a file. */
    private static boolean isPlain(FetchResponseData.PartitionData data) {
        return data.errorCode() == Errors.NONE.code() && !FetchResponse.isDivergingEpoch(data) &&
            !FetchResponse.isPreferredReplica(data) && data.currentLeader().leaderId() < 0 &&
            data.snapshotId().endOffset() < 0 &&
            (data.abortedTransactions() == null || data.abortedTransactions().isEmpty()) &&
            (FetchResponse.recordsSize(data) == 0 || data.records() instanceof MemoryRecords);
    }

    /** The other fields of a position belong to the metadata log. */
    private static void write(FetchRequestData.FetchPartition position, ByteBufferAccessor out) {
        out.writeVarint(position.partition());
        out.writeVarint(position.currentLeaderEpoch());
        out.writeVarint(position.lastFetchedEpoch());
        out.writeVarlong(position.fetchOffset());
        out.writeVarlong(position.logStartOffset());
        out.writeVarint(position.partitionMaxBytes());
        writeTags(position, out);
    }

    private static FetchRequestData.FetchPartition readPosition(ByteBufferAccessor in) {
        return readTags(in, new FetchRequestData.FetchPartition()
            .setPartition(in.readVarint())
            .setCurrentLeaderEpoch(in.readVarint())
            .setLastFetchedEpoch(in.readVarint())
            .setFetchOffset(in.readVarlong())
            .setLogStartOffset(in.readVarlong())
            .setPartitionMaxBytes(in.readVarint()));
    }

    private static void write(FetchResponseData.PartitionData data, ByteBufferAccessor out) {
        StreamFields.Position position = StreamFields.Position.of(data);
        StreamFields.remove(data);
        out.writeVarlong(position.start());
        out.writeVarlong(position.offset());
        out.writeVarint(data.partitionIndex());
        out.writeVarlong(position.offset() - data.highWatermark());
        out.writeVarlong(position.offset() - data.lastStableOffset());
        out.writeVarlong(data.logStartOffset());
        out.writeUnsignedVarint(FetchResponse.recordsSize(data));
        if (FetchResponse.recordsSize(data) > 0) {
            out.writeRecords(data.records());
        }
        writeTags(data, out);
    }

    private static FetchResponseData.PartitionData readData(ByteBufferAccessor in) {
        StreamFields.Position position = new StreamFields.Position(in.readVarlong(), in.readVarlong());
        return position.into(readTags(in, new FetchResponseData.PartitionData()
            .setPartitionIndex(in.readVarint())
            .setHighWatermark(position.offset() - in.readVarlong())
            .setLastStableOffset(position.offset() - in.readVarlong())
            .setLogStartOffset(in.readVarlong())
            .setRecords(in.readRecords(in.readUnsignedVarint()))));
    }

    private static int tagBytes(Message partition) {
        int bytes = 0;
        for (RawTaggedField field : partition.unknownTaggedFields()) {
            bytes += NUMBER_BYTES + field.size();
        }
        return bytes;
    }

    private static void writeTags(Message partition, ByteBufferAccessor out) {
        out.writeUnsignedVarint(partition.unknownTaggedFields().size());
        for (RawTaggedField field : partition.unknownTaggedFields()) {
            out.writeUnsignedVarint(field.tag());
            out.writeUnsignedVarint(field.size());
            out.writeByteArray(field.data());
        }
    }

    private static <M extends Message> M readTags(ByteBufferAccessor in, M partition) {
        for (int left = in.readUnsignedVarint(); left > 0; left--) {
            partition.unknownTaggedFields()
                .add(new RawTaggedField(in.readUnsignedVarint(), in.readArray(in.readUnsignedVarint())));
        }
        return partition;
    }
}
