// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

import io.rackspan.protocol.Flag;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Every message is serialized between the ends, and must arrive as it was before packing. */
final class PackingTest {

    private static final short VERSION = ApiKeys.FETCH.latestVersion();
    private static final Uuid TOPIC = new Uuid(1, 1);

    private final Packing follower = new Packing();
    private final Packing leader = new Packing();
    private final Random random = new Random(1);
    private long sequence;

    private FetchRequestData request(Uuid... topics) {
        FetchRequestData request = new FetchRequestData();
        new StreamFields.Request(sequence++, (int) number()).into(request);
        for (Uuid id : topics) {
            FetchRequestData.FetchTopic topic = new FetchRequestData.FetchTopic().setTopicId(id);
            for (int left = 1 + random.nextInt(3); left > 0; left--) {
                topic.partitions().add(Flag.STREAM_START.into(new FetchRequestData.FetchPartition()
                    .setPartition((int) number()).setCurrentLeaderEpoch((int) number())
                    .setLastFetchedEpoch((int) number()).setFetchOffset(number()).setLogStartOffset(number())
                    .setPartitionMaxBytes((int) number()), random.nextBoolean()));
            }
            request.topics().add(topic);
        }
        return request;
    }

    private FetchResponseData response(Uuid... topics) {
        FetchResponseData response = new FetchResponseData();
        new StreamFields.Response(number()).into(response);
        for (Uuid id : topics) {
            var topic = new FetchResponseData.FetchableTopicResponse().setTopicId(id);
            for (int left = 1 + random.nextInt(3); left > 0; left--) {
                var data = new FetchResponseData.PartitionData().setPartitionIndex((int) number())
                    .setHighWatermark(number()).setLastStableOffset(number()).setLogStartOffset(number())
                    .setRecords(random.nextBoolean() ? MemoryRecords.EMPTY : records(random.nextInt(2000)));
                if (random.nextBoolean()) {
                    data.unknownTaggedFields().add(new RawTaggedField(10_014, new byte[random.nextInt(300)]));
                }
                topic.partitions().add(new StreamFields.Position(number(), number()).into(data));
            }
            response.responses().add(topic);
        }
        return response;
    }

    private long number() {
        long[] edges = {-1, 0, Long.MAX_VALUE, Long.MIN_VALUE};
        return random.nextBoolean() ? edges[random.nextInt(edges.length)] : random.nextLong() >> random.nextInt(64);
    }

