// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.LogSegment;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Copies of the unflushed tails of one directory's logs, in two files that are overwritten in turn. When one is full,
 * the segments that it covers are flushed in the background, which frees it. Only the flusher's thread uses this class.
 */
final class Journal {

    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    private final Path directory;
    private final Disk disk;
    private final Workers workers;
    private final Consumer<Throwable> onFailure;
    private final Set<LogSegment> covered = new HashSet<>();
    private JournalFile current;
    private JournalFile other;

    /** Completes with true when the other file may be overwritten, and with false if it never may. */
    private CompletableFuture<Boolean> otherIsFree = CompletableFuture.completedFuture(true);
    private long switchedNanos = System.nanoTime();

    /** Records that are left in a reused file cannot pose as the next group, because no client knows its number. */
    private long sequence = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE / 2);
    private ByteBuffer group = ByteBuffer.allocate(0);
    private boolean isAbandoned;
    private volatile long writtenBytes;

    /** @param onFailure is told of a failed flush in the background */
    Journal(Path directory, Disk disk, int fileBytes, Workers workers, Consumer<Throwable> onFailure) {
        this.directory = directory;
        this.disk = disk;
        this.workers = workers;
        this.onFailure = onFailure;
        this.current = new JournalFile(JournalFile.paths(directory).get(0), disk, fileBytes);
        this.other = new JournalFile(JournalFile.paths(directory).get(1), disk, fileBytes);
    }

    /** The size of all groups so far. Any thread may call it. */
    long writtenBytes() {
        return writtenBytes;
    }

    /** Makes tails durable with one write, and returns those whose segments have to be flushed instead. */
    List<Tail> write(List<Tail> tails) throws IOException {
        int bytes = JournalFormat.GROUP_HEADER_BYTES;
        int fitting = 0;
        while (fitting < tails.size() && bytes + entryBytes(tails.get(fitting)) <= Tuning.GROUP_BYTES) {
            bytes += entryBytes(tails.get(fitting++));
        }
        if (fitting == 0 || isAbandoned || !makeRoom(JournalFormat.padded(bytes))) {
            return tails;
        }
        List<Tail> refused = new ArrayList<>(tails.subList(fitting, tails.size()));
        JournalFormat.beginGroup(group);
        for (int i = 0; i < fitting; i++) {
            if (!copy(tails.get(i))) {
                refused.add(tails.get(i));
            }
        }
        JournalFormat.endGroup(group, sequence++);
        return append() ? refused : tails;
    }

    private static int entryBytes(Tail tail) {
        return JournalFormat.ENTRY_HEADER_BYTES + (int) tail.bytes();
    }

    private boolean makeRoom(int bytes) {
        if (!current.makeRoom(bytes) && !(switchFiles(false) && current.makeRoom(bytes))) {
            return false;
        }
        if (group.capacity() < bytes) {
            group = JournalFile.aligned(Math.min(Tuning.GROUP_BYTES, 4 * bytes));
        }
        return true;
    }

    /** False if the log was truncated or closed meanwhile. */
    private boolean copy(Tail tail) throws IOException {
        int start = group.position();
        Tail.Point from = tail.from();
        JournalFormat.beginEntry(group, tail.owner(), from.end().messageOffset, from.epoch(), (int) tail.bytes());
        try {
            Utils.readFullyOrFail(from.segment().log().channel(), group.limit(start + entryBytes(tail)),
                from.end().relativePositionInSegment, "the tail of a log");
            covered.add(from.segment());
            return true;
        } catch (EOFException | ClosedChannelException e) {
            group.position(start);
            return false;
        } finally {
            group.limit(group.capacity());
        }
    }

    /** A file system that copies on write needs space even for an overwrite. The journal is then not used again. */
    private boolean append() throws IOException {
        try {
            current.append(group);
            writtenBytes += group.limit();
            return true;
        } catch (IOException e) {
            if (disk.freeBytes(directory) >= Tuning.GROUP_BYTES) {
                throw e;
            }
            LOG.warn("Cannot write the journal in {}, because the disk is full: {}. Until the broker is restarted, "
                + "logs are flushed one by one, which is slower.", directory, e.toString());
            isAbandoned = true;
            return false;
        }
    }

    /** Deletes the current file in the background if it has been in use for too long. */
    void expire(long nowNanos) {
        if (nowNanos - switchedNanos > Tuning.FILE_NANOS) {
            switchFiles(true);
        }
    }

    private boolean switchFiles(boolean deletes) {
        if (!otherIsFree.getNow(false) || !current.exists() && !other.exists()) {
            return false;
        }
        JournalFile full = current;
        List<LogSegment> segments = List.copyOf(covered);
        covered.clear();
        current = other;
        current.rewind();
        other = full;
        switchedNanos = System.nanoTime();
        otherIsFree = CompletableFuture.supplyAsync(() -> free(full, segments, deletes), workers.pool());
        return true;
    }

    private boolean free(JournalFile file, List<LogSegment> segments, boolean deletes) {
        try {
            workers.run(segments, Tuning.BACKGROUND_FLUSHES, disk::flush);
            if (deletes) {
                file.delete();
            }
            return true;
        } catch (Throwable e) {
            onFailure.accept(e);
            return false;
        }
    }

    /** Flushes the segments that depend on the journal, and deletes it. */
    void remove() throws IOException {
        if (otherIsFree.join()) {
            workers.run(List.copyOf(covered), Tuning.PARALLEL_FLUSHES, disk::flush);
            other.delete();
            current.delete();
        }
    }

    /** Keeps the files for the next start. */
    void close() {
        otherIsFree.join();
        current.close();
        other.close();
    }
}
