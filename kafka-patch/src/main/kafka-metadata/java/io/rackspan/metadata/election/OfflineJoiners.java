// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.election;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/** Replicas that a leader proposes for the ISR while their assigned log directory has failed or was replaced. */
public final class OfflineJoiners {

    private OfflineJoiners() {
    }

    /** True if the replica's directory is offline. It cannot join, so the high watermark must not wait for it. */
    public static boolean isOffline(MetadataCache metadata, TopicPartition name, int replica) {
        if (!(metadata instanceof KRaftMetadataCache cache)) {
            return false;
        }
        MetadataImage image = cache.currentImage();
        TopicImage topic = image == null ? null : image.topics().getTopic(name.topic());
        PartitionRegistration partition = topic == null ? null : topic.partitions().get(name.partition());
        if (partition == null || !Replicas.contains(partition.replicas, replica)) {
            return false;
        }
        BrokerRegistration broker = image.cluster().broker(replica);
        return broker != null && !broker.hasOnlineDir(partition.directory(replica));
    }

    /** The ids of such replicas in a proposal. */
    public static List<Integer> of(PartitionRegistration partition, AlterPartitionRequestData.PartitionData proposal,
                                   IntFunction<BrokerRegistration> brokers) {
        List<Integer> offline = new ArrayList<>(0);
        for (AlterPartitionRequestData.BrokerState member : proposal.newIsrWithEpochs()) {
            int id = member.brokerId();
            BrokerRegistration broker = brokers.apply(id);
            if (broker != null && !Replicas.contains(partition.isr, id) &&
                !broker.hasOnlineDir(partition.directory(id))) {
                offline.add(id);
            }
        }
        return offline;
    }
}
