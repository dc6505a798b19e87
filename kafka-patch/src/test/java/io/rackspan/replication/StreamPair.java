// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** The real leader and follower of a stream, joined by queues of serialized messages that the test moves. */
final class StreamPair implements LeaderStream.Watcher {

    static final Uuid TOPIC = new Uuid(1, 2);
    private static final short VERSION = ApiKeys.FETCH.latestVersion();

    /** The follower's copy of a partition. Like Kafka, it appends whatever it is given, even after a gap. */
    static final class Copy {
        final TreeSet<Long> offsets = new TreeSet<>();
        long end;
        int epoch;
        long highWatermark;
        boolean fetched = true;
    }

    final MemoryLogs logs;
    final List<Copy> copies;
    final Deque<FetchRequest> requests = new ArrayDeque<>();
    final Deque<FetchResponseData> responses = new ArrayDeque<>();
    final Set<PartitionKey> watched = new HashSet<>();
    final LeaderStream leader;
    private final FollowerStream follower = new FollowerStream();
    private final int partitionBytes;
    private final int responseBytes;

    StreamPair(int partitions, int partitionBytes, int responseBytes) {
        this.logs = new MemoryLogs(partitions);
        this.copies = IntStream.range(0, partitions).mapToObj(index -> new Copy()).toList();
        this.leader = new LeaderStream(logs, this);
        this.partitionBytes = partitionBytes;
        this.responseBytes = responseBytes;
    }

    @Override
    public void watch(PartitionKey key) {
        assertTrue(watched.add(key));
    }

    @Override
    public void unwatch(PartitionKey key) {
        assertTrue(watched.remove(key));
    }

    void append(int partition) {
        logs.partitions.get(partition).append();
        if (watched.contains(new PartitionKey(TOPIC, partition))) {
            leader.appended(new PartitionKey(TOPIC, partition));
        }
    }

    /** The follower sends a request. */
    void request() {
        updatePositions();
        FetchRequest request =
            FetchRequest.Builder.forReplica(VERSION, 2, 1, 500, 1, Map.of()).setMaxBytes(responseBytes).build();
        follower.fill(request.data(), 0);
        requests.add(FetchRequest.parse(request.serialize(), VERSION));
    }

    /** The leader receives the oldest request. */
    void receive(boolean all) {
        receive(all ? 1 : 0);
    }

    /** The same, with the share of the partitions that it confirms. */
    void receive(double share) {
        FetchRequest request = requests.removeFirst();
        leader.receive(request, StreamFields.Request.of(request.data()).sequence(), Map.of(TOPIC, "t"), share);
    }

    /** The leader responds if it has reason to, and returns whether it did. */
    boolean respond(boolean always) {
        return leader.nextResponse(always).map(partitions -> {
            var bytes = MessageUtil.toByteBufferAccessor(
                FetchResponse.of(Errors.NONE, 0, 0, partitions, List.of()).data(), VERSION);
            return responses.add(FetchResponse.parse(bytes, VERSION).data());
        }).orElse(false);
    }

    /** The follower takes the oldest response. Unless {@code appends}, its fetcher thread fails to append it. */
    void deliver(boolean appends) {
        updatePositions();
        follower.accept(responses.removeFirst()).forEach((name, data) -> {
            Copy copy = copies.get(name.partition());
            if (appends && data.errorCode() == Errors.NONE.code()) {
                FetchResponse.recordsOrFail(data).batches().forEach(batch -> {
                    assertTrue(batch.baseOffset() >= copy.end, "A batch arrived twice");
                    copy.offsets.add(batch.baseOffset());
                    copy.end = batch.nextOffset();
                });
                copy.highWatermark = Math.min(copy.end, data.highWatermark());
            }
        });
    }

    /** One request and one response, after everything in flight has arrived. */
    void roundTrip() {
        while (!responses.isEmpty()) {
            deliver(true);
        }
        request();
        while (!requests.isEmpty()) {
            receive(true);
        }
        respond(true);
        deliver(true);
    }

    private void updatePositions() {
        for (int index = 0; index < copies.size(); index++) {
            Copy copy = copies.get(index);
            TopicPartition name = new TopicPartition("t", index);
            if (copy.fetched) {
                follower.update(name, new FetchRequest.PartitionData(TOPIC, copy.end, 0, partitionBytes,
                    Optional.of(copy.epoch), Optional.empty()));
            } else {
                follower.remove(name);
            }
        }
    }
}
