// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import kafka.cluster.Partition;
import kafka.server.QuotaFactory.QuotaManagers;
import kafka.server.ReplicaManager;
import kafka.utils.TestUtils;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.loader.LogDeltaManifest;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.server.partition.PendingPartitionChange;
import org.apache.kafka.server.replica.Replica;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;

import io.rackspan.protocol.Electable;
import io.rackspan.protocol.Ledger;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Broker 1 of a cluster with real metadata cache, publisher, replica manager and logs. Followers are played by the test; metadata
 * records are replayed as the broker would get them from the controller. Time does not pass unless a test moves it.
 */
public final class LeaderFixture implements AutoCloseable {

    public static final String TOPIC = "orders";
    public static final TopicPartition TP = new TopicPartition(TOPIC, 0);
    public static final int REPLICA_LAG_MS = 30_000;

    public final MockTime time;
    public final KRaftMetadataCache cache;
    public final TestUtils.MockAlterPartitionManager alterPartition;
    public final ReplicaManager replicas;
    public final List<Throwable> faults;

    /** Runs in each request after its append. */
    public Runnable afterAppend = () -> { };

    private final Uuid topicId = Uuid.randomUuid();
    private final BrokerParts parts;
    private MetadataImage image = MetadataImage.EMPTY;
    private int partitionEpoch = 0;
    private long offset = 0;

    public LeaderFixture(Map<String, String> brokerSettings) throws Exception {
        Map<String, String> settings = new HashMap<>(Map.of("replica.lag.time.max.ms", "" + REPLICA_LAG_MS));
        settings.putAll(brokerSettings);
        parts = new BrokerParts(settings);
        time = parts.time;
        cache = parts.cache;
        alterPartition = parts.alterPartition;
        replicas = parts.replicas;
        faults = parts.faults;
        publish(new FeatureLevelRecord().setName(MetadataVersion.FEATURE_NAME).setFeatureLevel(MetadataVersion.latestProduction().featureLevel()), level(1));
    }

