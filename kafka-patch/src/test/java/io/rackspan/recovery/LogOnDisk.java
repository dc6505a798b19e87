// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.recovery.DeletedRecords;
import io.rackspan.metadata.recovery.RecoveryState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertFalse;

/** One real log that a broker writes, loses in a crash and loads again. Each batch has one record. */
abstract class LogOnDisk {

    static final Uuid TOPIC_ID = Uuid.randomUuid();

    @TempDir
    Path directory;

    final MockTime time = new MockTime();
    String name = "orders-0";
    String policy = "delete";
    short level = 1;
    int racks = 2;
    List<Integer> replicas = List.of(1, 2, 3);
    List<Integer> isr = List.of();
    DeletedRecords deleted = DeletedRecords.NONE;
    long recoveryPoint = 0;
    boolean hasRecoveryPoints = true;
    long flushMessages = Long.MAX_VALUE;
    String dynamicFlushMessages;
    UnifiedLog log;
    LocalLogs logs;
    DeletionReporter reporter = new DeletionReporter(this::image, name -> null, () -> { }, time.scheduler);

    /** The partitions that were removed from the cleaner's checkpoint. */
    final List<TopicPartition> cleanerResets = new ArrayList<>();

    @AfterEach
    void crash() {
        log.closeHandlers();
    }

    /** Loads the log after a crash, and returns true if the proof of an intact disk continues. */
    boolean start() throws IOException {
        return start(false);
    }

    boolean start(boolean clean) throws IOException {
        Path proof = Files.writeString(directory.resolve(DiskState.FILE_NAME), "");
        Files.writeString(directory.resolve(Checkpoints.RECOVERY_POINTS),
            hasRecoveryPoints ? "0\n1\norders 0 " + recoveryPoint + "\n" : "");
        List<String> directories = List.of(directory.toString());
        new Checkpoints(directories).requestRecoveryOfDamagedLogs();
        LogDirFailureChannel failures = new LogDirFailureChannel(1);
        logs = new LocalLogs(directories, clean, UnifiedLog::truncateTo,
            (folder, partition) -> cleanerResets.add(partition), failures);
        logs.onDeletion(reporter::deleted);
        log = load(clean);
        logs.recover(List.of(log), image());
        assertFalse(failures.hasOfflineLogDir(directory.toString()));
        return Files.exists(proof);
    }

    UnifiedLog load(boolean clean) throws IOException {
        LogConfig config = new LogConfig(
            Map.of("cleanup.policy", policy, "segment.index.bytes", 1200, "flush.messages", flushMessages));
        return UnifiedLog.create(directory.resolve(name).toFile(), config, 0, recoveryPoint, time.scheduler,
            new BrokerTopicStats(), time, 60_000, new ProducerStateManagerConfig(600_000, false), 600_000,
            new LogDirFailureChannel(1), clean, Optional.of(TOPIC_ID));
    }

    MetadataImage image() {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new FeatureLevelRecord().setName(RackspanVersion.FEATURE_NAME).setFeatureLevel(level));
        delta.replay(new TopicRecord().setName("orders").setTopicId(TOPIC_ID));
        delta.replay(new RecoveryState(0, List.of(), 0, List.of(), RecoveryState.NO_REQUEST, deleted).intoChange(
            new PartitionRecord().setTopicId(TOPIC_ID).setPartitionId(0).setReplicas(replicas).setIsr(isr)));
        delta.replay(new ConfigRecord().setResourceType(ConfigResource.Type.TOPIC.id()).setResourceName("orders")
            .setName("min.insync.racks").setValue("" + racks));
        delta.replay(new ConfigRecord().setResourceType(ConfigResource.Type.BROKER.id()).setResourceName("")
            .setName("log.flush.interval.messages").setValue(dynamicFlushMessages));
        return delta.apply(MetadataProvenance.EMPTY);
    }

    SimpleRecord record() {
        return new SimpleRecord(time.milliseconds(), new byte[1], new byte[1]);
    }

    void append(int epoch, long from, long to) {
        for (long offset = from; offset < to; offset++) {
            log.appendAsFollower(MemoryRecords.withRecords(offset, Compression.NONE, epoch, record()), epoch);
        }
    }

    /** Writes offsets 0 to 8 into segments that start at 0, 3 and 6. */
    void writeThreeSegments() throws IOException {
        start();
        append(0, 0, 3);
        log.roll();
        append(0, 3, 6);
        log.roll();
        append(0, 6, 9);
    }

    Path file(long baseOffset, String suffix) {
        return directory.resolve(name).resolve(LogFileUtils.filenamePrefixFromOffset(baseOffset) + suffix);
    }

    void keepBatches(long baseOffset, int count) throws IOException {
        resize(file(baseOffset, ".log"), count * MemoryRecords.withRecords(Compression.NONE, record()).sizeInBytes());
    }

    static void resize(Path file, long bytes) throws IOException {
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) bytes));
    }
}
