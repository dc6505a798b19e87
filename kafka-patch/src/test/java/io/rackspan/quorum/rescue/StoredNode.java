// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.BufferSupplier;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.VoterSet;
import org.apache.kafka.raft.internals.KRaftControlRecordStateMachine;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.raft.internals.KafkaRaftMetrics;
import org.apache.kafka.raft.internals.RecordsIterator;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.snapshot.FileRawSnapshotWriter;
import org.apache.kafka.snapshot.RecordsSnapshotReader;
import org.apache.kafka.snapshot.RecordsSnapshotWriter;

import io.rackspan.quorum.RescueMarks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The files of a stopped node. Kafka's classes encode them, and read them as a starting node does. */
final class StoredNode {

    static final String CLUSTER = "u1f0mCSBTk6UBl3gqAEYdg";

    private static final int MAX_BATCH = 1 << 20;
    private static final ApiMessage VERSION = new FeatureLevelRecord().setName(MetadataVersion.FEATURE_NAME)
        .setFeatureLevel(MetadataVersion.LATEST_PRODUCTION.featureLevel());
    private static final VoterSet OLD_VOTERS = DynamicVoters.parse(
        "1@old-a:9093:AAAAAAAAAAAAAAAAAAAAZA,2@old-b:9093:AAAAAAAAAAAAAAAAAAAAZQ").toVoterSet("CONTROLLER");

    /** What Kafka finds in the files. */
    record Loaded(List<String> topics, VoterSet voters, KRaftVersion version, int epoch, long end) { }

    final int id;
    final Path data;
    final Path log;
    final Path config;
    final Uuid directoryId = Uuid.randomUuid();

    private final List<ApiMessage> state = new ArrayList<>();
    private long segment;
    private long end;
    private int epoch;

    /** A controller with an empty directory. */
    StoredNode(Path root, int id) throws IOException {
        this.id = id;
        data = Files.createDirectories(root.resolve("node-" + id));
        log = data.resolve(RescueMarks.LOG);
        config = Files.writeString(root.resolve(id + ".properties"), String.join("\n", "process.roles=controller",
            "node.id=" + id, "listeners=CONTROLLER://new-" + id + ":9093", "controller.listener.names=CONTROLLER",
            "controller.quorum.bootstrap.servers=new-1:9093,new-2:9093", "log.dirs=" + data, ""));
    }

    StoredNode set(String... settings) throws IOException {
        Files.write(config, List.of(settings), StandardOpenOption.APPEND);
        return this;
    }

    StoredNode format(String cluster) throws IOException {
        Files.write(data.resolve("meta.properties"),
            List.of("version=1", "cluster.id=" + cluster, "node.id=" + id, "directory.id=" + directoryId));
        return this;
    }

    /** Formats the node, and writes the records of a first leader in epoch 1. */
    StoredNode started(boolean isDynamic) throws IOException {
        Files.createDirectories(format(CLUSTER).log);
        if (isDynamic) {
            write(Batches.newQuorum(0, 1, 1, OLD_VOTERS.toVotersRecord((short) 0)), 2);
        }
        return append(1, VERSION);
    }

    /** Appends one batch for each topic. */
    StoredNode topics(int newEpoch, String... names) throws IOException {
        for (String name : names) {
            append(newEpoch, new TopicRecord().setName(name).setTopicId(new Uuid(1, name.hashCode())));
        }
        return this;
    }

    /** Registers a node as a broker with its directory. */
    StoredNode broker(StoredNode broker) throws IOException {
        return append(epoch, new RegisterBrokerRecord().setBrokerId(broker.id).setLogDirs(List.of(broker.directoryId)));
    }

