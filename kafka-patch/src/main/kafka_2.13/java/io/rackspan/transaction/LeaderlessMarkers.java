// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.MetadataCache;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.function.ToLongFunction;

/**
 * Keeps the transaction markers of partitions that have no leader. Kafka takes such a partition for deleted and skips
 * its marker, so the next marker of the producer decides the outcome there.
 */
public final class LeaderlessMarkers {

    private final MetadataCache metadata;

    /** Separate from the pauses of rejected markers, so that the transaction's other markers do not wait. */
    private final RefusedMarkers pauses;

    /** @param wakeup wakes the thread that drains the queues */
    public LeaderlessMarkers(MetadataCache metadata, Time time, Runnable wakeup) {
        this.metadata = metadata;
        this.pauses = new RefusedMarkers(time, wakeup);
    }

    /** The leader of a partition, {@link Node#noNode} if the marker must wait for one, or empty if it is skipped. */
    public Optional<Node> destination(long producerId, TopicPartition partition, ListenerName listener) {
        Optional<Node> leader = metadata.getPartitionLeaderEndpoint(partition.topic(), partition.partition(), listener);
        if (leader.isPresent() || !metadata.contains(partition)) {
            return leader;
        }
        return later(producerId);
    }

    /** The destination of a marker that has to wait, and is looked at again after a pause. */
    public Optional<Node> later(long producerId) {
        pauses.pause(producerId);
        return Optional.of(Node.noNode());
    }

    /** Moves the markers whose leader is to be looked up again from their queue to a list. */
    public <M> void drain(BlockingQueue<M> queue, List<M> markers, ToLongFunction<M> producerId) {
        pauses.drain(queue, markers, producerId);
    }
}
