// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidRegistrationException;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.metadata.ClearElrRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.metadata.VersionRange;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.common.RackspanVersion;
import io.rackspan.common.Rule;
import io.rackspan.metadata.BrokerRacks;
import io.rackspan.metadata.Flushing;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.StaticDefaults;
import io.rackspan.metadata.UnversionedCluster;
import io.rackspan.metadata.level.LevelObstacles;
import io.rackspan.protocol.Racks;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A change of the level of rackspan.version: what prevents it, and what is written with it. The base checks all else, such as
 * controllers that have not registered and features that the level depends on.
 */
final class RackspanLevel {

    private static final Logger LOG = LoggerFactory.getLogger(RackspanLevel.class);
    private static final String RACKS = LevelSettings.MIN_RACKS;
    private static final String ACTION = LevelSettings.ACTION;

    private final FeatureControlManager features;
    private final ConfigurationControlManager configs;
    private final ReplicationControlManager partitions;
    private final ClusterControlManager brokers;
    private Supplier<Collection<String>> electable = List::of;
    private BiPredicate<String, PartitionRegistration> comparesLogs = (topic, partition) -> false;
    private BooleanSupplier unversioned = () -> false;
    private BrokerUsages usages;
    private IntPredicate isRetired = id -> false;
    private boolean isUnsafe;

    RackspanLevel(FeatureControlManager features, ConfigurationControlManager configs, ReplicationControlManager partitions, ClusterControlManager brokers) {
        this.features = features;
        this.configs = configs;
        this.partitions = partitions;
        this.brokers = brokers;
    }

    /** This with what gives the topics that have electable sets. */
    RackspanLevel withElectable(Supplier<Collection<String>> topics) {
        electable = topics;
        return this;
    }

    /** This with the test for partitions of a topic that recover by log comparison. */
    RackspanLevel withRecovery(BiPredicate<String, PartitionRegistration> partitionsThatCompareLogs) {
        comparesLogs = partitionsThatCompareLogs;
        return this;
    }

    /** This with the test for an {@link UnversionedCluster}, which also needs {@link #withUsages}. */
    RackspanLevel withUnversioned(BooleanSupplier isUnversioned) {
        unversioned = isUnversioned;
        return this;
    }

    /** This with the reports of brokers. Without them, producers and the brokers' own defaults are unknown. */
    RackspanLevel withUsages(BrokerUsages reported) {
        usages = reported;
        return this;
    }

    /** This with the test for controllers that are not voters, which need not support a level. */
    RackspanLevel withRetired(IntPredicate controllers) {
        isRetired = controllers;
        return this;
    }

    /** This for an unsafe downgrade, which disregards producers that use acks=min.insync.replicas. */
    RackspanLevel withUnsafe(boolean unsafe) {
        isUnsafe = unsafe;
        return this;
    }

    /** See {@link UnversionedCluster}. */
    boolean isUnversioned() {
        return unversioned.getAsBoolean();
    }

    /** The reason why an unversioned cluster cannot be raised yet, found without logging anything. */
    Optional<String> reasonToStayUnversioned() {
        if (!features.isElrFeatureEnabled())
            return Optional.of("It needs " + EligibleLeaderReplicasVersion.FEATURE_NAME + "=1. Enable that with kafka-features.sh.");
        return reasonNotSupported(UnversionedCluster.LEVEL).or(this::reasonDefaultsAreUnknown);
    }

    private Optional<String> reasonDefaultsAreUnknown() {
        SortedSet<Integer> missing = usages.withoutDefaults();
        return missing.isEmpty() ? Optional.empty() : Optional.of("Brokers " + missing + " have not reported the values in their " +
            "server.properties. Start them from this release, or unregister those that are gone.");
    }

