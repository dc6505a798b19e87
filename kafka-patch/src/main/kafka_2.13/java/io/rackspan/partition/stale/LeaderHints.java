// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.stale;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.common.Rule;
import io.rackspan.metadata.RackRules;

/**
 * Decides where NOT_LEADER_OR_FOLLOWER goes without Kafka's hint at the current leader (KIP-951).
 *
 * <p>Kafka returns that error for a request that the broker cannot serve. Rackspan also returns it where the broker
 * could, but its metadata may be stale. A hint would repeat that metadata, and a client that trusts hints would retry
 * at once instead of refreshing its own. franz-go 1.17 to 1.21.6 does so without a limit.
 */
public final class LeaderHints {

    private final ReplicaManager replicas;
    private final MetadataCache metadata;

    public LeaderHints(ReplicaManager replicas, MetadataCache metadata) {
        this.replicas = replicas;
        this.metadata = metadata;
    }

    /** True if the hint would name this broker, to which the producer has just written. */
    public boolean omitsForProducer(TopicPartition partition) {
        return isGuarded(partition) && replicas.onlinePartition(partition).exists(Partition::isLeader);
    }

    /** True if this broker has a replica. Only {@link StrandedConsumers} sends a consumer away from one. */
    public boolean omitsForConsumer(TopicPartition partition) {
        return isGuarded(partition) && replicas.onlinePartition(partition).isDefined();
    }

    private boolean isGuarded(TopicPartition partition) {
        return RackRules.of(metadata).applies(Rule.STALE_LEADER, partition.topic());
    }
}
