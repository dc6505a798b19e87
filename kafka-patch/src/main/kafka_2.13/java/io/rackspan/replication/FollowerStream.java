// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

import io.rackspan.protocol.Flag;
import io.rackspan.relay.Reference;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The follower's side of the stream protocol: which positions to report, and which responses may be appended. */
final class FollowerStream {

    private static final long NONE = -1;

    private static final class Followed {
        private final TopicPartition name;
        /** The sequence number of the request that started the partition, or NONE until that is sent. */
        private long start = NONE;
        /** The log end after everything that was passed on is appended, or NONE if the partition must start again. */
        private long expectedEnd;

        private Followed(TopicPartition name, long logEnd) {
            this.name = name;
            this.expectedEnd = logEnd;
        }
    }

    private final Map<TopicPartition, FetchRequest.PartitionData> positions = new HashMap<>();
    private final Map<PartitionKey, Followed> followed = new HashMap<>();
    private final Map<TopicPartition, FetchRequest.PartitionData> changed = new LinkedHashMap<>();
    private final List<TopicIdPartition> forgotten = new ArrayList<>();
    private Set<TopicPartition> answered = Set.of();
    private long nextSequence;

    /** The current position of each partition in the stream. */
    Map<TopicPartition, FetchRequest.PartitionData> positions() {
        return Collections.unmodifiableMap(positions);
    }

    /** The partitions of the last response. Each must be updated or removed before the next request. */
    Set<TopicPartition> answered() {
        return answered;
    }

    /** Sets the true position of a partition. It starts again unless that follows from the responses so far. */
    void update(TopicPartition name, FetchRequest.PartitionData position) {
        FetchRequest.PartitionData before = positions.get(name);
        if (before != null && !before.topicId.equals(position.topicId)) {
            remove(name);
            before = null;
        }
        positions.put(name, position);
        PartitionKey key = new PartitionKey(position.topicId, name.partition());
        if (before == null || followed.get(key).expectedEnd != position.fetchOffset ||
            !before.currentLeaderEpoch.equals(position.currentLeaderEpoch)) {
            followed.put(key, new Followed(name, position.fetchOffset));
            changed.put(name, position);
        } else if (!before.equals(position)) {
            changed.put(name, position);
        }
    }

    void remove(TopicPartition name) {
        FetchRequest.PartitionData before = positions.remove(name);
        if (before != null) {
            followed.remove(new PartitionKey(before.topicId, name.partition()));
            changed.remove(name);
            forgotten.add(new TopicIdPartition(before.topicId, name));
        }
    }

    /** The positions that the next request reports. */
    Map<TopicPartition, FetchRequest.PartitionData> changes() {
        return Collections.unmodifiableMap(changed);
    }

    boolean hasChanges() {
        return !changed.isEmpty() || !forgotten.isEmpty();
    }

    /** Adds the changes since the last request to a request without partitions, which must then be sent. */
    void fill(FetchRequestData request, int gapMicros) {
        long sequence = nextSequence++;
        new StreamFields.Request(sequence, gapMicros).into(request);
        for (TopicIdPartition id : forgotten) {
            request.forgottenTopicsData().add(new FetchRequestData.ForgottenTopic()
                .setTopic(id.topic()).setTopicId(id.topicId()).setPartitions(List.of(id.partition())));
        }
        Map<String, FetchRequestData.FetchTopic> topics = new LinkedHashMap<>();
        changed.forEach((name, position) -> {
            Followed partition = followed.get(new PartitionKey(position.topicId, name.partition()));
            boolean starts = partition.start == NONE;
            partition.start = starts ? sequence : partition.start;
            FetchRequestData.FetchTopic topic = topics.computeIfAbsent(name.topic(),
                added -> new FetchRequestData.FetchTopic().setTopic(added).setTopicId(position.topicId));
            topic.partitions().add(Flag.STREAM_START.into(toWire(name, position), starts));
        });
        request.topics().addAll(topics.values());
        changed.clear();
        forgotten.clear();
    }

    /** The partitions of a response that answer a fetch from their current position. */
    Map<TopicPartition, FetchResponseData.PartitionData> accept(FetchResponseData response) {
        Map<TopicPartition, FetchResponseData.PartitionData> accepted = new LinkedHashMap<>();
        Set<TopicPartition> names = new HashSet<>();
        for (FetchResponseData.FetchableTopicResponse topic : response.responses()) {
            for (FetchResponseData.PartitionData data : topic.partitions()) {
                Followed partition = followed.get(new PartitionKey(topic.topicId(), data.partitionIndex()));
                StreamFields.Position position = StreamFields.Position.of(data);
                if (partition == null || position == null || position.start() != partition.start) {
                    continue;
                }
                names.add(partition.name);
                // Kafka appends records after a gap, so nothing else would notice a lost response.
                boolean continues = position.offset() == partition.expectedEnd;
                boolean interrupted = data.errorCode() != Errors.NONE.code() || FetchResponse.isDivergingEpoch(data);
                partition.expectedEnd = continues && !interrupted ? endOffset(data, position.offset()) : NONE;
                if (continues) {
                    accepted.put(partition.name, data);
                }
            }
        }
        answered = names;
        return accepted;
    }

    /** If a relay does not deliver, the log ends before its reference does, which starts the partition again. */
    private static long endOffset(FetchResponseData.PartitionData data, long offset) {
        Reference reference = FetchResponse.recordsSize(data) > 0 ? null : Reference.in(data);
        return reference != null ? reference.range().endOffset() : Batches.of(data, offset).endOffset();
    }

    private static FetchRequestData.FetchPartition toWire(TopicPartition name, FetchRequest.PartitionData position) {
        return new FetchRequestData.FetchPartition()
            .setPartition(name.partition())
            .setCurrentLeaderEpoch(position.currentLeaderEpoch.orElse(-1))
            .setLastFetchedEpoch(position.lastFetchedEpoch.orElse(-1))
            .setFetchOffset(position.fetchOffset)
            .setLogStartOffset(position.logStartOffset)
            .setPartitionMaxBytes(position.maxBytes);
    }
}
