// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.utils.Crc32C;
import org.apache.kafka.storage.internals.log.LogFileUtils;

import io.rackspan.storage.ValidGaps.Gap;

import java.io.File;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;

/**
 * The flushed segments of one log with their sizes, in a file of the partition's directory. A segment leaves the list
 * before Kafka removes or shortens it, so one that is missing or shorter at the next start has lost records.
 *
 * @param segments in the order of their offsets
 * @param damage   the offsets whose records are known to be missing or corrupt
 */
public record SegmentList(List<Entry> segments, List<Gap> damage) {

    /**
     * Stock Kafka and earlier releases remove files with this suffix when they load a log, so the list cannot outlive
     * the start of a build that does not maintain it. The dot hides it from the patterns of a shell.
     */
    public static final String FILE_NAME = ".rackspan-segments" + LogFileUtils.DELETED_FILE_SUFFIX;

    static final SegmentList EMPTY = new SegmentList(List.of(), List.of());

    private static final int ENTRY_BYTES = 4 * Long.BYTES;
    private static final int GAP_BYTES = 2 * Long.BYTES;

    /**
     * @param end          the base offset of the next segment
     * @param abortedBytes the size of the transaction index
     */
    record Entry(long base, long end, long bytes, long abortedBytes) { }

    /** False if the list is missing or torn. */
    public static boolean exists(File folder) {
        return read(folder) != EMPTY;
    }

    /** Gives a log without a list one that names a lost segment for each of these ranges. */
    public static void listMissing(File folder, List<Gap> lost) throws IOException {
        new SegmentList(lost.stream().map(gap -> new Entry(gap.from(), gap.to(), Long.MAX_VALUE, 0)).toList(),
            List.of()).write(folder, true);
    }

    /** True if a log that is not loaded yet has lost something since its list was written. */
    public static boolean hasNewLoss(File folder) {
        return !read(folder).losses(folder).isEmpty();
    }

    /**
     * Prepares a log for Kafka's loader. If its first segments are missing, an empty one takes their place, so that the
     * log start stays.
     *
     * @return a recovery point behind the damage. Kafka would otherwise derive transactions from incomplete segments.
     */
    public static long beforeLoading(File folder, long recoveryPoint) throws IOException {
        SegmentList list = read(folder);
        List<Gap> losses = list.losses(folder);
        if (losses.isEmpty() && list.damage.isEmpty()) {
            // The loader deletes the renamed files by which a removal differs from a loss.
            if (!list.segments.isEmpty() && wasRemoved(folder, list.segments.get(0))) {
                list.withoutRemoved(folder).write(folder, false);
            }
            return recoveryPoint;
        }
        list.withoutRemoved(folder).write(folder, false);
        List<Gap> all = new ArrayList<>(list.damage);
        all.addAll(losses);
        TreeSet<Long> bases = bases(folder);
        long from = all.stream().mapToLong(Gap::from).min().orElseThrow();
        if (!bases.isEmpty() && from < bases.first()) {
            // The damage begins at the log start, which can be inside the first segment's first batch.
            createMissingFiles(folder, list.segments.isEmpty() ? from : Math.min(from, list.segments.get(0).base));
        }
        long flushed = list.segments.stream().mapToLong(Entry::end).max().orElse(0);
        return Math.max(recoveryPoint, Math.min(flushed, all.stream().mapToLong(Gap::to).max().orElseThrow()));
    }

    /** Kafka fails the log directory if it cannot rename these files. An empty segment is too old to be retained. */
    static void createMissingFiles(File folder, long base) throws IOException {
        LogFileUtils.offsetIndexFile(folder, base).createNewFile();
        LogFileUtils.timeIndexFile(folder, base).createNewFile();
        File records = LogFileUtils.logFile(folder, base);
        if (records.createNewFile()) {
            records.setLastModified(0);
        }
    }

    /** The offsets of the listed segments that are incomplete. A short last segment is a loss at the end instead. */
    List<Gap> losses(File folder) {
        List<Entry> incomplete = segments.stream()
            .filter(entry -> (isShort(folder, entry) || lacksAborts(folder, entry)) && !wasRemoved(folder, entry))
            .toList();
        TreeSet<Long> bases = incomplete.isEmpty() ? new TreeSet<>() : bases(folder);
        return incomplete.stream()
            .filter(entry -> bases.higher(entry.base) != null || bases.contains(entry.base) && !isShort(folder, entry))
            .map(entry -> new Gap(entry.base, entry.end)).toList();
    }

    private static boolean isShort(File folder, Entry entry) {
        return LogFileUtils.logFile(folder, entry.base).length() < entry.bytes;
    }

    private static boolean lacksAborts(File folder, Entry entry) {
        return entry.abortedBytes > 0
            && LogFileUtils.transactionIndexFile(folder, entry.base).length() < entry.abortedBytes;
    }

    /** After a power cut, the list can be older than Kafka's removal of a segment. */
    private static boolean wasRemoved(File folder, Entry entry) {
        return entry.bytes > 0 && !LogFileUtils.logFile(folder, entry.base).exists()
            && LogFileUtils.logFile(folder, entry.base, LogFileUtils.DELETED_FILE_SUFFIX).length() == entry.bytes;
    }

    private SegmentList withoutRemoved(File folder) {
        return new SegmentList(segments.stream().filter(entry -> !wasRemoved(folder, entry)).toList(), damage);
    }

    /** The base offsets of the segments in a folder. */
    public static TreeSet<Long> bases(File folder) {
        String[] names = folder.list((unused, name) -> name.matches("\\d{20}\\" + LogFileUtils.LOG_FILE_SUFFIX));
        return new TreeSet<>(Arrays.stream(Objects.requireNonNullElse(names, new String[0]))
            .map(LogFileUtils::offsetFromFileName).toList());
    }

    /** A missing or torn file is an empty list. */
    static SegmentList read(File folder) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(new File(folder, FILE_NAME).toPath()));
            List<Entry> segments = new ArrayList<>();
            for (int left = bytes.getInt(); left > 0; left--) {
                segments.add(new Entry(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong()));
            }
            List<Gap> damage = new ArrayList<>();
            for (int left = bytes.getInt(); left > 0; left--) {
                damage.add(new Gap(bytes.getLong(), bytes.getLong()));
            }
            return checksum(bytes) == bytes.getInt() ? new SegmentList(segments, damage) : EMPTY;
        } catch (IOException | BufferUnderflowException e) {
            return EMPTY;
        }
    }

    /** Overwrites the file in place, which also works on a full disk. */
    void write(File folder, boolean flush) throws IOException {
        ByteBuffer bytes =
            ByteBuffer.allocate(3 * Integer.BYTES + segments.size() * ENTRY_BYTES + damage.size() * GAP_BYTES);
        bytes.putInt(segments.size());
        segments.forEach(each -> bytes.putLong(each.base).putLong(each.end).putLong(each.bytes)
            .putLong(each.abortedBytes));
        bytes.putInt(damage.size());
        damage.forEach(gap -> bytes.putLong(gap.from()).putLong(gap.to()));
        bytes.putInt(checksum(bytes)).flip();
        try (FileChannel file = FileChannel.open(new File(folder, FILE_NAME).toPath(), StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
            file.truncate(bytes.limit());
            if (flush) {
                file.force(false);
            }
        }
    }

    /** Covers the bytes before the position. */
    private static int checksum(ByteBuffer bytes) {
        return (int) Crc32C.compute(bytes.array(), 0, bytes.position());
    }
}
