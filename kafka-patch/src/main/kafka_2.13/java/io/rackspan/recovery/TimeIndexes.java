// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.storage.internals.log.LogFileUtils;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Finds time indexes whose last entry a power cut has zeroed. Kafka writes that entry when it closes or rolls a
 * segment, and does not flush it if the records are flushed already. It would then date the segment to 1970, and
 * retention would delete it.
 */
final class TimeIndexes {

    private static final int ENTRY_BYTES = 12;

    /** Indexes that are this much older than a log's newest one are not read. Linux writes back within 30 s. */
    private static final long WRITE_BACK_MS = TimeUnit.MINUTES.toMillis(10);

    private TimeIndexes() { }

    /**
     * Makes Kafka rebuild the indexes of such segments, by deleting their offset indexes.
     *
     * @param recoveredFrom the offset from whose segment on Kafka recovers the log anyway, if it does
     * @return true if an index is damaged
     */
    static boolean requestRecoveryIfDamaged(File folder, OptionalLong recoveredFrom) throws IOException {
        File[] files = folder.listFiles((unused, name) -> name.matches("\\d{20}\\.timeindex"));
        if (files == null || files.length == 0) {
            return false;
        }
        Arrays.sort(files, Comparator.reverseOrder());
        long oldest = files[0].lastModified() - WRITE_BACK_MS;
        List<File> trusted = Arrays.stream(files)
            .filter(file -> LogFileUtils.offsetFromFile(file) <= recoveredFrom.orElse(Long.MAX_VALUE))
            .skip(recoveredFrom.isPresent() ? 1 : 0).takeWhile(file -> file.lastModified() >= oldest).toList();
        boolean isDamaged = false;
        for (File file : trusted) {
            if (endsWithZeros(file)) {
                Files.deleteIfExists(LogFileUtils.offsetIndexFile(folder, LogFileUtils.offsetFromFile(file)).toPath());
                isDamaged = true;
            }
        }
        return isDamaged;
    }

    private static boolean endsWithZeros(File file) throws IOException {
        try (RandomAccessFile index = new RandomAccessFile(file, "r")) {
            if (index.length() < ENTRY_BYTES) {
                return false;
            }
            index.seek(index.length() - ENTRY_BYTES);
            return index.readLong() == 0 && index.readInt() == 0;
        }
    }
}
