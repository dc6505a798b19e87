// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.common.OffsetAndEpoch;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Stores the offset and epoch of the last committed record that changed the metadata. The file is overwritten in place
 * and not flushed: an older value is still true, and a damaged one is ignored. Not thread-safe.
 *
 * <p>Release 4.3.1-3 reads and overwrites only the first line, and names any committed record there. The second line is
 * a seal: a checksum of the first line and the file's inode. It is void after such a write, and in a copy of the file.
 */
public final class CommitFile implements AutoCloseable {

    public static final String NAME = "rackspan-metadata-commit";

    private static final Logger LOG = LoggerFactory.getLogger(CommitFile.class);

    private final Path path;
    private final String clusterId;
    private RandomAccessFile file;
    private String inode;
    private boolean hasWarned;

    public CommitFile(Path directory, String clusterId) {
        this.path = directory.resolve(NAME);
        this.clusterId = clusterId;
    }

    Path path() {
        return path;
    }

    /** Empty if the file is missing, damaged or from another cluster. */
    public Optional<OffsetAndEpoch> read() {
        try {
            String text = Files.readString(path);
            String[] fields = text.split(" ");
            OffsetAndEpoch found = new OffsetAndEpoch(Long.parseLong(fields[0]), Integer.parseInt(fields[1]));
            return text.startsWith(line(found)) ? Optional.of(found) : Optional.empty();
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
            return Optional.empty();
        }
    }

    /** True if this release stored that record in this very file. */
    boolean isSealed(OffsetAndEpoch committed) {
        try {
            return Files.readString(path).startsWith(sealed(committed, readInode()));
        } catch (IOException e) {
            return false;
        }
    }

    void write(OffsetAndEpoch committed) {
        try {
            if (file == null) {
                file = new RandomAccessFile(path.toFile(), "rw");
                inode = readInode();
            }
            file.seek(0);
            file.write(sealed(committed, inode).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            warn(e);
        }
    }

    void delete() {
        close();
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            warn(e);
        }
    }

    private String line(OffsetAndEpoch committed) {
        String fields = committed.offset() + " " + committed.epoch() + " " + clusterId;
        return fields + " " + checksum(fields) + "\n";
    }

    private String sealed(OffsetAndEpoch committed, String fileId) {
        return line(committed) + checksum(line(committed) + fileId) + "\n";
    }

    /** The device is left out, because a reboot can change its number. */
    private String readInode() throws IOException {
        try {
            return Files.getAttribute(path, "unix:ino").toString();
        } catch (UnsupportedOperationException e) {
            return "";
        }
    }

    private static long checksum(String text) {
        CRC32C checksum = new CRC32C();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        return checksum.getValue();
    }

    private void warn(IOException e) {
        if (!hasWarned) {
            LOG.warn("Cannot update {}. This node may not notice if the controllers lose metadata.", path, e);
        }
        hasWarned = true;
    }

    @Override
    public void close() {
        Utils.closeQuietly(file, NAME);
        file = null;
    }
}
