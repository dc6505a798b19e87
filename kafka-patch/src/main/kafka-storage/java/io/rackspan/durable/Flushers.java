// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjLongConsumer;

/** The flushers of one broker. A log directory gets its thread when the first of its logs is turned on. */
public final class Flushers implements AutoCloseable {

    private final LogDirFailureChannel failures;
    private final Disk disk;
    private final int fileBytes;
    private final Map<String, GroupFlusher> byDirectory = new ConcurrentHashMap<>();
    private volatile ObjLongConsumer<String> afterRound = (directory, nanos) -> { };
    private boolean isClosed;

    public Flushers(LogDirFailureChannel failures) {
        this(failures, Disk.REAL, Tuning.FILE_BYTES);
    }

    Flushers(LogDirFailureChannel failures, Disk disk, int fileBytes) {
        this.failures = failures;
        this.disk = disk;
        this.fileBytes = fileBytes;
    }

    /**
     * Flushes what the log has, and all that is appended until it is {@link DurableLog#turnOff turned off}. This takes
     * the log's lock and does no I/O.
     *
     * @param afterFlush runs after each round with this log, on the flusher's thread, which holds no lock
     */
    public void turnOn(UnifiedLog log, Runnable afterFlush) {
        if (log.durable() != null) {
            log.durable().turnOn(this, afterFlush);
        }
    }

    synchronized GroupFlusher of(String directory) {
        return byDirectory.computeIfAbsent(directory, unused -> {
            GroupFlusher flusher = new GroupFlusher(directory, failures, disk, fileBytes,
                (path, nanos) -> afterRound.accept(path, nanos));
            if (isClosed) {
                flusher.close();
            }
            flusher.start();
            return flusher;
        });
    }

    /** Sets what is told of the directory and the nanoseconds of each round, on the flusher's thread. */
    public void onRound(ObjLongConsumer<String> listener) {
        afterRound = listener;
    }

    /** The bytes that were written to the directory's journal so far. It takes no lock. */
    public long journalBytes(String directory) {
        GroupFlusher flusher = byDirectory.get(directory);
        return flusher == null ? 0 : flusher.journalBytes();
    }

    /** The age of the directory's running round, or 0 if there is none. It takes no lock. */
    public long roundNanos(String directory) {
        GroupFlusher flusher = byDirectory.get(directory);
        return flusher == null ? 0 : flusher.roundNanos();
    }

    /** The time since the running round began or last made a log durable, or 0 if there is none. It takes no lock. */
    public long stalledNanos(String directory) {
        GroupFlusher flusher = byDirectory.get(directory);
        return flusher == null ? 0 : flusher.stalledNanos();
    }

    /** Leaves flushed segments and no journal, except in a directory that has failed. */
    @Override
    public void close() {
        List<CompletableFuture<Void>> stops;
        synchronized (this) {
            isClosed = true;
            stops = byDirectory.values().stream().map(GroupFlusher::close).toList();
        }
        stops.forEach(CompletableFuture::join);
    }
}