    private static MemoryRecords records(int bytes) {
        return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[bytes]));
    }

    private static FetchRequestData sent(FetchRequestData request) {
        return new FetchRequestData(MessageUtil.toByteBufferAccessor(request, VERSION), VERSION);
    }

    private static FetchResponseData sent(FetchResponseData response) {
        return new FetchResponseData(MessageUtil.toByteBufferAccessor(response, VERSION), VERSION);
    }

    private static int size(Message message) {
        return message.size(new ObjectSerializationCache(), VERSION);
    }

    /** Returns whether the request was packed. */
    private boolean pass(FetchRequestData request) {
        FetchRequestData original = sent(request);
        follower.pack(request);
        FetchRequestData arrived = sent(request);
        leader.unpack(arrived);
        assertEquals(original, arrived);
        return StreamFields.Request.of(request) == null;
    }

    /** Returns whether the response was packed. */
    private boolean pass(FetchResponseData response) {
        FetchResponseData original = sent(response);
        leader.pack(response);
        FetchResponseData arrived = sent(response);
        follower.unpack(arrived);
        assertEquals(original, arrived);
        return StreamFields.Response.of(response) == null;
    }

    private void agree() {
        assertFalse(pass(request(TOPIC)));
        assertTrue(pass(response(TOPIC)));
    }

    @Test
    void randomMessagesArriveUnchanged() {
        agree();
        int known = 1;
        for (int round = 0; round < 2000; round++) {
            Uuid[] topics = random.ints(0, known).distinct().limit(random.nextInt(Math.min(known, 4) + 1))
                .mapToObj(index -> new Uuid(1, 1 + index)).toArray(Uuid[]::new);
            assertTrue(pass(request(topics)));
            assertTrue(pass(response(topics)));
            if (round % 10 == 0) {
                assertFalse(pass(request(TOPIC, new Uuid(1, ++known))), "a new topic needs its id");
            }
        }
    }

    @Test
    void olderLeaderGetsOrdinaryRequests() {
        for (int round = 0; round < 3; round++) {
            FetchRequestData request = request(TOPIC);
            FetchRequestData original = sent(request);
            follower.pack(request);
            assertEquals(original.topics(), request.topics());
            assertEquals(StreamFields.Request.of(original), StreamFields.Request.of(request));
            follower.unpack(response(TOPIC));
        }
    }

    @Test
    void olderFollowerGetsOrdinaryResponses() {
        leader.unpack(request(TOPIC));
        assertFalse(pass(response(TOPIC)));
    }

    @Test
    void responsesWithOtherFieldsOrManyRecordsStayOrdinary(@TempDir Path folder) throws IOException {
        agree();
        List<Consumer<FetchResponseData.PartitionData>> changes = List.of(
            data -> data.setErrorCode((short) 6),
            data -> data.divergingEpoch().setEpoch(0).setEndOffset(5),
            data -> data.currentLeader().setLeaderId(0),
            data -> data.snapshotId().setEndOffset(0),
            data -> data.setPreferredReadReplica(0),
            data -> data.abortedTransactions().add(new FetchResponseData.AbortedTransaction()),
            data -> data.setRecords(records(4 * Packing.RECORD_BYTES)));
        for (Consumer<FetchResponseData.PartitionData> change : changes) {
            FetchResponseData response = response(TOPIC);
            change.accept(response.responses().get(0).partitions().get(0));
            assertFalse(pass(response));
        }
        assertFalse(pass(response(Uuid.ONE_UUID)));
        assertFalse(Packing.isIn(request()));
        try (FileRecords file = FileRecords.open(folder.resolve("log").toFile())) {
            file.append(records(1));
            FetchResponseData response = response(TOPIC);
            response.responses().get(0).partitions().get(0).setRecords(file);
            leader.pack(response);
            assertEquals(1, response.responses().size());
        }
    }

    @Test
    void exchangeForOneBatchSavesAHundredBytes() {
        agree();
        FetchRequestData request = new FetchRequestData().setTopics(List.of(new FetchRequestData.FetchTopic()
            .setTopicId(TOPIC).setPartitions(List.of(new FetchRequestData.FetchPartition().setCurrentLeaderEpoch(3)
                .setLastFetchedEpoch(3).setFetchOffset(1_000_000).setPartitionMaxBytes(1 << 20)))));
        new StreamFields.Request(5000, 3000).into(request);
        var data = new FetchResponseData.PartitionData().setHighWatermark(999_990).setLastStableOffset(999_990)
            .setLogStartOffset(0).setRecords(records(300));
        FetchResponseData response = new FetchResponseData().setResponses(List.of(
            new FetchResponseData.FetchableTopicResponse().setTopicId(TOPIC)
                .setPartitions(List.of(new StreamFields.Position(0, 1_000_000).into(data)))));
        new StreamFields.Response(80_000_000).into(response);
        int before = size(request) + size(response);
        assertTrue(pass(request) && pass(response));
        assertTrue(size(request) + size(response) <= before - 100, size(request) + size(response) + " of " + before);
    }

    @Test
    void unknownTopicNumberAndCutRequestAreRejected() {
        agree();
        FetchRequestData request = request(TOPIC);
        follower.pack(request);
        assertNull(StreamFields.Request.of(request));
        assertThrows(RuntimeException.class, () -> new Packing().unpack(sent(request)));
        RawTaggedField field = request.unknownTaggedFields().remove(0);
        request.unknownTaggedFields()
            .add(new RawTaggedField(field.tag(), Arrays.copyOf(field.data(), field.size() - 1)));
        assertThrows(RuntimeException.class, () -> leader.unpack(sent(request)));
    }
}
