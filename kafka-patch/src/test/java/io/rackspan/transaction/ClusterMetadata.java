// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.TransactionVersion;

import io.rackspan.common.RackspanVersion;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** A real metadata cache at level 3, with three brokers that each lead a partition of one topic. */
final class ClusterMetadata {

    static final List<Integer> BROKERS = List.of(0, 1, 2);
    static final List<TopicPartition> PARTITIONS =
        IntStream.range(0, 3).mapToObj(index -> new TopicPartition("t", index)).toList();

    private static final Uuid TOPIC_ID = new Uuid(2, 2);

    final KRaftMetadataCache cache = new KRaftMetadataCache(1, () -> KRaftVersion.LATEST_PRODUCTION);
    private MetadataImage image = MetadataImage.EMPTY;

    ClusterMetadata() {
        List<ApiMessage> records = new ArrayList<>(List.of(
            feature(MetadataVersion.FEATURE_NAME, MetadataVersion.latestProduction().featureLevel()),
            feature(TransactionVersion.FEATURE_NAME, 2), feature(RackspanVersion.FEATURE_NAME, 3), minRacks(2),
            new TopicRecord().setName("t").setTopicId(TOPIC_ID)));
        for (int id : BROKERS) {
            records.add(registration(id, RackspanVersion.TRANSACTIONS_FEATURE));
            records.add(new PartitionRecord().setTopicId(TOPIC_ID).setPartitionId(id).setReplicas(BROKERS)
                .setIsr(BROKERS).setLeader(id).setDirectories(Collections.nCopies(3, DirectoryId.UNASSIGNED)));
        }
        publish(records);
    }

    void setLevel(int level) {
        publish(List.of(feature(RackspanVersion.FEATURE_NAME, level)));
    }

    void setMinRacks(int racks) {
        publish(List.of(minRacks(racks)));
    }

    /** Registers a broker again as release 4.3.1-3 does. */
    void rollBack(int broker) {
        publish(List.of(registration(broker, RackspanVersion.RECOVERY_FEATURE)));
    }

    int leader(TopicPartition partition) {
        return image.topics().getPartition(TOPIC_ID, partition.partition()).leader;
    }

    void elect(TopicPartition partition, int broker) {
        publish(List.of(
            new PartitionChangeRecord().setTopicId(TOPIC_ID).setPartitionId(partition.partition()).setLeader(broker)));
    }

    private static ApiMessage registration(int id, String feature) {
        RegisterBrokerRecord broker = new RegisterBrokerRecord().setBrokerId(id).setRack("r" + id).setFenced(false);
        broker.endPoints().add(
            new RegisterBrokerRecord.BrokerEndpoint().setName("PLAINTEXT").setHost("127.0.0.1").setPort(9000 + id));
        broker.features().add(
            new RegisterBrokerRecord.BrokerFeature().setName(feature).setMaxSupportedVersion((short) 1));
        return broker;
    }

    private static ApiMessage feature(String name, int level) {
        return new FeatureLevelRecord().setName(name).setFeatureLevel((short) level);
    }

    private static ApiMessage minRacks(int racks) {
        return new ConfigRecord().setResourceType(ConfigResource.Type.BROKER.id()).setResourceName("")
            .setName("min.insync.racks").setValue(String.valueOf(racks));
    }

    private void publish(List<ApiMessage> records) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
        records.forEach(delta::replay);
        image = delta.apply(new MetadataProvenance(image.offset() + 1, 1, 0, true));
        cache.setImage(image);
    }
}
