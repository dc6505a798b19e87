// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;

import static java.util.Collections.nCopies;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BoundedReaderTest {

    private static final int LIMIT = 1_000_000;

    private static ByteBuffer bytes(ApiMessage message, int version) {
        return MessageUtil.toByteBufferAccessor(message, (short) version).buffer();
    }

    private static ApiMessage received(ApiMessage body, int version) {
        var header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, "client", 1);
        return new RequestContext(header, "connection", null, null, null, null, null, false)
            .parseRequest(bytes(body, version)).request.data();
    }

    private static ApiMessage tagged(ApiMessage message, int fields) {
        for (int tag = 0; tag < fields; tag++) {
            message.unknownTaggedFields().add(new RawTaggedField(tag, new byte[0]));
        }
        return message;
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void plainAndCompactArraysAreLimited(int version) {
        var request = new DescribeGroupsRequestData().setGroups(nCopies(LIMIT, ""));
        assertEquals(LIMIT, ((DescribeGroupsRequestData) received(request, version)).groups().size());
        request.setGroups(nCopies(LIMIT + 1, ""));
        var error = assertThrows(InvalidRequestException.class, () -> received(request, version));
        assertTrue(error.getCause().getMessage().contains("1000001"));
    }

    @Test
    void taggedFieldsOfBodyAndHeaderAreLimited() {
        assertEquals(10_000, received(tagged(new DescribeGroupsRequestData(), 10_000), 5).unknownTaggedFields().size());
        assertThrows(InvalidRequestException.class, () -> received(tagged(new DescribeGroupsRequestData(), 10_001), 5));
        var header = new RequestHeaderData().setRequestApiKey(ApiKeys.METADATA.id).setRequestApiVersion((short) 12);
        assertEquals(ApiKeys.METADATA, RequestHeader.parse(bytes(tagged(header.duplicate(), 10_000), 2)).apiKey());
        assertThrows(InvalidRequestException.class, () -> RequestHeader.parse(bytes(tagged(header, 10_001), 2)));
    }

    @Test
    void subscriptionsAndAssignmentsOfClassicConsumersAreLimited() {
        ByteBuffer subscription = bytes(new ConsumerProtocolSubscription().setTopics(nCopies(LIMIT + 1, "")), 0);
        assertThrows(SchemaException.class,
            () -> ConsumerProtocol.deserializeConsumerProtocolSubscription(subscription, (short) 0));
        var assignment = new ConsumerProtocolAssignment();
        assignment.assignedPartitions()
            .add(new ConsumerProtocolAssignment.TopicPartition().setPartitions(nCopies(LIMIT + 1, 0)));
        assertThrows(SchemaException.class,
            () -> ConsumerProtocol.deserializeConsumerProtocolAssignment(bytes(assignment, 0), (short) 0));
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 9})
    void largeNumbersAndByteFieldsAreAccepted(int version) {
        var request = new JoinGroupRequestData().setRebalanceTimeoutMs(Integer.MAX_VALUE);
        request.protocols().add(new JoinGroupRequestProtocol().setMetadata(new byte[3 * LIMIT]));
        assertEquals(request, received(request, version));
    }

    @Test
    void storedRecordsAreNotLimited() {
        ByteBuffer stored = bytes(new PartitionRecord().setReplicas(nCopies(LIMIT + 1, 0)), 0);
        assertEquals(LIMIT + 1, new PartitionRecord(new ByteBufferAccessor(stored), (short) 0).replicas().size());
    }
}
