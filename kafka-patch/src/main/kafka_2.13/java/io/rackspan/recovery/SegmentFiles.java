// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.storage.internals.log.LogFileUtils;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.util.Arrays;
import java.util.Comparator;

/** Finds the end of a cleanly closed log without loading it, by reading the last few batch headers. */
final class SegmentFiles {

    /** Positions in a batch, from Kafka's record format. The length counts the bytes that follow it. */
    private static final int AFTER_LENGTH = 12;
    private static final int MAGIC = 16;
    private static final int LAST_OFFSET_DELTA = 23;

    private SegmentFiles() { }

    /** The offset after the last complete batch of the newest segment, or -1 if no segment can be read. */
    static long endOffset(File folder) {
        File[] segments = folder.listFiles((unused, name) -> name.matches("\\d{20}\\" + LogFileUtils.LOG_FILE_SUFFIX));
        if (segments == null || segments.length == 0) {
            return -1;
        }
        File newest = Arrays.stream(segments).max(Comparator.comparing(File::getName)).orElseThrow();
        try (RandomAccessFile log = new RandomAccessFile(newest, "r")) {
            long baseOffset = LogFileUtils.offsetFromFile(newest);
            long indexed = lastIndexedPosition(LogFileUtils.offsetIndexFile(folder, baseOffset));
            return endOffset(log, indexed > 0 && indexed < log.length() ? indexed : 0, baseOffset);
        } catch (IOException | NumberFormatException e) {
            return -1;
        }
    }

    private static long endOffset(RandomAccessFile log, long from, long baseOffset) throws IOException {
        long end = baseOffset;
        long position = from;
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