    /** The record that sets the level of rackspan.version, which is 1 when the broker starts. */
    public static FeatureLevelRecord level(int level) {
        return new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) level);
    }

    /** Registers brokers, unfenced, in these racks; null is no rack. Broker ids count from 1. */
    public void brokers(String... racks) {
        ApiMessage[] records = new ApiMessage[racks.length];
        for (int i = 0; i < racks.length; i++)
            records[i] = broker(i + 1, racks[i], 1);
        publish(records);
    }

    public static RegisterBrokerRecord broker(int id, String rack, long epoch) {
        RegisterBrokerRecord record = new RegisterBrokerRecord().setBrokerId(id).setBrokerEpoch(epoch).setRack(rack)
            .setFenced(false).setLogDirs(List.of(Uuid.randomUuid()));
        record.endPoints().add(new RegisterBrokerRecord.BrokerEndpoint()
            .setName("PLAINTEXT").setHost("127.0.0.1").setPort(9000 + id).setSecurityProtocol((short) 0));
        return record;
    }

    /** Creates the topic with one partition that broker 1 leads, all of these replicas in sync. */
    public Partition lead(List<Integer> replicaIds, Map<String, String> topicConfig) {
        creating(replicaIds, topicConfig).run();
        return partition();
    }

    /** Begins to create that topic: the cache has it, and the result creates the partition. */
    public Runnable creating(List<Integer> replicaIds, Map<String, String> topicConfig) {
        List<ApiMessage> records = new ArrayList<>();
        records.add(new TopicRecord().setName(TOPIC).setTopicId(topicId));
        records.add(partitionRecord(topicId, 0, replicaIds));
        topicConfig.forEach((name, value) -> records.add(config(ConfigResource.Type.TOPIC, TOPIC, name, value)));
        return publishing(records.toArray(ApiMessage[]::new));
    }

    QuotaManagers quotas() {
        return parts.quotas;
    }

    public Partition partition() {
        return replicas.getPartitionOrException(TP);
    }

    public static ConfigRecord config(ConfigResource.Type type, String resource, String name, String value) {
        return new ConfigRecord().setResourceType(type.id()).setResourceName(resource).setName(name).setValue(value);
    }

    public void topicConfig(String name, String value) {
        publish(config(ConfigResource.Type.TOPIC, TOPIC, name, value));
    }

    /** The controller changes the in-sync replicas, as it does when it fences a broker. */
    public void controllerChangesIsr(List<Integer> isr) {
        partitionEpoch++;
        publish(new PartitionChangeRecord().setTopicId(topicId).setPartitionId(0).setIsr(isr));
    }

    /** The leader itself removes followers that lag, and the controller agrees. */
    public void leaderShrinksIsr() {
        time.sleep(REPLICA_LAG_MS + 1);
        partition().maybeShrinkIsr();
        alterPartition.completeIsrUpdate(++partitionEpoch);
    }

    /** The leader proposes to remove followers that have not caught up for long; the controller has not answered yet. */
    public void leaderProposesShrink() {
        time.sleep(REPLICA_LAG_MS + 1);
        partition().maybeShrinkIsr();
    }

    /** The controller answers the proposal that is under way, if one is; when it agrees, by the metadata first. */
    public void controllerAnswers(boolean agrees) {
        if (alterPartition.isrUpdates().isEmpty())
            return;
        if (agrees && partition().partitionState() instanceof PendingPartitionChange proposal)
            controllerChangesIsr(List.copyOf(proposal.sentLeaderAndIsr().isr()));
        alterPartition.failIsrUpdate(Errors.INELIGIBLE_REPLICA);
    }

    /** The ledger of the partition, as the metadata has it. */
    public Ledger ledger() {
        return image.topics().getPartition(topicId, 0).ledger;
    }

    /** The controller accepts the proposal that is under way, with its note and its electable set. The leader has the answer first, then the metadata. */
    public void controllerNotes() {
        controllerNotesLate().run();
    }

    /** The same, with the answer only; the result brings the metadata. */
    public Runnable controllerNotesLate() {
        LeaderAndIsr proposed = alterPartition.isrUpdates().head().leaderAndIsr();
        PartitionChangeRecord change = new PartitionChangeRecord().setTopicId(topicId).setPartitionId(0).setIsr(List.copyOf(proposed.isr()));
        if (proposed.note() != null)
            ledger().with(proposed.note()).intoChange(change);
        Electable.into(proposed.electable(), change);
        alterPartition.completeIsrUpdate(++partitionEpoch);
        return () -> publish(change);
    }

    public void publish(ApiMessage... records) {
        update(records).run();
    }

    /** Begins to publish: the cache has the new metadata, partitions have not. The result does the rest. */
    Runnable publishing(ApiMessage... records) {
        Runnable rest = update(records);
        cache.setImage(image);
        return rest;
    }

    private Runnable update(ApiMessage... records) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
        for (ApiMessage record : records)
            delta.replay(record);
        MetadataProvenance provenance = new MetadataProvenance(++offset, 1, time.milliseconds(), true);
        image = delta.apply(provenance);
        MetadataImage updated = image;
        return () -> parts.publisher.onMetadataUpdate(delta, updated, new LogDeltaManifest.Builder().provenance(provenance)
            .leaderAndEpoch(org.apache.kafka.raft.LeaderAndEpoch.UNKNOWN).numBatches(1).elapsedNs(1).numBytes(1).build());
    }

    /** Adds a partition that broker 1 leads. */
    public Partition addPartition(int id, List<Integer> replicaIds) {
        publish(partitionRecord(topicId, id, replicaIds));
        return replicas.getPartitionOrException(new TopicPartition(TOPIC, id));
    }

    /** Creates another topic with one partition that broker 1 leads. */
    public Partition addTopic(String topic, List<Integer> replicaIds) {
        Uuid id = Uuid.randomUuid();
        publish(new TopicRecord().setName(topic).setTopicId(id), partitionRecord(id, 0, replicaIds));
        return replicas.getPartitionOrException(new TopicPartition(topic, 0));
    }

    private PartitionRecord partitionRecord(Uuid topic, int id, List<Integer> replicaIds) {
        return new PartitionRecord().setTopicId(topic).setPartitionId(id).setReplicas(replicaIds).setIsr(replicaIds)
            .setLeader(1).setLeaderEpoch(1).setPartitionEpoch(partitionEpoch)
            .setDirectories(replicaIds.stream().map(replica -> org.apache.kafka.common.DirectoryId.UNASSIGNED).toList());
    }

    /** A change of the replicas, all of them in sync at once. */
    public void reassign(List<Integer> replicaIds) {
        partitionEpoch++;
        publish(new PartitionChangeRecord().setTopicId(topicId).setPartitionId(0).setReplicas(replicaIds).setIsr(replicaIds)
            .setDirectories(replicaIds.stream().map(replica -> org.apache.kafka.common.DirectoryId.UNASSIGNED).toList()));
    }

    /** The controller makes a broker the leader of partition 0, with a new epoch even if it is already. */
    public PartitionChangeRecord electing(int leader) {
        partitionEpoch++;
        return new PartitionChangeRecord().setTopicId(topicId).setPartitionId(0).setLeader(leader);
    }

    public void deleteTopic() {
        publish(new RemoveTopicRecord().setTopicId(topicId));
    }

    /** The disk fails that holds partition 0. */
    public void failLogDir() {
        parts.failLogDir(partition().localLogOrException().parentDir());
    }

    /** The disk of that partition fails, and its flusher learns of it too. */
    public void failLogDir(Partition partition) {
        String directory = partition.localLogOrException().parentDir();
        parts.failLogDir(directory);
        parts.failures.maybeAddOfflineLogDir(directory, "The test has failed the disk", new java.io.IOException());
    }

    /** Produces one record through the replica manager. The future stays open while the request waits. */
    public CompletableFuture<PartitionResponse> produce(int acks) {
        return produce(acks, AppendOrigin.CLIENT, 600_000);
    }

    public CompletableFuture<PartitionResponse> produce(int acks, AppendOrigin origin, long timeoutMs) {
        return produceTo(acks, origin, timeoutMs, TP).thenApply(answers -> answers.get(TP));
    }

    /** Produces one record to each of these partitions. That a request is answered twice is a fault. */
    public CompletableFuture<Map<TopicPartition, PartitionResponse>> produceTo(int acks, AppendOrigin origin, long timeoutMs, TopicPartition... partitions) {
        Map<TopicIdPartition, MemoryRecords> records = new HashMap<>();
        for (TopicPartition partition : partitions)
            records.put(new TopicIdPartition(cache.getTopicId(partition.topic()), partition),
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord("v".getBytes())));
        return produce(acks, origin, timeoutMs, records);
    }

    public CompletableFuture<Map<TopicPartition, PartitionResponse>> produce(
        int acks, AppendOrigin origin, long timeoutMs, Map<TopicIdPartition, MemoryRecords> records) {
        CompletableFuture<Map<TopicPartition, PartitionResponse>> answer = new CompletableFuture<>();
        replicas.appendRecords(timeoutMs, (short) acks, true, origin, CollectionConverters.asScala(records),
            responses -> {
                Map<TopicPartition, PartitionResponse> answers = new HashMap<>();
                responses.forEach((tp, response) -> answers.put(tp.topicPartition(), response));
                if (!answer.complete(answers))
                    faults.add(new AssertionError("answered twice: " + answers));
                return BoxedUnit.UNIT;
            },
            stats -> {
                afterAppend.run();
                return BoxedUnit.UNIT;
            }, RequestLocal.noCaching(), scala.collection.immutable.Map$.MODULE$.empty(), (short) -1);
        replicas.defaultActionQueue().tryCompleteActions();
        return answer;
    }

    /** The answer of a request that has no reason to wait any longer. */
    public static <T> T now(CompletableFuture<T> answer) {
        assertTrue(answer.isDone(), "the request should have been answered");
        return answer.join();
    }

    /** A follower fetches from this offset, which says that it holds everything below. */
    public void fetch(int follower, long from) {
        fetch(partition(), follower, from);
    }

    public void fetch(Partition partition, int follower, long from) {
        Replica replica = partition.getReplica(follower).get();
        partition.updateFollowerFetchState(replica, new LogOffsetMetadata(from), 0, time.milliseconds(),
            partition.localLogOrException().logEndOffset(), 1);
    }

    public void everyoneFetches() {
        long end = logEnd();
        for (int id : List.copyOf(partition().partitionState().isr()))
            if (id != 1)
                fetch(id, end);
    }

    public long logEnd() {
        return partition().localLogOrException().logEndOffset();
    }

    public long highWatermark() {
        return partition().localLogOrException().highWatermark();
    }

    @Override
    public void close() throws Exception {
        parts.close();
    }
}
