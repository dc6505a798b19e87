// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.PartitionFetchState;

import io.rackspan.storage.LogStart;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Keeps a stream in step with the fetcher's partitions. It looks up logs only for the partitions that changed. */
final class FollowerPositions {

    /** Walks through all partitions are this far apart for each of them, which bounds their share of the time. */
    private static final long WALK_NANOS_PER_PARTITION = 10_000;
    private static final long MAX_WALK_NANOS = 20_000_000;

    private final FollowerStream stream;
    private final ReplicaManager replicas;
    private final ReplicaQuota quota;
    private final int fetchSize;
    /** The state from which each position in the stream was taken. States are immutable. */
    private final Map<TopicPartition, PartitionFetchState> seen = new HashMap<>();
    private int walkedPartitions = -1;
    private long walkedNanos;

    FollowerPositions(FollowerStream stream, ReplicaManager replicas, ReplicaQuota quota, int fetchSize) {
        this.stream = stream;
        this.replicas = replicas;
        this.quota = quota;
        this.fetchSize = fetchSize;
    }

    /**
     * Like {@link #update(Map, boolean)}, but soon after the last walk only for the partitions of the last response.
     * Kafka's fetcher drops a response for an outdated position, as it does if a state changes while it waits.
     */
    Set<TopicPartition> update(Map<TopicPartition, PartitionFetchState> states, boolean all, long nowNanos) {
        long interval = Math.min(MAX_WALK_NANOS, WALK_NANOS_PER_PARTITION * states.size());
        if (all || states.size() != walkedPartitions || nowNanos - walkedNanos >= interval) {
            walkedPartitions = states.size();
            walkedNanos = nowNanos;
            return update(states, all);
        }
        Set<TopicPartition> offline = new HashSet<>();
        for (TopicPartition name : stream.answered()) {
            update(name, states.get(name), true, offline);
        }
        return offline;
    }

    /**
     * Updates the stream and returns the partitions whose log is offline.
     *
     * @param all whether to look up every log, whose start offset can move without a response
     */
    Set<TopicPartition> update(Map<TopicPartition, PartitionFetchState> states, boolean all) {
        Set<TopicPartition> offline = new HashSet<>();
        stream.answered().forEach(name -> seen.replace(name, null));
        int streamed = 0;
        for (Map.Entry<TopicPartition, PartitionFetchState> entry : states.entrySet()) {
            streamed += update(entry.getKey(), entry.getValue(), all, offline) ? 1 : 0;
        }
        if (seen.size() > streamed) {
            seen.keySet().stream().filter(name -> !states.containsKey(name)).toList().forEach(this::remove);
        }
        return offline;
    }

    /** Returns whether the partition is in the stream. Its state is null if the fetcher has lost it. */
    private boolean update(TopicPartition name, PartitionFetchState state, boolean always,
                           Set<TopicPartition> offline) {
        try {
            if (state != null && isFetchable(name, state)) {
                if (always || seen.get(name) != state) {
                    stream.update(name, position(name, state));
                    seen.put(name, state);
                }
                return true;
            }
        } catch (KafkaStorageException e) {
            offline.add(name);
        }
        remove(name);
        return false;
    }

    private boolean isFetchable(TopicPartition name, PartitionFetchState state) {
        boolean throttled = !state.isReplicaInSync() && quota.isThrottled(name) && quota.isQuotaExceeded();
        return state.isReadyForFetch() && state.topicId().isPresent() && !throttled;
    }

    private FetchRequest.PartitionData position(TopicPartition name, PartitionFetchState state) {
        return new FetchRequest.PartitionData(state.topicId().orElseThrow(), state.fetchOffset(),
            LogStart.confirmed(replicas.localLogOrException(name)), fetchSize, Optional.of(state.currentLeaderEpoch()),
            state.lastFetchedEpoch());
    }

    private void remove(TopicPartition name) {
        seen.remove(name);
        stream.remove(name);
    }
}
