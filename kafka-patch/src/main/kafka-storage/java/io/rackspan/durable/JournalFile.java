// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.DirectorySpace;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * One of the two files of a {@link Journal}. It grows in steps of zeros, which groups then overwrite. An overwrite
 * needs no space and changes no metadata of the file system, so it costs one write and one flush of the device.
 */
final class JournalFile {

    private static final Logger LOG = LoggerFactory.getLogger(JournalFile.class);
    private static final String PREFIX = ".rackspan_journal-";
    private static final ByteBuffer ZEROS = aligned(Tuning.STEP_BYTES);

    private final Path path;
    private final Path directory;
    private final Disk disk;
    private final int maxBytes;

    /** Null unless this process has created the file. */
    private FileChannel channel;
    private boolean isListed;
    private boolean hasWarned;
    private int size;
    private int position;
    private long foundNanos = System.nanoTime();

    JournalFile(Path path, Disk disk, int maxBytes) {
        this.path = path;
        this.directory = path.getParent();
        this.disk = disk;
        this.maxBytes = maxBytes;
    }

    static List<Path> paths(Path directory) {
        return List.of(directory.resolve(PREFIX + 0), directory.resolve(PREFIX + 1));
    }

    /** A buffer for direct I/O. */
    static ByteBuffer aligned(int bytes) {
        return ByteBuffer.allocateDirect(bytes + JournalFormat.BLOCK_BYTES).alignedSlice(JournalFormat.BLOCK_BYTES)
            .slice(0, bytes);
    }

    boolean exists() {
        return channel != null;
    }

    /** False if the file is full and cannot grow, or if somebody has deleted it. */
    boolean makeRoom(int bytes) {
        long nowNanos = System.nanoTime();
        if (nowNanos - foundNanos >= Tuning.LOOKUP_NANOS) {
            if (isMissing()) {
                return false;
            }
            foundNanos = nowNanos;
        }
        try {
            while (size - position < bytes) {
                if (!mayGrow(bytes)) {
                    return false;
                }
                if (channel == null) {
                    create();
                } else {
                    writeFully(ZEROS.duplicate(), size);
                }
                size += Tuning.STEP_BYTES;
            }
            return true;
        } catch (IOException e) {
            if (!hasWarned) {
                LOG.warn("Cannot extend {}: {}. Logs that do not fit are flushed one by one, which is slower.", path,
                    e.toString());
            }
            hasWarned = true;
            return false;
        }
    }

    private boolean isMissing() {
        return channel != null && Files.notExists(path);
    }

    /** The journal takes no space from the reserve, or from the margin in which the broker warns of a full disk. */
    private boolean mayGrow(int bytes) {
        long limit = Math.min(maxBytes, directory.toFile().getTotalSpace() / Tuning.VOLUME_PARTS);
        DirectorySpace space = DirectorySpace.of(directory.toString());
        long kept = Math.max(Tuning.MIN_FREE_BYTES, space == null ? 0 : 2 * space.state().reserveBytes());
        return Math.max(position + bytes, size + Tuning.STEP_BYTES) <= limit
            && disk.freeBytes(directory) - Tuning.STEP_BYTES >= kept;
    }

    /** Never overwrites the file of another process, which may not have been replayed. */
    private void create() throws IOException {
        Files.createFile(path);
        try {
            if (!beginDirect()) {
                channel = FileChannel.open(path, StandardOpenOption.WRITE);
                writeFully(ZEROS.duplicate(), 0);
            }
        } catch (IOException e) {
            close();
            Files.deleteIfExists(path);
            throw e;
        }
    }

    /** Some file systems refuse direct I/O when the file is opened, and those with larger blocks at the first write. */
    private boolean beginDirect() {
        try {
            // Naming the class in the source causes a compiler warning that cannot be suppressed.
            Object direct = Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
            channel = FileChannel.open(path, StandardOpenOption.WRITE, (OpenOption) direct);
            writeFully(ZEROS.duplicate().limit(JournalFormat.BLOCK_BYTES), 0);
            writeFully(ZEROS.duplicate(), 0);
            return true;
        } catch (IOException | ReflectiveOperationException | UnsupportedOperationException e) {
            LOG.debug("{} is written through the page cache: {}", path, e.toString());
            close();
            return false;
        }
    }

    /** Writes and flushes a group for which there is room. */
    void append(ByteBuffer group) throws IOException {
        writeFully(group, position);
        disk.force(path, channel);
        if (!isListed) {
            disk.forceEntries(directory);
            isListed = true;
        }
        position += group.limit();
    }

    private void writeFully(ByteBuffer bytes, int start) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes, start + bytes.position());
        }
    }

    /** Call it when the entries are no longer needed. */
    void rewind() {
        position = 0;
        if (isMissing()) {
            close();
        }
    }

    void delete() throws IOException {
        if (channel != null) {
            close();
            Files.deleteIfExists(path);
        }
    }

    void close() {
        Utils.closeQuietly(channel, path.toString());
        channel = null;
        isListed = false;
        size = 0;
        position = 0;
    }
}
