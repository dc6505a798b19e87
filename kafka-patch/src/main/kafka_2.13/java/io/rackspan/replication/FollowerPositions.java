// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.PartitionFetchState;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Keeps a stream in step with the fetcher's partitions. It looks up logs only for the partitions that changed. */
final class FollowerPositions {

    private final FollowerStream stream;
    private final ReplicaManager replicas;
    private final ReplicaQuota quota;
    private final int fetchSize;
    /** The state from which each position in the stream was taken. States are immutable. */
    private final Map<TopicPartition, PartitionFetchState> seen = new HashMap<>();

    FollowerPositions(FollowerStream stream, ReplicaManager replicas, ReplicaQuota quota, int fetchSize) {
        this.stream = stream;
        this.replicas = replicas;
        this.quota = quota;
        this.fetchSize = fetchSize;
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
            TopicPartition name = entry.getKey();
            PartitionFetchState state = entry.getValue();
            try {
                if (!isFetchable(name, state)) {
                    remove(name);
                    continue;
                }
                if (all || seen.get(name) != state) {
                    stream.update(name, position(name, state));
                    seen.put(name, state);
                }
                streamed++;
            } catch (KafkaStorageException e) {
                remove(name);
                offline.add(name);
            }
        }
        if (seen.size() > streamed) {
            seen.keySet().stream().filter(name -> !states.containsKey(name)).toList().forEach(this::remove);
        }
        return offline;
    }

    private boolean isFetchable(TopicPartition name, PartitionFetchState state) {
        boolean throttled = !state.isReplicaInSync() && quota.isThrottled(name) && quota.isQuotaExceeded();
        return state.isReadyForFetch() && state.topicId().isPresent() && !throttled;
    }

    private FetchRequest.PartitionData position(TopicPartition name, PartitionFetchState state) {
        return new FetchRequest.PartitionData(state.topicId().orElseThrow(), state.fetchOffset(),
            replicas.localLogOrException(name).logStartOffset(), fetchSize, Optional.of(state.currentLeaderEpoch()),
            state.lastFetchedEpoch());
    }

    private void remove(TopicPartition name) {
        seen.remove(name);
        stream.remove(name);
    }
}
