// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.server.replica.Replica;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Rule;
import io.rackspan.metadata.RackRules;

import scala.Option;

/** What a leader and a relay look up in their own partitions. No method takes a lock. */
record LocalReplicas(ReplicaManager replicas) implements References.Followers {

    /** The log, or null if this broker has none or its directory has failed. */
    UnifiedLog log(PartitionId id) {
        Partition partition = partition(id);
        Option<UnifiedLog> log = partition == null ? Option.empty() : partition.log();
        return log.isEmpty() ? null : log.get();
    }

    @Override
    public String rackOf(int broker) {
        return Relay.namedRack(replicas, broker);
    }

    @Override
    public long logEnd(PartitionId id, int follower) {
        Partition partition = partition(id);
        return partition == null ? NONE : logEnd(partition, follower);
    }

    @Override
    public long relayLogEnd(PartitionId id, int follower) {
        Partition partition = partition(id);
        boolean mayRelay = partition != null && partition.earlyRemoval().keepsUp(follower) &&
            !partition.isFollowerFull(follower) &&
            RackRules.of(replicas.metadataCache()).applies(Rule.RELAY, partition.topic());
        return mayRelay ? logEnd(partition, follower) : NONE;
    }

    private static long logEnd(Partition partition, int follower) {
        Option<Replica> replica = partition.getReplica(follower);
        return replica.isEmpty() ? NONE : replica.get().stateSnapshot().logEndOffset();
    }

    private Partition partition(PartitionId id) {
        String topic = replicas.metadataCache().getTopicName(id.topicId()).orElse(null);
        Option<Partition> online =
            topic == null ? Option.empty() : replicas.onlinePartition(new TopicPartition(topic, id.index()));
        return online.isEmpty() ? null : online.get();
    }
}
