// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.protocol.TaggedField;

import com.github.benmanes.caffeine.cache.Caffeine;

import java.io.DataInput;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * Tells a group coordinator the {@link CommitRacks} of a marker, because it does not know the topics that the
 * transaction writes. The tagged field of the marker has a version byte and the racks as an int.
 */
public final class OffsetMarkers {

    private static final TaggedField FIELD = new TaggedField(10_000);

    private final CommitRacks racks;

    /** The partitions of each ending transaction with offsets. Kafka forgets each one when its marker is written. */
    private final Map<TransactionMetadata, List<TopicPartition>> partitions = Caffeine.newBuilder().weakKeys()
        .executor(Runnable::run).<TransactionMetadata, List<TopicPartition>>build().asMap();

    public OffsetMarkers(MetadataCache metadata, Time time) {
        this.racks = new CommitRacks(metadata, time);
    }

    /** Call this before the first marker of the transaction is sent. */
    public void ending(TransactionMetadata transaction) {
        if (racks.isOn() && transaction.topicPartitions().stream().anyMatch(each -> isOffsets(each.topic()))) {
            partitions.put(transaction, List.copyOf(transaction.topicPartitions()));
        } else {
            partitions.remove(transaction);
        }
    }

    /**
     * Adds the field to the markers that need it. Each attempt does so again, so that a degrade takes effect.
     *
     * @param transactions the transaction of the marker at each index
     */
    public void declare(WriteTxnMarkersRequestData request, IntFunction<TransactionMetadata> transactions) {
        for (int i = 0; i < request.markers().size() && racks.isOn(); i++) {
            WritableTxnMarker marker = request.markers().get(i);
            if (marker.topics().stream().anyMatch(topic -> isOffsets(topic.name()))) {
                int required = racks.required(Topic.GROUP_METADATA_TOPIC_NAME,
                    partitions.getOrDefault(transactions.apply(i), List.of()));
                if (required > 1) {
                    FIELD.write(marker, required, (value, out) -> out.writeInt(value));
                }
            }
        }
    }

    /** The racks that a request declares for the markers of a producer, or 1. */
    static int declaredRacks(WriteTxnMarkersRequestData request, long producerId) {
        return request.markers().stream().filter(marker -> marker.producerId() == producerId)
            .mapToInt(marker -> FIELD.read(marker, 1, DataInput::readInt)).max().orElse(1);
    }

    private static boolean isOffsets(String topic) {
        return topic.equals(Topic.GROUP_METADATA_TOPIC_NAME);
    }
}
