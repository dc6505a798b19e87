// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.common.Rule;
import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.protocol.Racks;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Predicts whether a replica copies its records from another rack, by the rules of the brokers' relay.
 *
 * @param brokers             the setting of each broker that has responded
 * @param withoutEarlyRemoval the brokers that refer no follower to a relay when they lead
 * @param compacted           the compacted topics
 */
public record Relays(Map<Integer, Support> brokers, Set<Integer> withoutEarlyRemoval, Set<String> compacted) {

    public static final String SETTING = PipeliningConfigs.RELAY_ENABLE;

    static final Relays NONE = new Relays(Map.of(), Set.of(), Set.of());

    /** Stock Kafka and builds before 4.3.1-5 have no relay. */
    public enum Support { ABSENT, OFF, ON }

    static Relays of(Map<Integer, Config> configs, Set<String> compacted) {
        Map<Integer, Support> brokers = new HashMap<>();
        configs.forEach((broker, config) -> brokers.put(broker, support(config, SETTING)));
        return new Relays(brokers, configs.keySet().stream()
            .filter(broker -> support(configs.get(broker), EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE) == Support.OFF)
            .collect(Collectors.toSet()), compacted);
    }

    /** A broker lists a stored setting that it does not know, but hides its value. */
    private static Support support(Config config, String name) {
        ConfigEntry entry = config.get(name);
        if (entry == null || entry.value() == null) {
            return Support.ABSENT;
        }
        return Boolean.parseBoolean(entry.value().trim()) ? Support.ON : Support.OFF;
    }

    /** The same cluster with the relay on at every broker that has it. */
    public Relays enabled() {
        Map<Integer, Support> changed = new HashMap<>(brokers);
        changed.replaceAll((broker, support) -> support == Support.OFF ? Support.ON : support);
        return new Relays(changed, withoutEarlyRemoval, compacted);
    }

    public static boolean appliesTo(ClusterView view, String topic) {
        boolean requiresRacks = view.declaredMinRacks(view.topics().get(topic)) > 1;
        return Rule.RELAY.applies(view.level(), requiresRacks, requiresRacks);
    }

    /** True if the records of this replica, which may be a planned one, come from another rack. */
    public boolean crosses(Inventory inventory, TopicPartition id, int follower) {
        ClusterView view = inventory.view();
        Partition partition = inventory.partition(id);
        String rack = view.rackOf(follower);
        if (rack.equals(view.rackOf(partition.leader()))) {
            return false;
        }
        boolean isInSync = partition.isr().contains(follower);
        // Each replica is compacted at its own pace, so the relay's older records can differ from the leader's.
        if (rack.equals(Racks.UNNAMED) || !isOn(follower) || !refers(view, id, partition.leader())
                || !isInSync && compacted.contains(id.topic())) {
            return true;
        }
        // One in-sync replica of the rack copies from the leader. The leader may choose another, with the same sum.
        return partition.isr().stream().filter(other -> other != follower && (!isInSync || other < follower))
            .noneMatch(other -> rack.equals(view.rackOf(other)) && canRelay(inventory, id, other));
    }

    private boolean refers(ClusterView view, TopicPartition id, int leader) {
        return isOn(leader) && !withoutEarlyRemoval.contains(leader) && appliesTo(view, id.topic());
    }

    private boolean canRelay(Inventory inventory, TopicPartition id, int broker) {
        Volume volume = inventory.storageOf(broker).volumeOf(id);
        return isOn(broker) && inventory.responds(broker) && (volume == null || !volume.isFull());
    }

    private boolean isOn(int broker) {
        return brokers.get(broker) == Support.ON;
    }
}
