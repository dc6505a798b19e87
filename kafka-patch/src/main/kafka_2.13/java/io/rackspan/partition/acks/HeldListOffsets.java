// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.Scheduler;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Holds a client's ListOffsets request until its response covers every record that was acknowledged with
 * acks=min.insync.replicas before the request arrived. Kafka Streams and Connect restore their state up to that offset.
 *
 * <p>Most requests are not held, because an offset acknowledged by an electable set can be returned at once. The rest
 * wait for the high watermark, at level 1 or behind a transaction that is not stable yet, and are polled.
 */
public final class HeldListOffsets {

    /** Below the default request.timeout.ms of clients. */
    static final long MAX_WAIT_MS = 20_000;

    static final long POLL_MS = 10;

    private final Scheduler scheduler;
    private final Time time;
    private final Function<TopicPartition, QuorumGates> partitions;

    /** @param partitions the gates of a partition, or null if it is not online on this broker */
    public HeldListOffsets(Scheduler scheduler, Time time, Function<TopicPartition, QuorumGates> partitions) {
        this.scheduler = scheduler;
        this.time = time;
        this.partitions = partitions;
    }

    /**
     * Runs {@code respond} now or later, with the partitions whose offsets are still not available.
     *
     * @param timeoutMs the timeout in the request, or 0 if it has none
     */
    public void hold(Iterable<ListOffsetsTopic> topics, IsolationLevel isolation, int replicaId, int timeoutMs,
                     Consumer<Set<TopicPartition>> respond) {
        Map<TopicPartition, Long> awaited =
            replicaId == ListOffsetsRequest.CONSUMER_REPLICA_ID ? awaitedOffsets(topics, isolation) : Map.of();
        if (awaited.isEmpty()) {
            respond.accept(Set.of());
        } else {
            long waitMs = timeoutMs > 0 ? Math.min(MAX_WAIT_MS, timeoutMs * 2L / 3) : MAX_WAIT_MS;
            poll(awaited, isolation, time.hiResClockMs() + waitMs, respond);
        }
    }

    private Map<TopicPartition, Long> awaitedOffsets(Iterable<ListOffsetsTopic> topics, IsolationLevel isolation) {
        Map<TopicPartition, Long> awaited = new HashMap<>();
        for (ListOffsetsTopic topic : topics) {
            for (ListOffsetsPartition request : topic.partitions()) {
                TopicPartition id = new TopicPartition(topic.name(), request.partitionIndex());
                QuorumGates gates = dependsOnLogEnd(request.timestamp()) ? partitions.apply(id) : null;
                long offset = gates == null ? 0 : gates.awaitedOffset(isolation);
                if (offset > 0) {
                    awaited.put(id, offset);
                }
            }
        }
        return awaited;
    }

    private static boolean dependsOnLogEnd(long timestamp) {
        return timestamp >= 0 || timestamp == ListOffsetsRequest.LATEST_TIMESTAMP
            || timestamp == ListOffsetsRequest.MAX_TIMESTAMP;
    }

    private void poll(Map<TopicPartition, Long> awaited, IsolationLevel isolation, long deadlineMs,
                      Consumer<Set<TopicPartition>> respond) {
        awaited.entrySet().removeIf(entry -> {
            QuorumGates gates = partitions.apply(entry.getKey());
            return gates == null || gates.isListable(entry.getValue(), isolation);
        });
        if (awaited.isEmpty() || time.hiResClockMs() >= deadlineMs) {
            respond.accept(awaited.keySet());
        } else {
            scheduler.scheduleOnce("held-list-offsets", () -> poll(awaited, isolation, deadlineMs, respond), POLL_MS);
        }
    }
}