    /** The result of an update of features, which changes the level only if nothing prevents it. */
    ControllerResult<ApiError> update(Map<String, Short> updates, boolean validateOnly, Supplier<ControllerResult<ApiError>> byTheBase) {
        short from = features.rackspanLevel();
        short to = updates.getOrDefault(RackspanVersion.FEATURE_NAME, from);
        if (to > 0 && updates.getOrDefault(EligibleLeaderReplicasVersion.FEATURE_NAME, (short) 1) < 1)
            return refused(EligibleLeaderReplicasVersion.FEATURE_NAME, 0, "It is required by " + RackspanVersion.FEATURE_NAME + "=" + to + ". Downgrade that feature to 0 first.");
        Optional<String> unsupported = to > from ? reasonNotSupported(to) : Optional.empty();
        if (unsupported.isPresent())
            return refused(RackspanVersion.FEATURE_NAME, to, unsupported.get());
        ControllerResult<ApiError> result = byTheBase.get();
        if (to == from || result.response().isFailure())
            return result;
        Optional<String> reason = isUnversioned() ? reasonDefaultsAreUnknown() :
            from == 0 ? reasonNotToRaise() : to < from ? reasonNotToLower(to) : Optional.empty();
        if (reason.isPresent())
            return refused(RackspanVersion.FEATURE_NAME, to, reason.get());
        if (validateOnly || to < from)
            return result;
        List<ApiMessageAndVersion> records = from > 0 && startsFlushing(from, to) ? flushSettings() : new ArrayList<>();
        importedDefaults(from, to).forEach((name, value) -> {
            LOG.info("Setting the cluster default of {} to {}, the value in server.properties.", name, value);
            records.add(clusterDefault(name, value));
            if (name.equals(RACKS))
                records.add(new ApiMessageAndVersion(new ClearElrRecord(), (short) 0));
        });
        records.addAll(result.records());
        return records.size() <= QuorumController.MAX_RECORDS_PER_USER_OP ? ControllerResult.atomicOf(records, result.response()) :
            ControllerResult.of(records, result.response());
    }

    private static boolean startsFlushing(short from, short to) {
        return !Rule.DURABLE_ACKS.isAvailable(from) && Rule.DURABLE_ACKS.isAvailable(to);
    }

