// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The end offsets of all logs in one log directory, in a file. An append costs one small write, which outlives the
 * process. A log that is shorter at the next start has lost records. Like {@link DiskState}, the file is never flushed,
 * because a reboot ends the proof anyway. It is not mapped, because a page fault on a hung disk would keep the JVM from
 * its next safepoint, which stops the heartbeats too.
 *
 * <p>A restored backup must not pass as current. Entries are therefore keyed by the inodes of the file and of the log's
 * directory, and the file gets a new name at each start, so that copying a backup over it leaves two files.
 */
final class LogEnds {

    static final String PREFIX = ".rackspan_log_ends-";

    private static final Logger LOG = LoggerFactory.getLogger(LogEnds.class);

    /** An entry is a key and an offset. */
    private static final int ENTRY_BYTES = 2 * Long.BYTES;
    private static final long MISSING_KEY = 1;
    private static final long FREE_KEY = 0;
    private static final int NO_INDEX = -1;

    private final Path directory;
    private final BitSet used = new BitSet();
    private Path file;
    private int open;
    private boolean hasWarned;
    /** Null unless an entry is open. */
    private volatile FileChannel channel;
    private volatile boolean isAbandoned;

    /** The entry of one log. Use it only under that log's lock. */
    final class Entry {

        private final long key;
        /** NO_INDEX if the file has no entry, or once it is released. */
        private int index;

        private Entry(int index, long key) {
            this.index = index;
            this.key = key;
        }

        void set(long endOffset) {
            if (index != NO_INDEX) {
                overwrite(index, key, endOffset);
            }
        }

        /** @param isDeleted false if the next start has to find the log */
        void release(boolean isDeleted) {
            if (index != NO_INDEX) {
                if (isDeleted) {
                    overwrite(index, FREE_KEY, 0);
                }
                released(index, isDeleted);
                index = NO_INDEX;
            }
        }
    }

    /** Starts a new file, which counts once it is {@link #publish published}. */
    LogEnds(Path directory) {
        this.directory = directory;
        this.file = directory.resolve(".rackspan_log_ends.tmp");
        try {
            Files.write(file, new byte[0]);
        } catch (IOException e) {
            warn(e);
        }
    }

    /** The reason why these logs may be shorter than the previous process left them, if there is one. */
    static Optional<String> findLoss(Path directory, Collection<UnifiedLog> logs) {
        try {
            List<Path> files = files(directory);
            if (files.size() != 1) {
                return Optional.of(directory + " has no record of its log ends");
            }
            Map<Long, Long> ends = read(files.get(0));
            for (UnifiedLog log : logs) {
                Long end = ends.get(key(files.get(0), log));
                if (end == null || log.logEndOffset() < end) {
                    return Optional.of(log.dir() + (end == null ? " is not a log that the last process recorded"
                        : " ends at offset " + log.logEndOffset() + " instead of " + end));
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("the log ends in " + directory + " cannot be read: " + e);
        }
    }

    /** True if the previous process had these logs and no others, and none of them is shorter now. */
    static boolean recordsExactly(Path directory, Collection<UnifiedLog> logs) {
        try {
            return findLoss(directory, logs).isEmpty() && read(files(directory).get(0)).size() == logs.size();
        } catch (IOException e) {
            return false;
        }
    }

    /** The log ends by key, without the free entries. */
    private static Map<Long, Long> read(Path file) throws IOException {
        Map<Long, Long> ends = new HashMap<>();
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        while (bytes.remaining() >= ENTRY_BYTES) {
            ends.put(bytes.getLong(), bytes.getLong());
        }
        ends.remove(FREE_KEY);
        return ends;
    }

    /** If the file cannot grow, the log gets no entry, and the next start proves nothing. */
    synchronized Entry add(UnifiedLog log) {
        try {
            return add(key(file, log), log.logEndOffset());
        } catch (IOException e) {
            warn(e);
            return new Entry(NO_INDEX, FREE_KEY);
        }
    }

    /** Adds an entry that matches no log, so that a loss stays visible if this start is interrupted. */
    synchronized Entry addMissing() {
        try {
            return add(MISSING_KEY, 0);
        } catch (IOException e) {
            warn(e);
            DiskState.invalidate(List.of(directory.toString()));
            return new Entry(NO_INDEX, FREE_KEY);
        }
    }

    private Entry add(long key, long endOffset) throws IOException {
        if (channel == null) {
            channel = FileChannel.open(file, StandardOpenOption.WRITE);
        }
        try {
            int index = used.nextClearBit(0);
            write(index, key, endOffset);
            used.set(index);
            open++;
            return new Entry(index, key);
        } finally {
            closeIfUnused();
        }
    }

    /** Replaces the file of the previous process, such that a crash at any point leaves exactly one of the two. */
    synchronized void publish() throws IOException {
        List<Path> former = files(directory);
        try {
            for (Path name : former) {
                file = Files.move(file, name, StandardCopyOption.ATOMIC_MOVE);
            }
            file = Files.move(file, directory.resolve(PREFIX + Uuid.randomUuid()), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            warn(e);
            for (Path name : former) {
                Files.deleteIfExists(name);
            }
        }
    }

    private void write(int index, long key, long endOffset) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(ENTRY_BYTES).putLong(key).putLong(endOffset).flip();
        while (bytes.hasRemaining()) {
            channel.write(bytes, (long) index * ENTRY_BYTES + bytes.position());
        }
    }

    private void overwrite(int index, long key, long endOffset) {
        if (!isAbandoned) {
            try {
                write(index, key, endOffset);
            } catch (IOException e) {
                abandon(e);
            }
        }
    }

    /** An outdated end would hide a later loss. Deleting either of the two files ends the proof. */
    private synchronized void abandon(IOException cause) {
        warn(cause);
        DiskState.invalidate(List.of(directory.toString()));
        isAbandoned = file.toFile().delete() || Files.notExists(file);
    }

    private synchronized void released(int index, boolean isDeleted) {
        used.set(index, !isDeleted);
        open--;
        closeIfUnused();
    }

    /** Closes the file with its last log, so that a failed disk can be unmounted. */
    private void closeIfUnused() {
        if (open == 0) {
            Utils.closeQuietly(channel, file.toString());
            channel = null;
        }
    }

    private void warn(IOException e) {
        if (hasWarned) {
            return;
        }
        hasWarned = true;
        LOG.warn("Cannot record log ends in {}: {}. After a crash of this broker, protected partitions may wait for "
            + "all of their replicas.", directory, e.toString());
    }

    private static long key(Path file, UnifiedLog log) throws IOException {
        String identity = log.topicPartition() + " " + inode(log.dir().toPath()) + " " + inode(file);
        return UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits();
    }

    private static Object inode(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.filter(path -> path.getFileName().toString().startsWith(PREFIX)).toList();
        }
    }
}
