// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * A replica that its fetcher has given up after an error, until the partition's next leader epoch or a restart. A
 * broker lists them in its response to a DescribeLogDirs request for no topics.
 */
public record FailedReplica(String topic, int partition, String error) {

    private static final TaggedField FIELD = new TaggedField(10_091);
    private static final int MAX_REPLICAS = 1000;
    private static final int MAX_ERROR_CHARS = 300;

    public static List<FailedReplica> in(Message response) {
        return FIELD.read(response, List.of(), in ->
            TaggedField.readList(in, each -> new FailedReplica(each.readUTF(), each.readInt(), each.readUTF())));
    }

    /** Adds the field if the request asks for it and was authorized, and returns the response. */
    public static DescribeLogDirsResponseData into(DescribeLogDirsResponseData response,
                                                   DescribeLogDirsRequestData request,
                                                   Supplier<Map<TopicPartition, Throwable>> errors) {
        if (request.topics() == null || !request.topics().isEmpty() || response.errorCode() != Errors.NONE.code()) {
            return response;
        }
        var failed = errors.get().entrySet().stream().limit(MAX_REPLICAS).toList();
        if (!failed.isEmpty()) {
            FIELD.write(response, failed, (all, out) -> TaggedField.writeList(out, all, (replica, to) -> {
                String error = String.valueOf(replica.getValue());
                to.writeUTF(replica.getKey().topic());
                to.writeInt(replica.getKey().partition());
                to.writeUTF(error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS)));
            }));
        }
        return response;
    }
}
