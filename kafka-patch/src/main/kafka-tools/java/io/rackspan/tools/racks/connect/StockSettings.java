// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidConfigurationException;

import io.rackspan.common.Degrade;
import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.settings.DescribedSettings;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;

/**
 * Everything that keeps stock nodes out of a cluster.
 *
 * @param set       the stored settings that stock Kafka does not know, those of topics first
 * @param level     the finalized level of rackspan.version
 * @param electable the topics that have electable sets
 */
public record StockSettings(List<Own> set, short level, List<String> electable) {

    /** The settings that stock Kafka does not know. */
    public static final Set<String> UNKNOWN = Set.of(TopicConfig.MIN_IN_SYNC_RACKS_CONFIG,
        TopicConfig.MIN_IN_SYNC_RACKS_DEGRADE_CONFIG, TopicConfig.MIN_IN_SYNC_RACKS_STRICT_PLACEMENT_CONFIG,
        TopicConfig.MIN_IN_SYNC_RACKS_SHADOW_CONFIG, TopicConfig.MIN_IN_SYNC_REPLICAS_INCONSISTENT_ACTION_CONFIG,
        TopicConfig.ACKS_ALL_SCOPE_CONFIG, TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG,
        TopicConfig.FLUSH_BEFORE_ACK_CONFIG);

    /** The values that a topic, a broker or the cluster default has of its own. */
    public record Own(ConfigResource resource, Map<String, String> values) {

        public Own only(Predicate<String> names) {
            Map<String, String> kept = new TreeMap<>(values);
            kept.keySet().removeIf(names.negate());
            return new Own(resource, kept);
        }

        /** These values without a degrade, which only the controller can store. */
        public Own declared() {
            Properties stored = new Properties();
            stored.putAll(values);
            Map<String, String> declared = new TreeMap<>();
            DescribedSettings.declared(stored).forEach((name, value) -> declared.put((String) name, (String) value));
            return new Own(resource, declared);
        }

        public String settings() {
            return String.join(" ", values.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList());
        }

        public String line() {
            return settings() + " of " + LevelSettings.words(resource);
        }

        /** Deletes the values. A stock controller rejects that, and they stay. */
        public void remove(Admin admin) throws ExecutionException, InterruptedException {
            try {
                if (resource.isDefault() && values.containsKey(LevelSettings.MIN_RACKS)) {
                    // The controller deletes this cluster default only when it is 1.
                    alter(admin, OpType.SET, Map.of(LevelSettings.MIN_RACKS, "1"));
                }
                alter(admin, OpType.DELETE, values);
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof InvalidConfigurationException)) {
                    throw e;
                }
            }
        }

        /** Sets the values again, except for a {@link Degrade}. */
        public void restore(Admin admin) throws ExecutionException, InterruptedException {
            alter(admin, OpType.SET, declared().values);
        }

        private void alter(Admin admin, OpType type, Map<String, String> settings)
                throws ExecutionException, InterruptedException {
            List<AlterConfigOp> operations = settings.entrySet().stream()
                .map(e -> new AlterConfigOp(new ConfigEntry(e.getKey(), e.getValue()), type)).toList();
            admin.incrementalAlterConfigs(Map.of(resource, operations)).all().get();
        }

        public Map<String, Object> document() {
            return Map.of("type", type(), "name", resource.name(), "settings", values);
        }

        private String type() {
            return resource.type() == ConfigResource.Type.TOPIC ? "topics" : "brokers";
        }
    }

    /** Reads the level and the settings of running brokers. Those of topics are taken from the view. */
    public static StockSettings read(Admin admin, ClusterView view) throws ExecutionException, InterruptedException {
        List<Own> found = new ArrayList<>();
        for (Topic topic : view.topics().values()) {
            add(found, new ConfigResource(ConfigResource.Type.TOPIC, topic.name()), topic.own());
        }
        List<ConfigResource> brokers = new ArrayList<>(List.of(new ConfigResource(ConfigResource.Type.BROKER, "")));
        view.brokers().keySet().stream().filter(view::isAlive)
            .forEach(id -> brokers.add(new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(id))));
        Map<ConfigResource, Config> described = admin.describeConfigs(brokers).all().get();
        for (ConfigResource broker : brokers) {
            ConfigSource own =
                broker.isDefault() ? ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG : ConfigSource.DYNAMIC_BROKER_CONFIG;
            add(found, broker, ClusterReader.values(described.get(broker), own));
        }
        return new StockSettings(List.copyOf(found), new FeatureLevel(admin).current(),
            view.topics().values().stream().filter(StockSettings::hasSet).map(Topic::name).toList());
    }

    private static boolean hasSet(Topic topic) {
        return topic.partitions().stream().anyMatch(partition -> !partition.electable().isEmpty());
    }

    private static void add(Collection<Own> found, ConfigResource resource, Map<String, String> values) {
        Own unknown = new Own(resource, values).only(UNKNOWN::contains);
        if (!unknown.values.isEmpty()) {
            found.add(unknown);
        }
    }

    public boolean isNothing() {
        return set.isEmpty() && level == 0;
    }

    /** One line for each obstacle. The cluster default is broker "-". */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        for (Own own : set) {
            lines.add(own.type() + " " + (own.resource.isDefault() ? "-" : own.resource.name()) + " " + own.settings());
        }
        if (level > 0) {
            lines.add("feature " + RackspanVersion.FEATURE_NAME + "=" + level);
        }
        electable.forEach(topic -> lines.add("topics " + topic + " electable set"));
        return lines;
    }

    public Map<String, Object> document() {
        return Map.of("level", level, "settings", set.stream().map(Own::document).toList(), "electableSets", electable);
    }
}
