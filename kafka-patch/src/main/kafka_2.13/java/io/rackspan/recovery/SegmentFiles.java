// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.storage.internals.log.LogFileUtils;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Comparator;

/** Inspects the end of a closed segment without loading it, by reading the last few batch headers. */
final class SegmentFiles {

    /** Positions in a batch, from Kafka's record format. The length counts the bytes that follow it. */
    private static final int AFTER_LENGTH = 12;
    private static final int MAGIC = 16;
    private static final int LAST_OFFSET_DELTA = 23;

    private SegmentFiles() { }

    /** The offset after the last complete batch of the newest segment, or -1 if no segment can be read. */
    static long endOffset(File folder) {
        File segment = newest(folder);
        if (segment == null) {
            return -1;
        }
        try {
            return endOfSegment(segment);
        } catch (IOException | NumberFormatException e) {
            return -1;
        }
    }

    /** The offset after the last complete batch of a segment that is closed. */
    static long endOfSegment(File segment) throws IOException {
        try (RandomAccessFile log = new RandomAccessFile(segment, "r")) {
            return seekAfterLastBatch(segment, log);
        }
    }

    /**
     * Makes Kafka recover the newest segment if it ends before that offset, or not with a complete batch. This deletes
     * its offset index, because a missing index is Kafka's only reason to recover a segment after a clean shutdown.
     *
     * @return true if the segment is damaged
     */
    static boolean requestRecoveryIfDamaged(File folder, long expectedEndOffset) throws IOException {
        File segment = newest(folder);
        if (segment == null) {
            return false;
        }
        try (RandomAccessFile log = new RandomAccessFile(segment, "r")) {
            if (seekAfterLastBatch(segment, log) >= expectedEndOffset && log.getFilePointer() == log.length()) {
                return false;
            }
        }
        Files.deleteIfExists(index(segment).toPath());
        return true;
    }

    private static File newest(File folder) {
        File[] segments = folder.listFiles((unused, name) -> name.matches("\\d{20}\\" + LogFileUtils.LOG_FILE_SUFFIX));
        return segments == null ? null : Arrays.stream(segments).max(Comparator.comparing(File::getName)).orElse(null);
    }

    private static File index(File segment) {
        return LogFileUtils.offsetIndexFile(segment.getParentFile(), LogFileUtils.offsetFromFile(segment));
    }

    /** Moves the file pointer behind the last complete batch, and returns the offset after that batch. */
    private static long seekAfterLastBatch(File segment, RandomAccessFile log) throws IOException {
        long end = LogFileUtils.offsetFromFile(segment);
        long indexed = lastIndexedPosition(index(segment));
        long position = indexed > 0 && indexed < log.length() ? indexed : 0;
        while (position + AFTER_LENGTH <= log.length()) {
            log.seek(position);
            long offset = log.readLong();
            long next = position + AFTER_LENGTH + log.readInt();
            if (next <= position + MAGIC || next > log.length()) {
                break;
            }
            log.seek(position + MAGIC);
            // Before format 2, the first field is already the last offset.
            boolean hasDelta = log.readByte() >= 2;
            log.seek(position + LAST_OFFSET_DELTA);
            end = offset + (hasDelta ? log.readInt() : 0) + 1;
            position = next;
        }
        log.seek(position);
        return end;
    }

    private static long lastIndexedPosition(File file) throws IOException {
        if (file.length() < Integer.BYTES) {
            return 0;
        }
        try (RandomAccessFile index = new RandomAccessFile(file, "r")) {
            index.seek(index.length() - Integer.BYTES);
            return index.readInt();
        }
    }
}
