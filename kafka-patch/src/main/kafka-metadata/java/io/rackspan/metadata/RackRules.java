// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.FeaturesImage;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.common.Degrade;
import io.rackspan.common.RackspanVersion;
import io.rackspan.common.Rule;

import java.util.HashMap;
import java.util.Map;

/**
 * What the metadata log says of racks: the level of rackspan.version and min.insync.racks of each topic. Leaders go by this and by no
 * setting of their own, as the controller does: a rule that one of them knows and the other does not loses acknowledged records.
 * Immutable, and replaced only when features or configurations change.
 */
public final class RackRules {

    /** The rules of a cluster at level 0: none. */
    public static final RackRules NONE = new RackRules((short) 0, null, Map.of(), Map.of(), Map.of(), Map.of());

    public static final ConfigResource CLUSTER_DEFAULT = new ConfigResource(ConfigResource.Type.BROKER, "");

    private final short level;
    private final ConfigurationsImage configs;
    private final Map<String, String> defaults;
    private final Map<String, String> unversionedDefaults;
    private final int clusterDefault;
    private final Map<String, Integer> byTopic;
    private final Map<String, Degrade> degrades;
    private final boolean requiresRacks;
    private final boolean quorumScope;
    private final boolean anyQuorumScope;
    private final Flushing flushing;
    private final Object identity = new Object();

    private RackRules(short level, ConfigurationsImage configs, Map<String, String> defaults,
                      Map<String, String> unversionedDefaults, Map<String, Integer> byTopic, Map<String, Degrade> degrades) {
        this.level = level;
        this.configs = configs;
        this.defaults = defaults;
        this.unversionedDefaults = unversionedDefaults;
        this.clusterDefault = number(defaults.get(LevelSettings.MIN_RACKS));
        this.byTopic = byTopic;
        this.degrades = degrades;
        this.requiresRacks = clusterDefault > 1 || byTopic.values().stream().anyMatch(racks -> racks > 1)
            || degrades.values().stream().anyMatch(degrade -> promised(degrade) > 1);
        this.quorumScope = LevelSettings.needsLevel(LevelSettings.SCOPE, clusterDefault(LevelSettings.SCOPE, null));
        this.anyQuorumScope = quorumScope || configs != null &&
            configs.resourceData().values().stream().anyMatch(config -> LevelSettings.needsLevel(LevelSettings.SCOPE, config.data().get(LevelSettings.SCOPE)));
        this.flushing = Rule.DURABLE_ACKS.isAvailable(level) ? Flushing.of(level, topicSettings(configs), defaults) : Flushing.NONE;
    }

    private static Map<String, Map<String, String>> topicSettings(ConfigurationsImage configs) {
        Map<String, Map<String, String>> topics = new HashMap<>();
        configs.resourceData().forEach((resource, config) -> {
            if (resource.type() == ConfigResource.Type.TOPIC)
                topics.put(resource.name(), config.data());
        });
        return topics;
    }

    /** The rules in a cache. Kafka's own tests pass mocks, which have none. */
    public static RackRules of(MetadataCache cache) {
        return orNone(cache == null ? null : cache.rackRules());
    }

    public static RackRules orNone(RackRules rules) {
        return rules == null ? NONE : rules;
    }

    public boolean applies(Rule rule, String topic) {
        return rule == Rule.DURABLE_ACKS ? isFlushed(topic) : rule.applies(level, requiresRacks && declaredRacks(topic) > 1, requiresRacks);
    }

    /** True if the rule applies to some topic. */
    public boolean applies(Rule rule) {
        return rule == Rule.DURABLE_ACKS ? flushesAny() : rule.applies(level, requiresRacks, requiresRacks);
    }

    /** True if the replicas of this topic confirm only flushed records; see {@link Flushing}. */
    public boolean isFlushed(String topic) {
        return flushing.includes(topic);
    }

    /** True if some topic is flushed, or a new one would be. */
    public boolean flushesAny() {
        return flushing.includesAny();
    }

    /** These rules if the level and the configurations are still the same, else new ones. */
    public RackRules updated(FeaturesImage features, ConfigurationsImage newConfigs) {
        short newLevel = RackspanVersion.levelIn(features.finalizedVersions());
        if (newLevel == level && newConfigs == configs && unversionedDefaults.isEmpty())
            return this;
        return newLevel == 0 ? NONE : of(newLevel, newConfigs, newConfigs.configMapForResource(CLUSTER_DEFAULT), Map.of());
    }

    /**
     * The rules of a node. In an {@link UnversionedCluster} they are those of level 1, and the node's own values apply
     * in Kafka's usual order. At level 0 this reads all settings, so call it only when they or the features change.
     *
     * @param node null if the node's own values are unknown, in which case nothing is in force at level 0
     */
    public RackRules updated(FeaturesImage features, ConfigurationsImage newConfigs, NodeSettings node) {
        if (node == null || !UnversionedCluster.is(RackspanVersion.levelIn(features.finalizedVersions()), newConfigs))
            return updated(features, newConfigs);
        Map<String, String> own = new HashMap<>(LevelSettings.DEFAULTS);
        own.putAll(node.staticValues());
        own.putAll(node.dynamicValues(newConfigs));
        own.keySet().retainAll(UnversionedCluster.SETTINGS);
        Map<String, String> defaults = new HashMap<>(own);
        defaults.putAll(newConfigs.configMapForResource(CLUSTER_DEFAULT));
        defaults.putAll(node.dynamicValues(newConfigs));
        return of(UnversionedCluster.LEVEL, newConfigs, defaults, Map.copyOf(own));
    }

