// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.metadata.EligibleSpan;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.metadata.RackRules;
import io.rackspan.partition.minimums.RackGates;

import java.util.Collection;
import java.util.List;

import scala.Option;

/**
 * The racks that a coordinator's log needs for a record about other partitions: those of the strictest one. A degrade
 * of that topic lowers them, and so does an own min.insync.racks of the log's topic. A degrade of the log does not.
 */
public record CommitRacks(MetadataCache metadata, Time time) {

    /** False if no topic requires racks, so that callers can skip their work. */
    public boolean isOn() {
        return RackRules.of(metadata).requiresRacks();
    }

    /** True unless this broker leads the log, and its ISR spans the racks that a record about the partitions needs. */
    public boolean isShort(ReplicaManager replicas, TopicPartition log, Collection<TopicPartition> partitions) {
        return isOn() && !stricter(log.topic(), Math.max(1, ledSpan(replicas, log)), partitions).isEmpty();
    }

    /** The racks that a log of this topic needs for a record about the partitions. */
    int required(String logTopic, Collection<TopicPartition> partitions) {
        int racks = partitions.stream().mapToInt(partition -> requiredAbove(1, partition)).max().orElse(1);
        return racks > 1 ? Math.min(racks, limit(logTopic)) : 1;
    }

    /** The topics of those partitions that need more racks than this in a log of that topic. */
    List<String> stricter(String logTopic, int inSync, Collection<TopicPartition> partitions) {
        List<String> topics = partitions.stream().filter(partition -> requiredAbove(inSync, partition) > inSync)
            .map(TopicPartition::topic).distinct().sorted().toList();
        return topics.isEmpty() || limit(logTopic) <= inSync ? List.of() : topics;
    }

    /** The racks of the ISR of a log, or 0 if this broker does not lead it. */
    static int ledSpan(ReplicaManager replicas, TopicPartition log) {
        Option<Partition> partition = replicas.onlinePartition(log);
        RackGates gates = partition.isDefined() ? partition.get().rackGates() : null;
        boolean leads = gates != null && gates.partition().log() != null;
        return leads ? gates.span().span(gates.partition().state().isr()) : 0;
    }

    /** The racks of the ISR of any partition, according to this broker's metadata. */
    int knownSpan(TopicPartition log) {
        PartitionRegistration registration = registration(log);
        return registration == null ? 0 : metadata.brokerRacks().span(Replicas.toList(registration.isr));
    }

    /**
     * The effective minimum of a partition, if that is above the floor. It is capped by the assignment, because a topic
     * that can never meet its setting still has readers. A deleted partition needs nothing.
     */
    private int requiredAbove(int floor, TopicPartition partition) {
        RackRules rules = RackRules.of(metadata);
        int racks = rules.minRacksUnder(rules.degrade(partition.topic(), time), partition.topic());
        PartitionRegistration registration = racks > floor ? registration(partition) : null;
        if (registration == null) {
            return floor;
        }
        List<Integer> original =
            EligibleSpan.original(Replicas.toList(registration.replicas), Replicas.toList(registration.addingReplicas));
        return Math.max(floor, Math.min(racks, metadata.brokerRacks().possibleSpan(original)));
    }

    private int limit(String logTopic) {
        return InternalTopics.commitRacksLimit(
            image().configs().configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, logTopic)));
    }

    private PartitionRegistration registration(TopicPartition partition) {
        TopicImage topic = image().topics().getTopic(partition.topic());
        return topic == null ? null : topic.partitions().get(partition.partition());
    }

    private MetadataImage image() {
        return metadata instanceof KRaftMetadataCache cache ? cache.currentImage() : MetadataImage.EMPTY;
    }
}
