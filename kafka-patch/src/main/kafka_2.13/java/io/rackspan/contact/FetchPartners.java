// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.TopicIdPartition;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The unfenced brokers in other racks that should be exchanging fetches with this one: the followers of the partitions
 * that it leads, and the leaders of those that it follows. One thread updates it, and any may read it.
 */
final class FetchPartners {

    /** @param sinceMs the time since which this incarnation of the broker has been a partner */
    record Partner(int broker, long brokerEpoch, long sinceMs, PeerContacts.Peer peer) { }

    private final int brokerId;
    private final PeerContacts contacts;
    private final Map<TopicIdPartition, List<Integer>> byPartition = new HashMap<>();
    private volatile Map<Integer, Partner> partners = Map.of();

    FetchPartners(int brokerId, PeerContacts contacts) {
        this.brokerId = brokerId;
        this.contacts = contacts;
    }

    Collection<Partner> current() {
        return partners.values();
    }

    void update(MetadataDelta delta, MetadataImage image, long nowMs) {
        boolean changed = delta.topicsDelta() != null && updatePartitions(delta.topicsDelta());
        if (!changed && delta.clusterDelta() == null) {
            return;
        }
        BrokerRegistration own = image.cluster().broker(brokerId);
        Map<Integer, Partner> next = new TreeMap<>();
        byPartition.values().stream().flatMap(List::stream).distinct().map(image.cluster()::broker)
            .filter(other -> own != null && other != null && !other.fenced() && !other.rack().equals(own.rack()))
            .forEach(other -> {
                Partner known = partners.get(other.id());
                boolean isSame = known != null && known.brokerEpoch == other.epoch();
                next.put(other.id(), isSame ? known
                    : new Partner(other.id(), other.epoch(), nowMs, contacts.peer(other.id())));
            });
        partners = next;
    }

    private boolean updatePartitions(TopicsDelta topics) {
        boolean changed = !topics.deletedTopicIds().isEmpty()
            && byPartition.keySet().removeIf(id -> topics.deletedTopicIds().contains(id.topicId()));
        for (TopicDelta topic : topics.changedTopics().values()) {
            for (Map.Entry<Integer, PartitionRegistration> change : topic.partitionChanges().entrySet()) {
                TopicIdPartition id = new TopicIdPartition(topic.id(), change.getKey());
                List<Integer> others = partnersIn(change.getValue());
                changed |= others.isEmpty() ? byPartition.remove(id) != null
                    : !others.equals(byPartition.put(id, others));
            }
        }
        return changed;
    }

    private List<Integer> partnersIn(PartitionRegistration partition) {
        if (!partition.hasLeader() || !Replicas.contains(partition.replicas, brokerId)) {
            return List.of();
        }
        return partition.leader == brokerId ? Replicas.toList(Replicas.copyWithout(partition.replicas, brokerId))
            : List.of(partition.leader);
    }
}