    private static RackRules of(short newLevel, ConfigurationsImage newConfigs, Map<String, String> defaults,
                                Map<String, String> unversionedDefaults) {
        Map<String, Integer> topics = new HashMap<>();
        Map<String, Degrade> lowered = new HashMap<>();
        newConfigs.resourceData().forEach((resource, config) -> {
            String value = config.data().get(LevelSettings.MIN_RACKS);
            if (resource.type() == ConfigResource.Type.TOPIC && value != null)
                topics.put(resource.name(), number(value));
            Degrade degrade = Degrade.of(config.data().get(Degrade.NAME));
            if (resource.type() == ConfigResource.Type.TOPIC && degrade != null)
                lowered.put(resource.name(), degrade);
        });
        return new RackRules(newLevel, newConfigs, defaults, unversionedDefaults, topics, lowered);
    }

    private static int number(String value) {
        return value == null ? 1 : Integer.parseInt(value.trim());
    }

    /** In an {@link UnversionedCluster}, the values that this node applies where there is no cluster default; else empty. */
    public Map<String, String> unversionedDefaults() {
        return unversionedDefaults;
    }

    /** The level of rackspan.version whose rules are in force: the finalized one, except in an {@link UnversionedCluster}. */
    public short level() {
        return level;
    }

    /** The cluster default of min.insync.racks that is in force. */
    public int minRacks() {
        return clusterDefault;
    }

    /** The cluster default of a setting; the other value where there is none, and at level 0. */
    public String clusterDefault(String name, String otherwise) {
        return defaults.getOrDefault(name, otherwise);
    }

    /** True if acks=all of clients waits for min.insync.replicas only, where a topic does not say. */
    public boolean isQuorumScopeByDefault() {
        return quorumScope;
    }

    /** True if the cluster default or any topic has acks.all.scope=min.insync.replicas; never at level 0. */
    public boolean hasQuorumScope() {
        return anyQuorumScope;
    }

    /** The min.insync.racks of a topic that is in force; 1 at level 0. */
    public int minRacks(String topic) {
        return byTopic.isEmpty() ? clusterDefault : byTopic.getOrDefault(topic, clusterDefault);
    }

    /** The min.insync.racks of a topic, ignoring a degrade; 1 at level 0. */
    public int declaredRacks(String topic) {
        Degrade degrade = degrade(topic);
        return degrade == null ? minRacks(topic) : Math.max(minRacks(topic), promised(degrade));
    }

    /** True if the cluster default or some topic requires more than one rack, or will when a degrade ends. */
    public boolean requiresRacks() {
        return requiresRacks;
    }

    /** What lowers the min.insync.racks of this topic for a time; null if nothing does. */
    public Degrade degrade(String topic) {
        return degrades.isEmpty() ? null : degrades.get(topic);
    }

    /** The same, unless it has ended by this clock. The controllers may be unable to record its end. */
    public Degrade degrade(String topic, Time time) {
        Degrade degrade = degrade(topic);
        return degrade == null || time.milliseconds() >= degrade.until().toEpochMilli() ? null : degrade;
    }

    /** The min.insync.racks of a topic, given the result of {@link #degrade(String, Time)}. */
    public int minRacksUnder(Degrade inForce, String topic) {
        return inForce == null ? declaredRacks(topic) : minRacks(topic);
    }

    /** The racks that a topic with this degrade requires without it. */
    public int promised(Degrade degrade) {
        return degrade.from().isEmpty() ? clusterDefault : Integer.parseInt(degrade.from());
    }

    /** The min.insync.racks of a topic that is in force; 1 for null, which a metadata cache that is no real one has. */
    public static int minRacks(RackRules rules, String topic) {
        return rules == null ? 1 : rules.minRacks(topic);
    }

    /** The same for one who knows the level and these settings of the topic and the cluster default. */
    public static int minRacks(short level, Map<String, String> topicConfig, Map<String, String> clusterDefaults) {
        return level == 0 ? 1 : number(topicConfig.getOrDefault(LevelSettings.MIN_RACKS, clusterDefaults.get(LevelSettings.MIN_RACKS)));
    }

    /** The min.insync.racks that a topic with these settings has when it is not degraded. */
    public static int declaredRacks(Map<String, String> topicConfig, Map<String, String> clusterDefaults) {
        Degrade degrade = Degrade.of(topicConfig.get(Degrade.NAME));
        String own = degrade == null ? topicConfig.get(LevelSettings.MIN_RACKS) : degrade.from();
        return number(own == null || own.isEmpty() ? clusterDefaults.get(LevelSettings.MIN_RACKS) : own);
    }

    /** The min.insync.replicas of a topic in these settings, at any level; 1 if it has no value and no default. */
    public static int minReplicas(ConfigurationsImage configs, String topic) {
        String name = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;
        String own = configs.configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic)).get(name);
        return number(own != null ? own : configs.configMapForResource(CLUSTER_DEFAULT).get(name));
    }

    /** An object of these rules alone, to know them again by without keeping the configurations that they hold; null for null. */
    public static Object identity(RackRules rules) {
        return rules == null ? null : rules.identity;
    }

    /** True if nothing is in force, also for null, which a metadata cache that is no real one has. */
    public static boolean isOff(RackRules rules) {
        return rules == null || rules.level == 0;
    }
}
