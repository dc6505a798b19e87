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
 * Stores the offset and epoch of the last metadata record that a node knows to be committed. The file is overwritten in
 * place and not flushed: an older value is still true, and a damaged one is ignored. Not thread-safe.
 */
final class CommitFile implements AutoCloseable {

    static final String NAME = "rackspan-metadata-commit";

    private static final Logger LOG = LoggerFactory.getLogger(CommitFile.class);

    private final Path path;
    private final String clusterId;
    private RandomAccessFile file;
    private boolean hasWarned;

    CommitFile(Path directory, String clusterId) {
        this.path = directory.resolve(NAME);
        this.clusterId = clusterId;
    }

    Path path() {
        return path;
    }

    /** Empty if the file is missing, damaged or from another cluster. */
    Optional<OffsetAndEpoch> read() {
        try {
            String text = Files.readString(path);
            String[] fields = text.split(" ");
            OffsetAndEpoch found = new OffsetAndEpoch(Long.parseLong(fields[0]), Integer.parseInt(fields[1]));
            return text.startsWith(line(found)) ? Optional.of(found) : Optional.empty();
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
            return Optional.empty();
        }
    }

    void write(OffsetAndEpoch committed) {
        try {
            if (file == null) {
                file = new RandomAccessFile(path.toFile(), "rw");
            }
            file.seek(0);
            file.write(line(committed).getBytes(StandardCharsets.UTF_8));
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
        CRC32C checksum = new CRC32C();
        checksum.update(fields.getBytes(StandardCharsets.UTF_8));
        return fields + " " + checksum.getValue() + "\n";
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
