// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.ByteBufferUnmapper;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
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
 * The end offsets of all logs in one log directory, in a memory-mapped file. An append costs one store, which outlives
 * the process. A log that is shorter at the next start has lost records. Like {@link DiskState}, the file is never
 * flushed, because a reboot ends the proof anyway.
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
    private static final int CHUNK_BYTES = 4096;
    private static final int ENTRIES_PER_CHUNK = CHUNK_BYTES / ENTRY_BYTES;

    private final Path directory;
    private final Map<Integer, MappedByteBuffer> chunks = new HashMap<>();
    private final BitSet used = new BitSet();
    private Path file;
    private int open;

    /** The entry of one log. Use it only under that log's lock. */
    final class Entry {

        private final int index;

        /** Null if there is no entry, or once it is released. */
        private ByteBuffer bytes;

        private Entry(int index, ByteBuffer bytes) {
            this.index = index;
            this.bytes = bytes;
        }

        void set(long endOffset) {
            if (bytes != null) {
                bytes.putLong(Long.BYTES, endOffset);
            }
        }

        /** @param isDeleted false if the next start has to find the log */
        void release(boolean isDeleted) {
            if (bytes != null) {
                if (isDeleted) {
                    bytes.putLong(0, 0);
                }
                bytes = null;
                released(index, isDeleted);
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
        ends.remove(0L);
        return ends;
    }

    /** If the file cannot grow, the log gets no entry, and the next start proves nothing. */
    synchronized Entry add(UnifiedLog log) {
        try {
            return add(key(file, log), log.logEndOffset());
        } catch (IOException e) {
            warn(e);
            return new Entry(-1, null);
        }
    }

    /** Adds an entry that matches no log, so that a loss stays visible if this start is interrupted. */
    synchronized Entry addMissing() {
        try {
            return add(MISSING_KEY, 0);
        } catch (IOException e) {
            warn(e);
            DiskState.invalidate(List.of(directory.toString()));
            return new Entry(-1, null);
        }
    }

    private Entry add(long key, long endOffset) throws IOException {
        int index = used.nextClearBit(0);
        ByteBuffer chunk = chunk(index / ENTRIES_PER_CHUNK);
        ByteBuffer bytes = chunk.slice(index % ENTRIES_PER_CHUNK * ENTRY_BYTES, ENTRY_BYTES);
        bytes.putLong(Long.BYTES, endOffset).putLong(0, key);
        used.set(index);
        open++;
        return new Entry(index, bytes);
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

    private MappedByteBuffer chunk(int number) throws IOException {
        if (!chunks.containsKey(number)) {
            long position = (long) number * CHUNK_BYTES;
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                // A store into a sparse file would fail on a full disk, and not with an IOException.
                if (channel.size() < position + CHUNK_BYTES) {
                    Utils.writeFully(channel.position(position), ByteBuffer.allocate(CHUNK_BYTES));
                }
                chunks.put(number, channel.map(FileChannel.MapMode.READ_WRITE, position, CHUNK_BYTES));
            }
        }
        return chunks.get(number);
    }

    /** Unmaps the file with its last log, so that a failed disk can be unmounted. */
    private synchronized void released(int index, boolean isDeleted) {
        used.set(index, !isDeleted);
        if (--open == 0) {
            for (MappedByteBuffer chunk : chunks.values()) {
                Utils.closeQuietly(() -> ByteBufferUnmapper.unmap(file.toString(), chunk), file.toString());
            }
            chunks.clear();
        }
    }

    private void warn(IOException e) {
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
