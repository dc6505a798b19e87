// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.cache.Cache;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.common.Rule;
import io.rackspan.metadata.RackRules;

import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Decides whether a librdkafka producer may still have a former group coordinator in its cache. If that broker has left
 * the metadata, the producer waits for it after AddOffsetsToTxn until one of its connections opens or closes. That
 * usually happens during a failover, but no longer once the producer has waited for a rack or a degrade.
 */
public final class CachedCoordinators {

    /** Bindings of librdkafka report their own names. */
    private static final Pattern LIBRDKAFKA = Pattern.compile("rdkafka|confluent-kafka");
    private static final int MAX_JOBS = 1024;

    private record Job(String transactionalId, TopicPartition offsets) { }

    private final MetadataCache metadata;
    private final Cache<Job, Integer> refreshedEpochs = new LRUCache<>(MAX_JOBS);

    public CachedCoordinators(MetadataCache metadata) {
        this.metadata = metadata;
    }

    /**
     * Returns a check for {@link StalledJobs}, or null for other clients. It remembers each positive answer, so that a
     * job that only takes long to commit does not keep losing its connection.
     */
    public BooleanSupplier refreshCheck(ClientInformation client, String transactionalId, TopicPartition offsets) {
        if (!LIBRDKAFKA.matcher(client.softwareName() + " " + client.softwareVersion()).find()) {
            return null;
        }
        int epochOfAddition = coordinatorEpoch(offsets);
        return () -> claimRefresh(new Job(transactionalId, offsets), epochOfAddition);
    }

    private synchronized boolean claimRefresh(Job job, int epochOfAddition) {
        if (coordinatorEpoch(job.offsets()) <= Objects.requireNonNullElse(refreshedEpochs.get(job), 0)
                || !RackRules.of(metadata).applies(Rule.COORDINATOR_LOOKUP)) {
            return false;
        }
        // If the coordinator has moved since, the former one may have taken the offsets, and the job looks up nothing.
        refreshedEpochs.put(job, epochOfAddition);
        return true;
    }

    /** 0 without a leader, since there is no coordinator to find then. */
    private int coordinatorEpoch(TopicPartition offsets) {
        return metadata.getLeaderAndIsr(offsets.topic(), offsets.partition())
            .filter(state -> state.leader() >= 0).map(LeaderAndIsr::leaderEpoch).orElse(0);
    }
}
