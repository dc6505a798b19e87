// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.ReplicationControlManager.TopicControlInfo;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.common.Rule;
import io.rackspan.protocol.Electable;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Marks the members of electable sets that may have lost records. */
record ElectableSets(ReplicationControlManager partitions, ClusterControlManager brokers,
                     FeatureControlManager features) {

    /** The names of topics that have an electable set. */
    Set<String> topics() {
        return partitions.allTopics().stream()
            .filter(topic -> partitions.partitionsOf(topic.topicId()).values().stream()
                .anyMatch(partition -> !partition.electable.isEmpty()))
            .map(TopicControlInfo::name).collect(Collectors.toCollection(TreeSet::new));
    }

    /** The electable set when a broker has its replica in this directory. */
    Electable onDirectory(PartitionRegistration partition, int broker, Uuid directory) {
        return startsAnew(partition, broker, directory) ? partition.electable.withUnclean(broker) : partition.electable;
    }

    /** True if the replica comes to this directory from an offline one, and so lacks records. */
    boolean startsAnew(PartitionRegistration partition, int broker, Uuid directory) {
        Uuid before = partition.directory(broker);
        return !before.equals(directory) && !brokers.hasOnlineDir(broker, before);
    }

    /** The records that mark a broker in all electable sets, as it may lack records. They come behind these records. */
    List<ApiMessageAndVersion> uncleanMembers(int broker, List<ApiMessageAndVersion> records) {
        List<ApiMessageAndVersion> marked = new ArrayList<>();
        if (!Rule.ELECTABLE_SETS.isAvailable(features.rackspanLevel())) {
            return marked;
        }
        PendingPartitions pending = new PendingPartitions(records);
        for (TopicControlInfo topic : partitions.allTopics()) {
            partitions.partitionsOf(topic.topicId()).forEach((index, stored) -> {
                if (!stored.electable.mayLead(broker)) {
                    return;
                }
                PartitionRegistration now = pending.behind(topic.topicId(), index, stored);
                if (now.electable.mayLead(broker)) {
                    // The builder elects the last known leader where this was the last member that might have led
                    partitions.changeOf(new TopicIdPartition(topic.topicId(), index), now, replica -> replica != broker)
                        .setTargetElectable(now.electable.withUnclean(broker)).build().ifPresent(marked::add);
                }
            });
        }
        return marked;
    }
}
