// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.JournalFormat.Entry;
import io.rackspan.durable.JournalFormat.Owner;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Brings the loaded logs of a directory back to their durable ends. A crash at any point leaves it to be repeated. */
public final class Replay {

    private static final Logger LOG = LoggerFactory.getLogger(Replay.class);

    private Replay() { }

    /**
     * Appends what the logs lack, flushes them, and deletes the journal. Call it with all logs of the directory, before
     * anything judges their ends, observes them or changes them.
     */
    public static void run(Path directory, List<UnifiedLog> logs, LogDirFailureChannel failures) throws IOException {
        run(directory, logs, failures, Disk.REAL);
    }

    static void run(Path directory, List<UnifiedLog> logs, LogDirFailureChannel failures, Disk disk)
            throws IOException {
        List<Path> files = JournalFile.paths(directory).stream().filter(file -> !Files.notExists(file)).toList();
        Map<Owner, List<Entry>> entries = read(files).stream().collect(Collectors.groupingBy(Entry::owner));
        Map<UnifiedLog, List<Token>> tokens = new ConcurrentHashMap<>();
        try (Workers workers = new Workers()) {
            workers.run(logs, files.isEmpty() ? 1 : Tuning.PARALLEL_FLUSHES, log -> {
                tokens.put(log, Token.in(log.dir()));
                restore(log, tokens.get(log), entries, disk);
            });
        }
        if (failures.hasOfflineLogDir(directory.toString())) {
            return; // Some of its logs may not have been loaded.
        }
        for (Path file : files) {
            Files.delete(file);
        }
        if (!files.isEmpty()) {
            disk.forceEntries(directory);
        }
        for (UnifiedLog log : logs) {
            for (Token token : tokens.get(log)) {
                token.delete(log.dir().toPath());
            }
        }
    }

    private static List<Entry> read(List<Path> files) throws IOException {
        List<ByteBuffer> contents = new ArrayList<>();
        for (Path file : files) {
            // A channel would keep a direct buffer of the file's size.
            try (InputStream in = new FileInputStream(file.toFile())) {
                ByteBuffer content = ByteBuffer.wrap(in.readAllBytes());
                if (JournalFormat.hasOtherVersion(content)) {
                    LOG.warn("{} was written by a later release, and is not replayed. Records that the logs lack are "
                        + "fetched from other replicas.", file);
                }
                contents.add(content);
            }
        }
        return JournalFormat.read(contents);
    }

    private static void restore(UnifiedLog log, List<Token> tokens, Map<Owner, List<Entry>> entries, Disk disk)
            throws IOException {
        boolean isInJournal = false;
        for (Token token : tokens) {
            List<Entry> own =
                entries.get(new Owner(token, log.topicId().orElse(Uuid.ZERO_UUID), log.topicPartition().partition()));
            if (own != null) {
                new LogReplay(log, disk).append(own);
                isInJournal = true;
            }
        }
        // If only the process has crashed, the log is complete, but only in the page cache.
        if (isInJournal) {
            log.durable().flushAll(disk);
        }
    }

    /** Flushes what a crashed process has left in the page cache. Call it when the logs have been repaired. */
    public static void flush(List<UnifiedLog> logs) throws IOException {
        flush(logs, Disk.REAL);
    }

    static void flush(List<UnifiedLog> logs, Disk disk) throws IOException {
        List<UnifiedLog> unflushed = new ArrayList<>();
        for (UnifiedLog log : logs) {
            if (log.recoveryPoint() < log.logEndOffset()) {
                unflushed.add(log);
            } else if (log.logStartOffset() < log.logEndOffset()) {
                log.durable().markFlushed();
            }
        }
        try (Workers workers = new Workers()) {
            workers.run(unflushed, Tuning.PARALLEL_FLUSHES, log -> log.durable().flushAll(disk));
        }
    }
}
