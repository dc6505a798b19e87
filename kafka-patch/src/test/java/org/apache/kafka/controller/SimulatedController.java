// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import kafka.server.KafkaRaftServer;

import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRegistrationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.metadata.ClearElrRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.image.writer.RecordListWriter;
import org.apache.kafka.metadata.BrokerHeartbeatReply;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.metadata.VersionRange;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.timeline.SnapshotRegistry;

import io.rackspan.common.RackspanVersion;

import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * The managers of an active controller, without its thread and its quorum: what a request decides is in force at once and is handed
 * to a metadata log. The requests of QuorumController that a simulation needs, done as there; one topic.
 */
public final class SimulatedController {

    public static final String TOPIC = "t";

    private static final long SESSION_MS = 3_600_000;
    private static final KafkaConfigSchema SCHEMA = KafkaRaftServer.configSchema();
    private static final LogContext LOG = new LogContext();
    private static final ConfigResource RESOURCE = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);

    private static final ControllerRequestContext ALTER_PARTITION = ControllerRequestContextUtil.anonymousContextFor(ApiKeys.ALTER_PARTITION);
    private static final ControllerRequestContext CREATE_TOPICS = ControllerRequestContextUtil.anonymousContextFor(ApiKeys.CREATE_TOPICS);

    private final Time time;
    private final int staticRacks;
    private final Consumer<List<ApiMessageAndVersion>> metadataLog;
    private FeatureControlManager features;
    private ClusterControlManager cluster;
    private ConfigurationControlManager configs;
    private ReplicationControlManager replication;
    SimulatedManagers managers;
    private final Uuid clusterId = new Uuid(1, 1);
    private long offset = 0;
    private Uuid topic;

    /** Changes the records of a request before they are in force: how a rule is knocked out. */
    public UnaryOperator<List<ApiMessageAndVersion>> rewrite = records -> records;
    /** Takes every registration for one after a clean shutdown. */
    public boolean registersAsClean = false;
    /** Registers brokers as those of build 1, which report no logs. */
    public boolean registersWithoutRecovery = false;
    /** Clears all eligible replicas when a minimum changes, as stock does. */
    public boolean clearsEligible = false;
    /** Cancels reassignments also where too few replicas in sync are left. */
    public boolean cancelsAtAnyTime = false;
    /** Lowers the level also while partitions have electable sets. */
    public boolean lowersWithElectable = false;
    /** Accepts electable sets at any level. */
    public boolean acceptsElectable = false;
    /** Elects the preferred replica whenever it is in sync. */
    public boolean prefersAnyInSync = false;
    /** Registers brokers without a rack at any time. */
    public boolean requiresNoRack = false;
    /** Racks may be required while brokers without a rack are registered. */
    public boolean checksNoRacks = false;

    /**
     * @param level       of rackspan.version when the cluster is formed
     * @param staticRacks min.insync.racks in the controllers' server.properties; 1 is none
     */
    public SimulatedController(Time time, int level, int staticRacks, Consumer<List<ApiMessageAndVersion>> metadataLog) {
        this.time = time;
        this.staticRacks = staticRacks;
        this.metadataLog = metadataLog;
        createManagers();
        cluster.activate();
        commit(List.of(
            new ApiMessageAndVersion(new FeatureLevelRecord().setName(MetadataVersion.FEATURE_NAME)
                .setFeatureLevel(MetadataVersion.latestProduction().featureLevel()), (short) 0),
            new ApiMessageAndVersion(new FeatureLevelRecord().setName(EligibleLeaderReplicasVersion.FEATURE_NAME).setFeatureLevel((short) 1), (short) 0)));
        if (level > 0)
            commit(List.of(level(level)));
    }

    private void createManagers() {
        SnapshotRegistry snapshots = new SnapshotRegistry(LOG);
        features = new FeatureControlManager.Builder().setLogContext(LOG).setSnapshotRegistry(snapshots)
            .setQuorumFeatures(new QuorumFeatures(0, QuorumFeatures.defaultSupportedFeatureMap(true), List.of(0)))
            .setClusterFeatureSupportDescriber(new Support()).build();
        cluster = new ClusterControlManager.Builder().setLogContext(LOG).setSnapshotRegistry(snapshots).setTime(time).setClusterId(clusterId.toString())
            .setSessionTimeoutNs(TimeUnit.MILLISECONDS.toNanos(SESSION_MS)).setFeatureControlManager(features)
            .setBrokerShutdownHandler(this::handleShutdown).build();
        configs = new ConfigurationControlManager.Builder().setLogContext(LOG).setSnapshotRegistry(snapshots).setFeatureControl(features)
            .setKafkaConfigSchema(SCHEMA).setValidator(new Validator())
            .setStaticConfig(staticRacks > 1 ? Map.of(TopicConfig.MIN_IN_SYNC_RACKS_CONFIG, "" + staticRacks) : Map.of()).build();
        replication = new ReplicationControlManager.Builder().setLogContext(LOG).setSnapshotRegistry(snapshots)
            .setConfigurationControl(configs).setClusterControl(cluster).setFeatureControl(features).build();
        managers = new SimulatedManagers(features, cluster, configs, replication);
    }

    /** Another controller loads a snapshot of all metadata and becomes active. */
    public void failOver(MetadataImage image) {
        RecordListWriter snapshot = new RecordListWriter();
        image.write(snapshot, new ImageWriterOptions.Builder(image).build());
        createManagers();
        snapshot.records().forEach(record -> managers.replay(record.message(), offset));
        cluster.activate();
    }

    private static ApiMessageAndVersion level(int level) {
        return new ApiMessageAndVersion(new FeatureLevelRecord().setName(RackspanVersion.FEATURE_NAME).setFeatureLevel((short) level), (short) 0);
    }

    /** What registered brokers support; the only controller supports all. */
    private final class Support implements ClusterFeatureSupportDescriber {

        @Override
        public Iterator<Entry<Integer, Map<String, VersionRange>>> brokerSupported() {
            return cluster.brokerSupportedFeatures();
        }

        @Override
        public Iterator<Entry<Integer, Map<String, VersionRange>>> controllerSupported() {
            return Collections.emptyIterator();
        }
    }

    /** The controller's own check, which can be knocked out. */
    private final class Validator implements ConfigurationValidator {

        private final ConfigurationValidator check = new RegisteredRacks(ConfigurationValidator.NO_OP, cluster);

        @Override
        public void validate(ConfigResource resource) { }

        @Override
        public void validate(ConfigResource resource, Map<String, String> newConfigs, Map<String, String> oldConfigs) {
            if (!checksNoRacks)
                check.validate(resource, newConfigs, oldConfigs);
        }
    }

    private void handleShutdown(int broker, boolean clean, List<ApiMessageAndVersion> records) {
        replication.handleBrokerShutdown(broker, clean, records);
    }

    <T> T commit(ControllerResult<T> result) {
        commit(rewrite.apply(result.records()));
        return result.response();
    }

    private void commit(List<ApiMessageAndVersion> records) {
        if (records.isEmpty())
            return;
        for (ApiMessageAndVersion record : records) {
            offset++;
            managers.replay(record.message(), offset);
        }
        metadataLog.accept(records);
    }

    /**
     * Registers a broker that starts; its session of before has timed out.
     *
     * @param previousEpoch the broker epoch that a clean shutdown left on its disk, or -1
     * @param stock         the broker does not know rackspan.version
     * @return the new broker epoch, or -1 if it is refused for its features or because it has no rack
     */
    public long register(int broker, String rack, Uuid incarnation, Uuid directory, long previousEpoch, boolean stock) {
        BrokerRegistration existing = cluster.registration(broker);
        if (existing != null)
            cluster.heartbeatManager().tracker().updateContactTime(new BrokerIdAndEpoch(broker, existing.epoch()),
                time.nanoseconds() - TimeUnit.MILLISECONDS.toNanos(2 * SESSION_MS));
        BrokerRegistrationRequestData request = SimulatedRequests.registration(broker, stock, !registersWithoutRecovery).setRack(rack)
            .setClusterId(clusterId.toString()).setIncarnationId(incarnation).setLogDirs(List.of(directory))
            .setPreviousBrokerEpoch(registersAsClean && existing != null ? existing.epoch() : previousEpoch);
        ControllerResult<org.apache.kafka.metadata.BrokerRegistrationReply> result;
        try {
            if (!requiresNoRack)
                RackspanLevel.requireRack(request, features, configs);
            result = cluster.registerBroker(request, offset + 1, features.finalizedFeatures(Long.MAX_VALUE), true);
        } catch (UnsupportedVersionException | InvalidRegistrationException e) {
            return -1;
        }
        return commit(replication.eligibleRacks.withClearedElrs(broker, rack, result)).epoch();
    }

    /** A heartbeat of a broker, with the offset up to which it has the metadata. Null if its epoch is stale. */
    public BrokerHeartbeatReply heartbeat(BrokerHeartbeatRequestData request) {
        int broker = request.brokerId();
        try {
            commit(SimulatedRequests.spareDirectory(cluster.registration(broker), request));
            BrokerHeartbeatReply reply = commit(replication.processBrokerHeartbeat(request, cluster.registerBrokerRecordOffset(broker).getAsLong()));
            if (reply.inControlledShutdown())
                cluster.heartbeatManager().maybeUpdateControlledShutdownOffset(broker, offset);
            return reply;
        } catch (ApiException e) {
            return null;
        }
    }

    /** The session of a broker times out. */
    public void expireSession(int broker) {
        if (cluster.registration(broker).fenced())
            return;
        List<ApiMessageAndVersion> records = new ArrayList<>();
        replication.handleBrokerFenced(broker, records);
        cluster.heartbeatManager().fence(broker);
        commit(ControllerResult.of(records, null));
    }

    /** The answer to a leader's request to change the ISR. */
    public AlterPartitionResponseData alterPartition(AlterPartitionRequestData request) {
        FeatureLevelRecord now = (FeatureLevelRecord) level(level()).message();
        if (acceptsElectable)
            features.replay((FeatureLevelRecord) level(2).message());
        try {
            return commit(replication.alterPartition(ALTER_PARTITION, request));
        } catch (ApiException e) {
            return new AlterPartitionResponseData().setErrorCode(Errors.forException(e).code());
        } finally {
            if (acceptsElectable)
                features.replay(now);
        }
    }

    public void createTopic(List<List<Integer>> assignments, Map<String, String> settings) {
        CreateTopicsRequestData request = SimulatedRequests.createTopic(assignments, settings);
        CreateTopicsResponseData.CreatableTopicResult result = commit(replication.createTopics(CREATE_TOPICS, request, Set.of(TOPIC), false)).topics().find(TOPIC);
        assertEquals(Errors.NONE.code(), result.errorCode(), result.errorMessage());
        topic = result.topicId();
    }

    /** Sets a value of the topic, or deletes it if it is null. Returns false if that is refused. */
    public boolean setting(String name, String value) {
        return alter(RESOURCE, name, value);
    }

    /** Sets a cluster default. Returns false if that is refused. */
    public boolean setClusterDefault(String name, String value) {
        return alter(new ConfigResource(ConfigResource.Type.BROKER, ""), name, value);
    }

    /** The periodic task that ends degrades whose time is over. */
    public void endDegrades() {
        commitSettings(new Degrades(configs, features, time::milliseconds).task(UnaryOperator.identity()).op().get());
    }

    /** Sets the cluster default of min.insync.racks to 1, which allows its removal, and removes it in the same step. */
    public void removeClusterDefault() {
        String racks = TopicConfig.MIN_IN_SYNC_RACKS_CONFIG;
        OpType type = configs.clusterConfig().getOrDefault(racks, "1").equals("1") ? OpType.DELETE : OpType.SET;
        ControllerResult<Map<ConfigResource, ApiError>> lowered = configs.incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), Map.of(racks, new SimpleEntry<>(type, "1"))), false, false);
        for (ApiMessageAndVersion record : lowered.records())
            if (record.message() instanceof org.apache.kafka.common.metadata.ConfigRecord config)
                config.setValue(null);
        commitSettings(lowered);
    }

    private boolean alter(ConfigResource resource, String name, String value) {
        Map<ConfigResource, Map<String, Entry<OpType, String>>> changes = Map.of(resource, Map.of(name,
            new SimpleEntry<>(value == null ? OpType.DELETE : OpType.SET, value)));
        Degrades degrades = new Degrades(configs, features, time::milliseconds);
        return commitSettings(degrades.alter(changes, all -> configs.incrementalAlterConfigs(all, false, false), "User:operator")).get(resource).isSuccess();
    }

    private <T> T commitSettings(ControllerResult<T> change) {
        T response = commit(MinimumChanges.applied(change, replication, configs, features));
        if (clearsEligible)
            commit(change.records().stream().filter(record -> record.message() instanceof ClearElrRecord).toList());
        return response;
    }

    /** Sets the level of rackspan.version. Returns the refusal, which is empty if there is none. */
    public String setLevel(int level) {
        Map<String, Short> updates = Map.of(RackspanVersion.FEATURE_NAME, (short) level);
        Map<String, FeatureUpdate.UpgradeType> types = Map.of(RackspanVersion.FEATURE_NAME,
            level > level() ? FeatureUpdate.UpgradeType.UPGRADE : FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
        Supplier<Collection<String>> electable = lowersWithElectable ? List::of : replication.electableSets::topics;
        ApiError error = commitSettings(new RackspanLevel(features, configs, replication, cluster).withElectable(electable)
            .withRecovery((name, partition) -> replication.recovery(name).comparesLogs(partition)).update(updates, false,
            () -> configs.updateFeatures(updates, types, false, 1)));
        return error.isSuccess() ? "" : error.message();
    }

    /** Raises the level whatever is against it. */
    public void forceLevel(int level, int clusterDefault) {
        commit(List.of(clusterDefault(clusterDefault), level(level)));
    }

    private static ApiMessageAndVersion clusterDefault(int minRacks) {
        return new ApiMessageAndVersion(new ConfigRecord().setResourceType(ConfigResource.Type.BROKER.id()).setResourceName("")
            .setName(TopicConfig.MIN_IN_SYNC_RACKS_CONFIG).setValue("" + minRacks), (short) 0);
    }

    public int level() {
        return features.rackspanLevel();
    }

    /** Moves the partition to these replicas; an empty list cancels a move that is under way. */
    public void reassign(int index, List<Integer> replicas) {
        commit(replication.alterPartitionReassignments(SimulatedRequests.reassign(index, replicas)));
        if (replicas.isEmpty() && cancelsAtAnyTime)
            Reassignments.cancelled(partition(index), new PartitionChangeRecord().setTopicId(topic).setPartitionId(index))
                .ifPresent(change -> commit(List.of(new ApiMessageAndVersion(change, features.metadataVersionOrThrow().partitionChangeRecordVersion()))));
    }

    public void electPreferredLeader(int index) {
        int preferred = partition(index).preferredReplica();
        if (prefersAnyInSync && partition(index).leader != preferred && mayLead(preferred, partition(index)))
            commit(List.of(new ApiMessageAndVersion(new PartitionChangeRecord().setTopicId(topic).setPartitionId(index).setLeader(preferred),
                features.metadataVersionOrThrow().partitionChangeRecordVersion())));
        else
            elect(index, ElectionType.PREFERRED);
    }

    /** The first attempt of an ElectLeaders request. */
    public void elect(int index, ElectionType type) {
        commit(new RequestedElections(replication, features).attempt(SimulatedRequests.elect(index, type), true));
    }

    /** The task that compares the reported logs once a second. */
    public void electPeriodically() {
        commit(replication.logElections.maybeElectAll());
    }

    public void balanceLeaders() {
        commit(replication.maybeBalancePartitionLeaders());
    }

    /** A broker has the log of a partition in this directory. */
    public void assignDirectory(int broker, long epoch, int index, Uuid directory) {
        commit(replication.handleAssignReplicasToDirs(SimulatedRequests.assignDirectory(topic, index, directory).setBrokerId(broker).setBrokerEpoch(epoch)));
    }

    /** True if a replica may lead by what the base asks for: it is in sync, and its broker serves. */
    public boolean mayLead(int replica, PartitionRegistration partition) {
        return Replicas.contains(partition.isr, replica) && !registration(replica).fenced() && !registration(replica).inControlledShutdown();
    }

    public Uuid topicId() {
        return topic;
    }

    public PartitionRegistration partition(int index) {
        return replication.getPartition(topic, index);
    }

    public BrokerRegistration registration(int broker) {
        return cluster.registration(broker);
    }
}
