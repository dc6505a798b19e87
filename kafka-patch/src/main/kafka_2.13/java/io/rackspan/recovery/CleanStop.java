// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.utils.Crc32C;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;

/**
 * Ties Kafka's marker of a clean shutdown to the logs of that moment. The backup of a running broker has no marker, so
 * copying it over the files leaves the newer marker beside older logs and their matching checkpoints. A file that such
 * a backup lacks too therefore has the marker's broker epoch and a checksum of the recovery points, which are the log
 * ends.
 */
final class CleanStop {

    static final String FILE_NAME = ".rackspan_clean_stop";

    private static final Logger LOG = LoggerFactory.getLogger(CleanStop.class);

    private CleanStop() { }

    /** Call it after Kafka has closed the logs. */
    static void record(Collection<String> directories) {
        for (String directory : directories) {
            try {
                if (new CleanShutdownFileHandler(directory).exists()) {
                    Files.writeString(Path.of(directory, FILE_NAME), epoch(directory) + " " + checksum(directory));
                }
            } catch (IOException e) {
                LOG.warn("Cannot write {} in {}: {}", FILE_NAME, directory, e.toString());
            }
        }
    }

    /** Removes the markers that do not match the logs, and returns false if there was one. Call it before loading. */
    static boolean verify(Collection<String> directories) {
        boolean holds = true;
        for (String directory : directories) {
            try {
                if (isContradicted(directory)) {
                    LOG.warn("{} in {} has changed since the clean shutdown. The logs may be older, so the shutdown "
                        + "counts as unclean.", Checkpoints.RECOVERY_POINTS, directory);
                    holds = false;
                    DiskState.invalidate(directories);
                    new CleanShutdownFileHandler(directory).delete();
                }
                Files.deleteIfExists(Path.of(directory, FILE_NAME));
            } catch (Exception e) {
                LOG.warn("Cannot check {} in {}: {}. The shutdown counts as unclean.", FILE_NAME, directory,
                    e.toString());
                holds = false;
            }
        }
        return holds;
    }

    /** Another build may have run since the file was written. {@link Checkpoints} covers missing recovery points. */
    private static boolean isContradicted(String directory) throws IOException {
        Path file = Path.of(directory, FILE_NAME);
        if (!Files.exists(file) || Files.notExists(Path.of(directory, Checkpoints.RECOVERY_POINTS))) {
            return false;
        }
        String[] recorded = Files.readString(file).split(" ");
        return recorded.length == 2 && recorded[0].equals("" + epoch(directory))
            && !recorded[1].equals("" + checksum(directory));
    }

    /** The broker epoch in Kafka's marker, or -1. */
    static long epoch(String directory) {
        CleanShutdownFileHandler marker = new CleanShutdownFileHandler(directory);
        return marker.exists() ? marker.read().orElse(-1) : -1;
    }

    private static long checksum(String directory) throws IOException {
        byte[] points = Files.readAllBytes(Path.of(directory, Checkpoints.RECOVERY_POINTS));
        return Crc32C.compute(points, 0, points.length);
    }
}
