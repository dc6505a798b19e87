// SPDX-License-Identifier: Apache-2.0
package io.rackspan.readiness;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides whether a started broker is back in its ISRs. It waits for the partitions that the broker had when it was
 * unfenced, and for each only until the broker has been in its ISR once. A busy cluster may have no moment in which all
 * ISRs are complete. Not thread-safe.
 */
final class BrokerCatchUp {

    /** How long an election may take before the broker stops waiting for partitions without a leader. */
    static final long ELECTION_MS = 5_000;

    private static final int NAMED_PARTITIONS = 3;

    private final int brokerId;
    private final Predicate<TopicPartition> isOnFailedDisk;
    private final Time time;

    /** Null while the broker is fenced. */
    private List<TopicIdPartition> awaited;

    /** The last time at which the broker had to wait for more than an election. */
    private long lastBehindMs;

    BrokerCatchUp(int brokerId, Predicate<TopicPartition> isOnFailedDisk, Time time) {
        this.brokerId = brokerId;
        this.isOnFailedDisk = isOnFailedDisk;
        this.time = time;
    }

    /** Returns the reason why the broker is not ready, if there is one. */
    Optional<String> obstacle(MetadataImage image, long brokerEpoch) {
        // The controller removes the previous process from its ISRs before it registers this one.
        BrokerRegistration own = image.cluster().broker(brokerId);
        if (own == null || own.epoch() != brokerEpoch) {
            return Optional.of("the broker's metadata does not show its registration yet");
        }
        if (own.fenced()) {
            awaited = null; // It has left the ISRs that it had joined.
            return Optional.of("the broker is fenced");
        }
        if (awaited == null) {
            awaited = replicas(image);
            lastBehindMs = time.hiResClockMs();
        }
        awaited.removeIf(name -> !isAwaited(name, partition(image, name)));
        List<TopicIdPartition> led = awaited.stream().filter(name -> partition(image, name).hasLeader()).toList();
        if (!led.isEmpty()) {
            lastBehindMs = time.hiResClockMs();
            return Optional.of("the broker is not yet in the ISR of " + describe(led));
        }
        // The leader may be a broker that starts only after this one is ready.
        return awaited.isEmpty() || time.hiResClockMs() - lastBehindMs >= ELECTION_MS ? Optional.empty()
            : Optional.of("the broker waits briefly for a leader of " + describe(awaited));
    }

    private List<TopicIdPartition> replicas(MetadataImage image) {
        List<TopicIdPartition> found = new ArrayList<>();
        image.topics().topicsById().values().forEach(topic -> topic.partitions().forEach((number, partition) -> {
            if (Replicas.contains(partition.replicas, brokerId)) {
                found.add(new TopicIdPartition(topic.id(), number, topic.name()));
            }
        }));
        return found;
    }

    private boolean isAwaited(TopicIdPartition name, PartitionRegistration partition) {
        return partition != null && Replicas.contains(partition.replicas, brokerId)
            && !Replicas.contains(partition.isr, brokerId) && !Replicas.contains(partition.addingReplicas, brokerId)
            && !isOnFailedDisk.test(name.topicPartition());
    }

    private static PartitionRegistration partition(MetadataImage image, TopicIdPartition name) {
        return image.topics().getPartition(name.topicId(), name.partition());
    }

    private static String describe(List<TopicIdPartition> partitions) {
        String names = partitions.stream().limit(NAMED_PARTITIONS).map(name -> name.topicPartition().toString())
            .collect(Collectors.joining(", "));
        int others = partitions.size() - NAMED_PARTITIONS;
        return others > 0 ? names + " and " + others + " more" : names;
    }
}
