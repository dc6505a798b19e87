// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Function;

/**
 * The ends of all logs of a broker, in shared memory. A volume that goes back in time takes every file on it along, so
 * only a record elsewhere shows that its logs are shorter than the last process left them. An append costs two stores.
 *
 * <p>Each process has a new file with a random name, which {@link DiskState} records. Everybody can write to the
 * folder, so a file counts only if it belongs to the broker's user. A failure removes the file, and so the proof.
 */
public final class MemoryEnds {

    static final Path SHARED_MEMORY = Path.of("/dev/shm");

    private static final Logger LOG = LoggerFactory.getLogger(MemoryEnds.class);
    private static final String PREFIX = "rackspan-";

    /** An entry has a topic id, a partition, the leader epoch of the last record and the end offset. */
    private static final int PARTITION = 16;
    private static final int EPOCH = 20;
    private static final int END = 24;
    private static final int ENTRY_BYTES = 32;
    private static final int CHUNK_BYTES = 4096;
    private static final int NO_EPOCH = -1;

    private final Deque<ByteBuffer> free = new ArrayDeque<>();
    /** Null if there is no file. */
    private Path file;

    /** The entry of one log. Use it only under that log's lock. */
    final class Entry {

        private final UnifiedLog log;
        /** Null unless the log is the broker's current replica. */
        private ByteBuffer bytes;

        private Entry(UnifiedLog log) {
            this.log = log;
            afterRename();
        }

        void afterAppend(long endOffset) {
            set(endOffset, log.latestEpoch().orElse(NO_EPOCH));
        }

        void set(long endOffset) {
            set(endOffset, epochBefore(log, endOffset));
        }

        private void set(long endOffset, int epoch) {
            if (bytes != null) {
                bytes.putInt(EPOCH, epoch).putLong(END, endOffset);
            }
        }

        /** A future log becomes the replica by a change of its name, and a deleted or stray one stops being it. */
        void afterRename() {
            boolean isCurrent = log.dir().getName().equals(UnifiedLog.logDirName(log.topicPartition()));
            if (isCurrent && bytes == null) {
                bytes = take();
                set(log.logEndOffset());
                Uuid topic = log.topicId().orElse(Uuid.ZERO_UUID);
                bytes.putInt(PARTITION, log.topicPartition().partition()).putLong(0, topic.getMostSignificantBits())
                    .putLong(Long.BYTES, topic.getLeastSignificantBits());
            } else if (!isCurrent && bytes != null) {
                give(bytes.put(0, new byte[ENTRY_BYTES]));
                bytes = null;
            }
        }
    }

    /** Records nothing. */
    MemoryEnds() { }

    /** @param directory the id of one of the broker's log directories, which keeps brokers on one machine apart */
    MemoryEnds(Path folder, Uuid directory) {
        try {
            file = Files.createFile(folder.resolve(PREFIX + directory + "." + Uuid.randomUuid()),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } catch (IOException | UnsupportedOperationException e) {
            warn(folder, e);
        }
    }

    /** The name of the file, or an empty string. */
    synchronized String name() {
        return file == null ? "" : file.getFileName().toString();
    }

    Entry add(UnifiedLog log) {
        return new Entry(log);
    }

    /** The reason why the logs may lack records of the process whose file had that name, if there is one. */
    synchronized Optional<String> findLoss(String name, MetadataImage image, int brokerId,
                                           Function<TopicPartition, UnifiedLog> logs) {
        if (file == null || !name.matches(PREFIX + "[\\w.-]+")) {
            return Optional.of("it has no record of its log ends in shared memory");
        }
        Path former = file.resolveSibling(name);
        try {
            PosixFileAttributes found =
                Files.readAttributes(former, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            if (!found.isRegularFile() || !found.owner().equals(Files.getOwner(file))) {
                return Optional.of(former + " is not a file of the broker's user");
            }
            ByteBuffer entries = ByteBuffer.wrap(Files.readAllBytes(former));
            Optional<String> loss = Optional.empty();
            for (int at = 0; at + ENTRY_BYTES <= entries.limit() && loss.isEmpty(); at += ENTRY_BYTES) {
                loss = findLoss(entries.slice(at, ENTRY_BYTES), image, brokerId, logs);
            }
            return loss;
        } catch (IOException e) {
            return Optional.of("its log ends in shared memory cannot be read: " + e);
        }
    }

    private static Optional<String> findLoss(ByteBuffer entry, MetadataImage image, int brokerId,
                                             Function<TopicPartition, UnifiedLog> logs) {
        Uuid topic = new Uuid(entry.getLong(0), entry.getLong(Long.BYTES));
        PartitionRegistration partition = image.topics().getPartition(topic, entry.getInt(PARTITION));
        long end = entry.getLong(END);
        if (partition == null || !Replicas.contains(partition.replicas, brokerId) || end == 0) {
            return Optional.empty();
        }
        TopicPartition name = new TopicPartition(image.topics().getTopic(topic).name(), entry.getInt(PARTITION));
        UnifiedLog log = logs.apply(name);
        // An older log can be longer, if it has records that were truncated later.
        boolean isKept = log != null && log.topicId().equals(Optional.of(topic)) && log.logEndOffset() >= end
            && (log.logStartOffset() >= end || epochBefore(log, end) == entry.getInt(EPOCH));
        return isKept ? Optional.empty()
            : Optional.of(name + " lacks offset " + (end - 1) + " of leader epoch " + entry.getInt(EPOCH));
    }

    private static int epochBefore(UnifiedLog log, long offset) {
        return log.leaderEpochCache().epochForOffset(offset - 1).orElse(NO_EPOCH);
    }

    /** Deletes the files of earlier processes with these log directories. Call it once {@link #name} is recorded. */
    synchronized void deleteFormer(Collection<Uuid> directories) {
        if (file == null) {
            return;
        }
        try (DirectoryStream<Path> all = Files.newDirectoryStream(file.getParent(), other -> !other.equals(file)
                && directories.stream().anyMatch(id -> other.getFileName().toString().startsWith(PREFIX + id)))) {
            all.forEach(other -> other.toFile().delete());
        } catch (IOException e) {
            LOG.info("Cannot delete the log ends of earlier processes in {}: {}", file.getParent(), e.toString());
        }
    }

    synchronized void delete() {
        if (file != null) {
            file.toFile().delete();
            file = null;
        }
    }

    private synchronized ByteBuffer take() {
        if (free.isEmpty() && file != null) {
            try {
                grow();
            } catch (IOException e) {
                warn(file, e);
                delete();
            }
        }
        return free.isEmpty() ? ByteBuffer.allocate(ENTRY_BYTES) : free.pop();
    }

    private synchronized void give(ByteBuffer entry) {
        free.push(entry);
    }

    private void grow() throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS)) {
            long start = channel.size();
            // A store to a page that was never written would kill the process if the file system is full.
            ByteBuffer zeros = ByteBuffer.allocate(CHUNK_BYTES);
            while (zeros.hasRemaining()) {
                channel.write(zeros, start + zeros.position());
            }
            ByteBuffer chunk = channel.map(FileChannel.MapMode.READ_WRITE, start, CHUNK_BYTES);
            for (int at = 0; at < CHUNK_BYTES; at += ENTRY_BYTES) {
                free.add(chunk.slice(at, ENTRY_BYTES));
            }
        }
    }

    private static void warn(Path path, Exception e) {
        LOG.warn("Cannot record log ends in {}: {}. After a crash of this broker, partitions may wait for all of "
            + "their replicas. Give the broker a writable {}.", path, e.toString(), SHARED_MEMORY);
    }
}
