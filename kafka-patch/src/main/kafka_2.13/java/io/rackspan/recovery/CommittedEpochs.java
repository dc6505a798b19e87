// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.common.CheckpointFile;
import org.apache.kafka.server.common.TopicIdPartition;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The latest leader epoch of each log in which a record was committed. A stored high watermark does not prove that,
 * because a backup can pair it with an older log whose end was truncated in between. That an epoch has a committed
 * record holds for every log with records of that epoch, whenever it was copied.
 */
public final class CommittedEpochs {

    static final String FILE_NAME = "rackspan-committed-epoch-checkpoint";

    private static final long STORE_MS = 5_000;
    private static final Logger LOG = LoggerFactory.getLogger(CommittedEpochs.class);

    private record Entry(TopicIdPartition id, int epoch) { }

    private static final class Format implements CheckpointFile.EntryFormatter<Entry> {

        @Override
        public String toString(Entry entry) {
            return entry.id.topicId() + " " + entry.id.partitionId() + " " + entry.epoch;
        }

        @Override
        public Optional<Entry> fromString(String line) {
            String[] words = line.split(" ");
            return words.length != 3 ? Optional.empty() : Optional.of(new Entry(
                new TopicIdPartition(Uuid.fromString(words[0]), Integer.parseInt(words[1])),
                Integer.parseInt(words[2])));
        }
    }

    private final Map<TopicPartition, Long> loadedHighWatermarks;
    private final Map<TopicIdPartition, Integer> loaded = new HashMap<>();

    /** The content of the files, by log directory. */
    private final Map<String, Set<Entry>> written = new HashMap<>();
    private volatile Supplier<Collection<UnifiedLog>> logs = List::of;

    /** Create it before the logs are loaded. */
    CommittedEpochs(Collection<String> directories, Map<TopicPartition, Long> loadedHighWatermarks) {
        this.loadedHighWatermarks = loadedHighWatermarks;
        for (String directory : directories) {
            try {
                if (new File(directory, FILE_NAME).exists()) {
                    checkpoint(directory).read().forEach(entry -> loaded.merge(entry.id, entry.epoch, Math::max));
                }
            } catch (IOException | IllegalArgumentException e) {
                LOG.warn("Cannot read {} in {}: {}. A recovery of diverging logs may wait for an operator.", FILE_NAME,
                    directory, e.toString());
            }
        }
    }

    /** Stores the epochs of these logs from now on. Call it when they are recovered. */
    public void track(Supplier<Collection<UnifiedLog>> all, Scheduler scheduler) {
        logs = all;
        scheduler.schedule("committed-epochs", this::store, STORE_MS, STORE_MS);
    }

    /** The offset after a record of the log's latest epoch that is known to have a committed one, or 0. */
    long end(UnifiedLog log) {
        long highWatermark = log.highWatermark();
        if (highWatermark > loadedHighWatermarks.getOrDefault(log.topicPartition(), 0L)) {
            return highWatermark;
        }
        int epoch = id(log).map(loaded::get).orElse(-1);
        return log.leaderEpochCache().epochEntries().stream()
            .filter(entry -> entry.epoch() == epoch && entry.startOffset() < log.logEndOffset())
            .mapToLong(entry -> entry.startOffset() + 1).findAny().orElse(0);
    }

    /** Writes only after a change. An outdated file is still true, so a failure is harmless. */
    synchronized void store() {
        Map<String, Set<Entry>> current = new HashMap<>();
        for (UnifiedLog log : logs.get()) {
            id(log).ifPresent(id -> log.leaderEpochCache().epochForOffset(end(log) - 1).ifPresent(epoch ->
                current.computeIfAbsent(log.parentDir(), unused -> new HashSet<>()).add(new Entry(id, epoch))));
        }
        current.forEach((directory, entries) -> {
            try {
                if (!entries.equals(written.get(directory))) {
                    checkpoint(directory).write(entries);
                    written.put(directory, entries);
                }
            } catch (IOException e) {
                LOG.debug("Cannot write {} in {}", FILE_NAME, directory, e);
            }
        });
    }

    private static Optional<TopicIdPartition> id(UnifiedLog log) {
        return log.topicId().map(id -> new TopicIdPartition(id, log.topicPartition().partition()));
    }

    private static CheckpointFile<Entry> checkpoint(String directory) throws IOException {
        return new CheckpointFile<>(new File(directory, FILE_NAME), 0, new Format());
    }
}
