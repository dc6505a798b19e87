// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.util.MockTime;

import org.mockito.Mockito;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A real metadata log with its guard, as a node opens them. */
final class GuardedLog implements AutoCloseable {

    static final String CLUSTER = "cluster";

    final RaftLog raw;
    final RaftLog log;
    final MetadataGuard guard;

    private final Path directory;

    /** @param roles the value of process.roles */
    GuardedLog(Path directory, String roles) throws IOException {
        this.directory = directory;
        MockTime time = new MockTime();
        raw = Mockito.spy(KafkaRaftLog.createLog(Topic.CLUSTER_METADATA_TOPIC_PARTITION, Uuid.METADATA_TOPIC_ID,
            Files.createDirectories(directory.resolve("__cluster_metadata-0")).toFile(), time, time.scheduler,
            new MetadataLogConfig(new AbstractConfig(MetadataLogConfig.CONFIG_DEF, Map.of(), false)), 1));
        guard = new MetadataGuard(directory.toString(), CLUSTER, new MetadataGuard.Log(raw::startOffset,
            raw::lastFetchedEpoch, raw::endOffsetForEpoch, offset -> raw.read(offset, Isolation.UNCOMMITTED, 1)));
        log = guard.guarded(RaftLog.class, raw);
        String listeners = roles.replace("broker", "PLAINTEXT://localhost:0")
            .replace("controller", "CONTROLLER://localhost:9093");
        guard.compareWithQuorum(new KafkaConfig(Map.of("process.roles", roles, "node.id", "1", "listeners", listeners,
            "controller.listener.names", "CONTROLLER", "controller.quorum.bootstrap.servers", "localhost:9093"), false),
            List.of());
    }

    static TopicRecord topic(String name) {
        return new TopicRecord().setName(name);
    }

    static MemoryRecords batch(long offset, int epoch, ApiMessage... messages) {
        return MemoryRecords.withRecords(offset, Compression.NONE, epoch,
            Arrays.stream(messages).map(GuardedLog::serialized).toArray(SimpleRecord[]::new));
    }

    private static SimpleRecord serialized(ApiMessage message) {
        ApiMessageAndVersion versioned = new ApiMessageAndVersion(message, message.highestSupportedVersion());
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer value = ByteBuffer.allocate(MetadataRecordSerde.INSTANCE.recordSize(versioned, cache));
        MetadataRecordSerde.INSTANCE.write(versioned, cache, new ByteBufferAccessor(value));
        return new SimpleRecord(1, value.array());
    }

    long end() {
        return log.endOffset().offset();
    }

    void append(int epoch, ApiMessage... messages) {
        log.appendAsFollower(batch(end(), epoch, messages), epoch);
    }

    /** Appends a batch with one change for each epoch. */
    void appendChanges(int... epochs) {
        for (int epoch : epochs) {
            append(epoch, topic("orders"));
        }
    }

    void appendLeaderChange(int epoch) {
        log.appendAsFollower(MemoryRecords.withLeaderChangeMessage(end(), 1, epoch, ByteBuffer.allocate(256),
            new LeaderChangeMessage()), epoch);
    }

    void commit(long highWatermark) {
        log.updateHighWatermark(new LogOffsetMetadata(highWatermark));
    }

    Optional<OffsetAndEpoch> stored() {
        return new CommitFile(directory, CLUSTER).read();
    }

    @Override
    public void close() {
        guard.close();
        raw.close();
    }
}
