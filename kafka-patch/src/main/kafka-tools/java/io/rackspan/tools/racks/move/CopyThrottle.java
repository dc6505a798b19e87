// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.drain.AdminDrainCluster;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.server.config.QuotaConfig;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Limits the rate at which new brokers copy replicas. kafka-reassign-partitions.sh also configures the brokers that a
 * partition leaves, which fails if they are down.
 */
record CopyThrottle(Admin admin, Set<Integer> brokers) {

    private static final String RATE = QuotaConfig.FOLLOWER_REPLICATION_THROTTLED_RATE_CONFIG;
    private static final String REPLICAS = QuotaConfig.FOLLOWER_REPLICATION_THROTTLED_REPLICAS_CONFIG;

    /** Sets the bytes per second of each broker; null removes the limit. */
    void setRate(Long rate) throws ExecutionException, InterruptedException {
        admin.incrementalAlterConfigs(brokers.stream().collect(Collectors.toMap(
            id -> new ConfigResource(ConfigResource.Type.BROKER, id.toString()),
            id -> change(RATE, rate == null ? "" : rate.toString())))).all().get();
    }

    /** Applies the rate to the replicas that these reassignments put on the brokers. */
    void add(Map<TopicPartition, List<Integer>> moves) throws ExecutionException, InterruptedException {
        Map<String, List<String>> added = new HashMap<>();
        moves.forEach((id, target) -> target.stream().filter(brokers::contains).forEach(broker ->
            added.computeIfAbsent(id.topic(), __ -> new ArrayList<>()).add(id.partition() + ":" + broker)));
        update(added.keySet(), (topic, entries) -> !entries.contains("*") && entries.addAll(added.get(topic)));
    }

    /** Ends the throttle of the brokers, and keeps that of others. */
    void remove(Set<String> topics) throws ExecutionException, InterruptedException {
        update(topics, (topic, entries) ->
            entries.removeIf(entry -> brokers.stream().anyMatch(broker -> entry.endsWith(":" + broker))));
        setRate(null);
    }

    /** @param edit changes the throttled replicas of a topic, and returns true if it did */
    private void update(Set<String> topics, BiPredicate<String, Set<String>> edit)
            throws ExecutionException, InterruptedException {
        for (List<String> batch : AdminDrainCluster.batches(List.copyOf(topics))) {
            Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
            ClusterReader.present(ClusterReader.requestTopicConfigs(admin, batch)).forEach((topic, config) -> {
                Set<String> entries = new TreeSet<>(List.of(config.get(REPLICAS).value().split("\\s*,\\s*")));
                entries.remove("");
                if (edit.test(topic.name(), entries)) {
                    changes.put(topic, change(REPLICAS, String.join(",", entries)));
                }
            });
            ClusterReader.present(admin.incrementalAlterConfigs(changes).values());
        }
    }

    private static Collection<AlterConfigOp> change(String name, String value) {
        return List.of(new AlterConfigOp(new ConfigEntry(name, value), value.isEmpty() ? OpType.DELETE : OpType.SET));
    }
}
