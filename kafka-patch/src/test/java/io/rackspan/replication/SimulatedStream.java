// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

import io.rackspan.protocol.Flag;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Gives the simulation, which is in another package, the real follower and leader of a stream of one partition. */
public final class SimulatedStream {

    /** The leader's partition. See {@link LeaderLogs}. */
    public interface Log {
        Read report(FetchRequest.PartitionData position, long brokerEpoch);

        Read read(FetchRequest.PartitionData position);

        void caughtUp(long timeMs);
    }

    public record Read(FetchResponseData.PartitionData data, long logEndOffset, long timeMs) {
    }

    private final TopicIdPartition id;
    private final PartitionKey key;
    private final FollowerStream follower = new FollowerStream();
    private final LeaderStream leader;
    private boolean watched;
    private long lastStart = -1;

    public SimulatedStream(TopicIdPartition id, Log log) {
        this.id = id;
        this.key = new PartitionKey(id.topicId(), id.partition());
        this.leader = new LeaderStream(logs(log), new LeaderStream.Watcher() {
            @Override
            public void watch(PartitionKey same) {
                watched = true;
            }

            @Override
            public void unwatch(PartitionKey same) {
                watched = false;
            }
        });
    }

    /** Sets the follower's position, or removes the partition if that is null. */
    public void update(FetchRequest.PartitionData position) {
        if (position == null) {
            follower.remove(id.topicPartition());
        } else {
            follower.update(id.topicPartition(), position);
        }
    }

    public boolean hasChanges() {
        return follower.hasChanges();
    }

    /** The follower's next request. */
    public FetchRequest request(int broker, long brokerEpoch) {
        short version = ApiKeys.FETCH.latestVersion();
        FetchRequest request = FetchRequest.Builder.forReplica(version, broker, brokerEpoch, 500, 1, Map.of()).build();
        follower.fill(request.data(), 0);
        if (starts(request)) {
            lastStart = StreamFields.Request.of(request.data()).sequence();
        }
        return request;
    }

    public static boolean starts(FetchRequest request) {
        return request.data().topics().stream().anyMatch(topic -> Flag.STREAM_START.isIn(topic.partitions().get(0)));
    }

    /** The leader applies a request, and with {@code confirm} also a position that has not changed. */
    public void receive(FetchRequest request, boolean confirm) {
        leader.receive(request, StreamFields.Request.of(request.data()).sequence(), Map.of(id.topicId(), id.topic()),
            confirm ? 1 : 0);
    }

    public void appended() {
        if (watched) {
            leader.appended(key);
        }
    }

    /** The leader's next response, if it has reason to send one or {@code always}. */
    public Optional<FetchResponseData> respond(boolean always) {
        return leader.nextResponse(always).map(data -> FetchResponse.of(Errors.NONE, 0, 0, data, List.of()).data());
    }

    /** The part of a response that the follower passes to its fetcher thread, or null. */
    public FetchResponseData.PartitionData accept(FetchResponseData response) {
        return follower.accept(response).get(id.topicPartition());
    }

    /** Makes a response look as if it belonged to the follower's last start. */
    public void forgeStart(FetchResponseData response) {
        response.responses().forEach(topic -> topic.partitions().forEach(data ->
            new StreamFields.Position(lastStart, StreamFields.Position.of(data).offset()).into(data)));
    }

    /** Makes a response look as if it continued from that offset. */
    public static void forgeOffset(FetchResponseData response, long offset) {
        response.responses().forEach(topic -> topic.partitions().forEach(data ->
            new StreamFields.Position(StreamFields.Position.of(data).start(), offset).into(data)));
    }

    /** Makes a request report its position without starting the partition. */
    public static void dropStart(FetchRequest request) {
        request.data().topics().forEach(topic -> topic.partitions().forEach(data ->
            data.unknownTaggedFields().clear()));
    }

    private static LeaderLogs logs(Log log) {
        return new LeaderLogs() {
            @Override
            public List<Result> report(List<Fetch> positions, long brokerEpoch) {
                return positions.stream().map(fetch -> result(log.report(fetch.data(), brokerEpoch))).toList();
            }

            @Override
            public List<Result> read(List<Fetch> positions, int maxBytes) {
                return positions.stream().map(fetch -> result(log.read(fetch.data()))).toList();
            }

            @Override
            public void sent(TopicIdPartition partition, int bytes) {
            }

            @Override
            public void caughtUp(TopicIdPartition partition, long timeMs) {
                log.caughtUp(timeMs);
            }
        };
    }

    private static LeaderLogs.Result result(Read read) {
        return new LeaderLogs.Result(read.data(), read.logEndOffset(), read.timeMs());
    }
}