    private StoredNode append(int newEpoch, ApiMessage message) throws IOException {
        ApiMessageAndVersion record = new ApiMessageAndVersion(message, message.highestSupportedVersion());
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer value = ByteBuffer.allocate(MetadataRecordSerde.INSTANCE.recordSize(record, cache));
        MetadataRecordSerde.INSTANCE.write(record, cache, new ByteBufferAccessor(value));
        ByteBuffer batch =
            MemoryRecords.withRecords(end, Compression.NONE, newEpoch, new SimpleRecord(1, value.array())).buffer();
        write(Arrays.copyOf(batch.array(), batch.limit()), 1);
        epoch = newEpoch;
        state.add(message);
        return this;
    }

    private void write(byte[] bytes, int records) throws IOException {
        Files.write(segment(), bytes, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        end += records;
    }

    Path segment() {
        return log.resolve(String.format("%020d.log", segment));
    }

    /** Starts a new segment and returns the previous one. */
    Path roll() throws IOException {
        Path previous = segment();
        segment = end;
        Files.createFile(segment());
        return previous;
    }

    Path snapshot() {
        try (var writer = new RecordsSnapshotWriter.Builder().setKraftVersion(KRaftVersion.KRAFT_VERSION_1)
                .setVoterSet(Optional.of(OLD_VOTERS))
                .setRawSnapshotWriter(FileRawSnapshotWriter.create(log, new OffsetAndEpoch(end, epoch)))
                .build(MetadataRecordSerde.INSTANCE)) {
            writer.append(state.stream().map(message -> new ApiMessageAndVersion(message, (short) 0)).toList());
            writer.freeze();
        }
        return log.resolve(String.format("%020d-%010d.checkpoint", end, epoch));
    }

    KafkaRaftLog open() throws IOException {
        MockTime time = new MockTime();
        return KafkaRaftLog.createLog(Topic.CLUSTER_METADATA_TOPIC_PARTITION, Uuid.METADATA_TOPIC_ID, log.toFile(),
            time, time.scheduler,
            new MetadataLogConfig(new AbstractConfig(MetadataLogConfig.CONFIG_DEF, Map.of(), false)), id);
    }

    Loaded load() throws IOException {
        LogContext context = new LogContext();
        try (KafkaRaftLog raft = open(); Metrics metrics = new Metrics()) {
            var control = new KRaftControlRecordStateMachine(VoterSet.empty(), raft, MetadataRecordSerde.INSTANCE,
                BufferSupplier.NO_CACHING, MAX_BATCH, context, new KafkaRaftMetrics(metrics, "raft"), __ -> { });
            control.updateState();
            List<String> topics = new ArrayList<>();
            raft.latestSnapshot().ifPresent(raw -> addTopics(RecordsSnapshotReader.of(raw, MetadataRecordSerde.INSTANCE,
                BufferSupplier.NO_CACHING, MAX_BATCH, true, context), topics));
            for (long next = raft.latestSnapshotId().map(OffsetAndEpoch::offset).orElse(0L);
                 next < raft.endOffset().offset();) {
                next = addTopics(new RecordsIterator<>(raft.read(next, Isolation.UNCOMMITTED, MAX_BATCH).records,
                    MetadataRecordSerde.INSTANCE, BufferSupplier.NO_CACHING, MAX_BATCH, true, context), topics);
            }
            return new Loaded(topics, control.lastVoterSet(), control.lastKraftVersion(), raft.lastFetchedEpoch(),
                raft.endOffset().offset());
        }
    }

    private static long addTopics(Iterator<Batch<ApiMessageAndVersion>> batches, List<String> topics) {
        long next = Long.MAX_VALUE;
        while (batches.hasNext()) {
            Batch<ApiMessageAndVersion> batch = batches.next();
            batch.records().stream().map(ApiMessageAndVersion::message).filter(TopicRecord.class::isInstance)
                .forEach(topic -> topics.add(((TopicRecord) topic).name()));
            next = batch.lastOffset() + 1;
        }
        return next;
    }

    /** Every file and directory, with a hash of its contents. */
    Map<String, Integer> files() throws IOException {
        Map<String, Integer> found = new TreeMap<>();
        try (Stream<Path> all = Files.walk(data)) {
            for (Path file : all.toList()) {
                found.put(data.relativize(file).toString(),
                    Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return found;
    }
}