    /**
     * Repeats each topic's flush.before.ack, or its absence. A node of an earlier release leaves the setting out of its snapshots, so
     * nodes could otherwise disagree on which topics are flushed.
     */
    private List<ApiMessageAndVersion> flushSettings() {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        partitions.allTopics().forEach(topic -> records.add(new ApiMessageAndVersion(new ConfigRecord().setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic.name()).setName(Flushing.NAME).setValue(configs.currentTopicConfig(topic.name()).get(Flushing.NAME)), (short) 0)));
        return records;
    }

    /** The cluster defaults to add when the level is raised. Those of an unversioned cluster were in force already. */
    private Map<String, String> importedDefaults(short from, short to) {
        if (!isUnversioned()) {
            Map<String, String> values = staticValues().entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().value));
            values.keySet().removeAll(StaticDefaults.at(from, values).keySet());
            return StaticDefaults.at(to, values);
        }
        Map<String, String> imported = new TreeMap<>(usages.strictestDefaults());
        imported.keySet().removeAll(configs.clusterConfig().keySet());
        return imported;
    }

    /** The metadata of a new cluster; from level 1 with this controller's {@link StaticDefaults} as cluster defaults. */
    static BootstrapMetadata withStaticRacks(BootstrapMetadata bootstrap, ConfigurationControlManager configs) {
        Map<String, String> values = StaticDefaults.at(bootstrap.featureLevel(RackspanVersion.FEATURE_NAME), StaticDefaults.in(configs::staticValue));
        if (values.isEmpty())
            return bootstrap;
        List<ApiMessageAndVersion> records = new ArrayList<>(bootstrap.records());
        values.forEach((name, value) -> records.add(clusterDefault(name, value)));
        return BootstrapMetadata.fromRecords(records, bootstrap.source());
    }

    /**
     * A broker without a rack cannot join, or join again, while a topic or the cluster default requires racks: replicas there would count as
     * in a rack of their own, and may be in any.
     *
     * @throws InvalidRegistrationException if it would
     */
    static void requireRack(BrokerRegistrationRequestData request, FeatureControlManager features, ConfigurationControlManager configs) {
        if (Racks.isNamed(request.rack()))
            return;
        SortedSet<String> requiring = requiringRacks(configs);
        if (requiring.isEmpty())
            return;
        String text = "Broker " + request.brokerId() + " has no broker.rack, but racks are required by " + LevelSettings.named(requiring) +
            ". Set broker.rack on this broker, or set " + RACKS + " to 1.";
        LOG.warn("Rejecting broker registration. {}", text);
        throw new InvalidRegistrationException(text);
    }

    /** Names the topics and the cluster default that require several racks. */
    private static SortedSet<String> requiringRacks(ConfigurationControlManager configs) {
        SortedSet<String> requiring = new TreeSet<>();
        configs.allConfigs().forEach((resource, settings) -> {
            if (requiresRacks(settings))
                requiring.add(LevelSettings.words(resource));
        });
        return requiring;
    }

    /** Also true for a degraded topic, which requires its racks again when the degrade ends. */
    static boolean requiresRacks(Map<String, String> settings) {
        return LevelSettings.needsLevel(RACKS, settings.get(RACKS)) || RackRules.declaredRacks(settings, Map.of()) > 1;
    }

    private static ApiMessageAndVersion clusterDefault(String name, String value) {
        return new ApiMessageAndVersion(new ConfigRecord().setResourceType(ConfigResource.Type.BROKER.id()).setResourceName("")
            .setName(name).setValue(value), (short) 0);
    }

    /**
     * Makes the {@link StaticDefaults} of a registering broker the cluster defaults while there is no topic that they could
     * stop. Otherwise the broker finds no default, and exits.
     */
    ControllerResult<Void> importFrom(BrokerRegistrationRequestData request, String clusterId) {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        if (clusterId.equals(request.clusterId()) && partitions.allTopics().isEmpty())
            StaticDefaults.at(features.rackspanLevel(), StaticDefaults.of(request)).forEach((name, value) -> {
                // A default above 1 may be another node's value, but one of 1 or false is the operator's.
                String current = configs.clusterConfig().get(name);
                boolean isOpen = current == null || LevelSettings.needsLevel(name, current) && LevelSettings.number(current) < LevelSettings.number(value);
                if (isOpen && configs.validateClusterDefault(name, value).isSuccess()) {
                    LOG.info("Setting the cluster default of {} to {}, the value in server.properties of broker {}.", name, value, request.brokerId());
                    records.add(clusterDefault(name, value));
                }
            });
        return ControllerResult.atomicOf(records, null);
    }

    /** @param file names the node's server.properties at the start of a sentence */
    private record StaticValue(String value, String file) { }

    /** The strictest {@link StaticDefaults} of this controller and the registered brokers, where the cluster has no default. */
    private Map<String, StaticValue> staticValues() {
        Map<String, StaticValue> found = new TreeMap<>();
        StaticDefaults.in(configs::staticValue).forEach((name, value) -> found.put(name, new StaticValue(value, "This controller's server.properties")));
        new TreeMap<>(brokers.brokerRegistrations()).forEach((id, broker) ->
            StaticDefaults.registered(feature -> broker.supportedFeatures().getOrDefault(feature, QuorumFeatures.DISABLED).max()).forEach((name, value) ->
                found.merge(name, new StaticValue(value, "The server.properties of broker " + id),
                    (one, other) -> LevelSettings.number(other.value) > LevelSettings.number(one.value) ? other : one)));
        found.keySet().removeAll(configs.clusterConfig().keySet());
        return found;
    }

    /** The base names only the first of the registered nodes that do not support a level. */
    private Optional<String> reasonNotSupported(short level) {
        if (!features.metadataVersionOrThrow().isControllerRegistrationSupported())
            return Optional.empty();
        List<String> nodes = new ArrayList<>();
        features.clusterSupport().brokerSupported().forEachRemaining(node -> addUnlessSupported(nodes, "broker " + node.getKey(), node.getValue(), level));
        features.clusterSupport().controllerSupported().forEachRemaining(node -> {
            if (!isRetired.test(node.getKey()))
                addUnlessSupported(nodes, "controller " + node.getKey(), node.getValue(), level);
        });
        return nodes.isEmpty() ? Optional.empty() : Optional.of("These nodes do not support this level: " + LevelSettings.named(nodes) +
            ". Upgrade them, or unregister the brokers that no longer exist with kafka-cluster.sh unregister." + (nodes.stream().anyMatch(node -> node.startsWith("controller")) ?
            " Remove such a controller with kafka-metadata-quorum.sh remove-controller." : ""));
    }

    private static void addUnlessSupported(List<String> nodes, String node, Map<String, VersionRange> supported, short level) {
        if (!supported.getOrDefault(RackspanVersion.FEATURE_NAME, QuorumFeatures.DISABLED).contains(level))
            nodes.add(node);
    }

    /** Everything at once, so that one attempt shows what is left to do. */
    private Optional<String> reasonNotToRaise() {
        List<String> reasons = new ArrayList<>();
        StaticValue racks = staticValues().get(RACKS);
        ApiError error = racks == null ? ApiError.NONE : configs.validateClusterDefault(RACKS, racks.value);
        if (error.isFailure())
            reasons.add(racks.file + " sets " + RACKS + ", which would become the cluster default. " + error.message());
        SortedSet<String> narrow = racks == null || error.isFailure() ? new TreeSet<>() : inFewerRacks(racks.value);
        if (!narrow.isEmpty())
            reasons.add(racks.file + " sets " + RACKS + "=" + racks.value + ", which would become the cluster " +
                "default. These topics are in fewer racks and would reject writes with acks=all: " + LevelSettings.named(narrow) + ". Reassign them, set " + RACKS +
                "=1 on them or as the cluster default, or remove the setting from that file.");
        SortedSet<String> inconsistent = new TreeSet<>();
        forEachPartition((topic, partition) -> {
            if (!InternalTopics.contains(topic) && !configs.currentTopicConfig(topic).containsKey(ACTION) && !configs.clusterConfig().containsKey(ACTION) &&
                partition.replicas.length < Integer.parseInt(configs.getTopicConfig(topic, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG).value().trim()))
                inconsistent.add(topic);
        });
        if (!inconsistent.isEmpty())
            reasons.add("These topics have fewer replicas than " + TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG + " and would reject writes with acks=all: " +
                LevelSettings.named(inconsistent) + ". Lower the setting, add replicas, or set " + ACTION + "=clamp on them. To accept the rejections, set it to reject.");
        return together(reasons);
    }

    private static Optional<String> together(List<String> reasons) {
        return reasons.isEmpty() ? Optional.empty() : Optional.of(String.join(" ", reasons));
    }

    /** The topics without a value of their own that have a partition whose replicas are in fewer racks. */
    private SortedSet<String> inFewerRacks(String racks) {
        SortedSet<String> found = new TreeSet<>();
        forEachPartition((topic, partition) -> {
            if (!InternalTopics.contains(topic) && !configs.currentTopicConfig(topic).containsKey(RACKS) &&
                Racks.span(Replicas.toList(partition.replicas), this::rackOf) < Integer.parseInt(racks))
                found.add(topic);
        });
        return found;
    }

    private String rackOf(int broker) {
        BrokerRegistration registration = brokers.brokerRegistrations().get(broker);
        return registration == null ? BrokerRacks.UNNAMED : registration.rack().orElse(BrokerRacks.UNNAMED);
    }

    private Optional<String> reasonNotToLower(short to) {
        List<String> reasons = to == 0 ? reasonsAgainstStock() : new ArrayList<>();
        SortedSet<String> flushed = to == 0 ? new TreeSet<>() : settingsAbove(to);
        if (!flushed.isEmpty())
            reasons.add("These settings require the current level: " + LevelSettings.named(flushed) + ". Delete them with kafka-configs.sh.");
        Collection<String> topics = Rule.ELECTABLE_SETS.isAvailable(to) ? List.of() : electable.get();
        if (!topics.isEmpty())
            reasons.add(LevelObstacles.electableSets(topics));
        return together(reasons);
    }

    private SortedSet<String> settingsAbove(short level) {
        SortedSet<String> used = new TreeSet<>();
        configs.allConfigs().forEach((resource, settings) -> settings.forEach((name, value) -> {
            if (LevelSettings.firstLevel(name, value) > level)
                used.add(LevelSettings.words(resource) + " " + name + "=" + value);
        }));
        return used;
    }

    private List<String> reasonsAgainstStock() {
        SortedSet<String> used = settingsAbove((short) 0);
        List<String> reasons = new ArrayList<>();
        if (!used.isEmpty())
            reasons.add(LevelObstacles.settings(used));
        if (usages != null && !isUnsafe)
            reasons.addAll(usages.reasonsToKeepQuorumAcks());
        SortedSet<String> eligible = new TreeSet<>();
        SortedSet<String> recovering = new TreeSet<>();
        forEachPartition((topic, partition) -> {
            if (partition.leader < 0 && comparesLogs.test(topic, partition))
                recovering.add(topic);
            if (partition.leader < 0 && partition.elr.length > 1 && partitions.getTopicEffectiveMinIsr(topic) < 2)
                eligible.add(topic);
        });
        if (!recovering.isEmpty())
            reasons.add("Partitions of these topics have no leader and are recovering by log comparison, which level 0 cannot finish: " +
                LevelSettings.named(recovering) + ". Start their brokers, or run kafka-racks.sh recover.");
        if (!eligible.isEmpty())
            reasons.add("Partitions of these topics have no leader and several eligible replicas, and require only one in-sync replica: " +
                LevelSettings.named(eligible) + ". At level 0, one replica could lead and acknowledge writes alone while the others stay eligible. Start their " +
                "brokers, or set min.insync.replicas of these topics to 2 or more until they have leaders.");
        return reasons;
    }

    private static ControllerResult<ApiError> refused(String feature, int level, String reason) {
        String text = "Invalid update version " + level + " for feature " + feature + ". " + reason;
        LOG.warn(text);
        return ControllerResult.of(List.of(), new ApiError(Errors.INVALID_UPDATE_VERSION, text));
    }

    private void forEachPartition(BiConsumer<String, PartitionRegistration> action) {
        partitions.allTopics().forEach(topic ->
            partitions.partitionsOf(topic.topicId()).values().forEach(state -> action.accept(topic.name(), state)));
    }
}
