// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.config.ReserveRule;

import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.common.TopicPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/** Log directories as brokers describe them. Sizes are in units of {@link Clusters#SIZE}, and so is the reserve. */
final class Disks {

    private static final ReserveRule RULE = new ReserveRule(Clusters.SIZE, 50, true);

    /** @param holds selects the broker's replicas that are in this directory */
    record Disk(String path, long total, double free, Predicate<TopicPartition> holds) { }

    private Disks() {
    }

    static Disk empty(String path, long total, double free) {
        return new Disk(path, total, free, id -> false);
    }

    /** Gives a broker a single directory. */
    static Inventory leave(Inventory inventory, int broker, double free) {
        return set(inventory, broker, new Disk("/data", 1000, free, id -> true));
    }

    /** A replica that is out of sync has half of the size of its partition. */
    static Inventory set(Inventory inventory, int broker, Disk... disks) {
        Map<TopicPartition, Long> sizes = new HashMap<>(inventory.storageOf(broker).sizes());
        inventory.view().topics().values().forEach(topic -> topic.partitions().stream()
            .filter(partition -> partition.replicas().contains(broker)).forEach(partition -> sizes.computeIfAbsent(
                new TopicPartition(topic.name(), partition.index()),
                id -> inventory.size(id, partition.replicas()) / 2)));
        Map<String, LogDirDescription> described = new HashMap<>();
        for (Disk disk : disks) {
            Map<TopicPartition, ReplicaInfo> replicas = new HashMap<>();
            sizes.keySet().stream().filter(disk.holds)
                .forEach(id -> replicas.put(id, new ReplicaInfo(sizes.get(id), 0, false)));
            described.put(disk.path,
                new LogDirDescription(null, replicas, disk.total * Clusters.SIZE, (long) (disk.free * Clusters.SIZE)));
        }
        inventory.storage().put(broker, InventoryReader.storage(described, RULE));
        return inventory;
    }
}
