// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.util.MockScheduler;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The real logs and flushers of one directory on a {@link PowerDisk}. Its journal files take one step each. */
final class Broker implements AutoCloseable {

    private static final BrokerTopicStats STATS = new BrokerTopicStats();

    final Path directory;
    final PowerDisk disk;
    final LogDirFailureChannel failures = new LogDirFailureChannel(1);
    final Flushers flushers;
    final MockTime time = new MockTime();
    final Map<String, UnifiedLog> logs = new TreeMap<>();
    final Map<String, Object> config = new HashMap<>(Map.of("segment.index.bytes", 1200));
    long logStart;

    /** Kafka's own flushes in the background never run. */
    private final MockScheduler scheduler = new MockScheduler(time) {
        @Override
        public void tick() { }
    };

    Broker(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.disk = new PowerDisk(directory);
        this.flushers = new Flushers(failures, disk, Tuning.STEP_BYTES);
    }

    /** Creates a log and turns it on. */
    UnifiedLog create(String name) throws IOException {
        UnifiedLog log = open(name, Optional.of(Uuid.randomUuid()));
        flushers.turnOn(log, () -> { });
        return log;
    }

    UnifiedLog open(String name, Optional<Uuid> topicId) throws IOException {
        UnifiedLog log = UnifiedLog.create(directory.resolve(name).toFile(), new LogConfig(config), logStart, 0,
            scheduler, STATS, time, 60_000, new ProducerStateManagerConfig(600_000, false), 600_000, failures, false,
            topicId);
        logs.put(name, log);
        return log;
    }

    Broker load() throws IOException {
        for (File folder : directory.toFile().listFiles(File::isDirectory)) {
            open(folder.getName(), Optional.empty());
        }
        return this;
    }

    Broker replay() throws IOException {
        Replay.run(directory, List.copyOf(logs.values()), failures, disk);
        Replay.flush(List.copyOf(logs.values()), disk);
        return this;
    }

    /** Appends a batch with one record. */
    void append(UnifiedLog log, long offset, int epoch, int bytes) {
        log.appendAsFollower(MemoryRecords.withRecords(offset, Compression.NONE, epoch, record(bytes)), epoch);
    }

    SimpleRecord record(int bytes) {
        return new SimpleRecord(time.milliseconds(), new byte[1], "x".repeat(bytes).getBytes());
    }

    /** Appends small batches, and waits for the flush of each. */
    void write(UnifiedLog log, int epoch, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            append(log, log.logEndOffset(), epoch, 10);
            await(log);
        }
    }

    static void await(UnifiedLog log) throws Exception {
        log.durable().pending().get(60, TimeUnit.SECONDS);
    }

    /** The batches of a log as OFFSET@EPOCH. */
    List<String> batches(String name) {
        List<String> all = new ArrayList<>();
        for (LogSegment segment : logs.containsKey(name) ? logs.get(name).logSegments() : List.<LogSegment>of()) {
            for (RecordBatch batch : segment.log().batches()) {
                all.add(batch.baseOffset() + "@" + batch.partitionLeaderEpoch());
            }
        }
        return all;
    }

    List<Path> journal() {
        return JournalFile.paths(directory).stream().filter(Files::exists).toList();
    }

    @Override
    public void close() {
        disk.before = path -> { };
        disk.after = path -> { };
        flushers.close();
        logs.values().forEach(UnifiedLog::closeHandlers);
    }
}
