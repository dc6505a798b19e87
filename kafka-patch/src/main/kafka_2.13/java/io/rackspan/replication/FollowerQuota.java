// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.common.TopicPartition;

/** A follower's replication quota without the partitions that {@code ThrottleExemptions} spares. */
record FollowerQuota(ReplicaQuota quota, ReplicaManager replicas, int follower) implements ReplicaQuota {

    @Override
    public boolean isThrottled(TopicPartition name) {
        return quota.isThrottled(name) &&
            !replicas.onlinePartition(name).exists(partition -> partition.isExemptFromThrottle(follower));
    }

    @Override
    public boolean isQuotaExceeded() {
        return quota.isQuotaExceeded();
    }

    @Override
    public void record(long bytes) {
        quota.record(bytes);
    }
}
