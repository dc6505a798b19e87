// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Time;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntConsumer;

/**
 * Reads a leader or a follower with the permissions of a consumer, but also gets the damage that is kept from those.
 *
 * @param onRead receives the size of each fetch, and may block
 */
record RemoteReplica(TopicIdPartition id, Connection connection, IntConsumer onRead, Time time) implements Replica {

    interface Connection {
        ApiMessage send(AbstractRequest.Builder<?> request) throws IOException;
    }

    private static final Set<Errors> FROM_THE_LOG = Set.of(Errors.NONE, Errors.OFFSET_OUT_OF_RANGE,
        Errors.CORRUPT_MESSAGE, Errors.INVALID_RECORD, Errors.UNKNOWN_SERVER_ERROR);
    private static final int MAX_THROTTLED = 100;

    @Override
    public long start() throws IOException {
        return offset(ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP);
    }

    @Override
    public long end() throws IOException {
        return offset(ListOffsetsRequest.LATEST_TIMESTAMP);
    }

    @Override
    public boolean hasReached(int leaderEpoch) throws IOException {
        short code = list(new ListOffsetsPartition().setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP)
            .setCurrentLeaderEpoch(leaderEpoch)).errorCode();
        require(code, Set.of(Errors.NONE, Errors.FENCED_LEADER_EPOCH, Errors.UNKNOWN_LEADER_EPOCH));
        return code != Errors.UNKNOWN_LEADER_EPOCH.code();
    }

    private long offset(long timestamp) throws IOException {
        var partition = list(new ListOffsetsPartition().setTimestamp(timestamp));
        require(partition.errorCode(), Set.of(Errors.NONE));
        return partition.offset();
    }

    private ListOffsetsResponseData.ListOffsetsPartitionResponse list(ListOffsetsPartition wanted) throws IOException {
        ListOffsetsTopic topic = new ListOffsetsTopic().setName(id.topic())
            .setPartitions(List.of(wanted.setPartitionIndex(id.partition())));
        var response = (ListOffsetsResponseData) connection.send(ListOffsetsRequest.Builder
            .forReplica(ApiKeys.LIST_OFFSETS.latestVersion(), ListOffsetsRequest.DEBUGGING_REPLICA_ID)
            .setTargetTimes(List.of(topic)));
        return response.topics().get(0).partitions().get(0);
    }

    @Override
    public FetchResponseData.PartitionData fetch(long offset, int maxBytes, IsolationLevel isolation)
            throws IOException {
        var wanted = new FetchRequest.PartitionData(id.topicId(), offset, -1, maxBytes, Optional.empty());
        int limit = maxBytes;
        for (int attempt = 0; attempt < MAX_THROTTLED; attempt++) {
            var response = (FetchResponseData) connection.send(FetchRequest.Builder
                .forReplica(ApiKeys.FETCH.latestVersion(), FetchRequest.DEBUGGING_CONSUMER_ID, -1, 0, 0,
                    Map.of(id.topicPartition(), wanted))
                .isolationLevel(isolation).setMaxBytes(limit));
            require(response.errorCode(), Set.of(Errors.NONE));
            if (!response.responses().isEmpty()) {
                var data = response.responses().get(0).partitions().get(0);
                require(data.errorCode(), FROM_THE_LOG);
                if (FetchResponse.isPreferredReplica(data)) {
                    throw new IOException("its replica.selector.class redirects clients without a rack");
                }
                onRead.accept(FetchResponse.recordsSize(data));
                return data;
            }
            time.sleep(response.throttleTimeMs()); // A quota empties the response.
            limit = Math.max(1, limit / 2);
        }
        throw new IOException("a quota rejects every fetch");
    }

    private static void require(short code, Set<Errors> expected) throws IOException {
        Errors error = Errors.forCode(code);
        if (!expected.contains(error)) {
            String reason = switch (error) {
                case TOPIC_AUTHORIZATION_FAILED -> "READ on the topic is denied";
                case KAFKA_STORAGE_ERROR -> "its log directory is offline";
                case NOT_LEADER_OR_FOLLOWER -> "the broker does not serve this replica";
                default -> "the broker responds with " + error;
            };
            throw new IOException(reason);
        }
    }
}
