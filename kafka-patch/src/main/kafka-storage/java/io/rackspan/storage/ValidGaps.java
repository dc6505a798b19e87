// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.server.common.CheckpointFile;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The gaps between the segments of one log that are not {@link Holes}. Compaction makes them, in the compacted log and
 * in a follower that copies it. Each is stored in the partition's directory before it appears in the log.
 *
 * <p>A compacted log has that file from its first roll until it is closed. Without the file, it may have been written
 * by a build that records no gaps, so all of its gaps count as valid.
 */
public final class ValidGaps {

    public static final String FILE_NAME = "rackspan-gap-checkpoint";

    private static final Logger LOG = LoggerFactory.getLogger(ValidGaps.class);

    /** The offsets from one up to, but not including, another. */
    public record Gap(long from, long to) { }

    private static final class Format implements CheckpointFile.EntryFormatter<Gap> {

        @Override
        public String toString(Gap gap) {
            return gap.from + " " + gap.to;
        }

        @Override
        public Optional<Gap> fromString(String line) {
            String[] words = line.split(" ");
            return words.length == 2 ? Optional.of(new Gap(Long.parseLong(words[0]), Long.parseLong(words[1])))
                : Optional.empty();
        }
    }

    private final UnifiedLog log;

    /** The start of each range in which gaps are valid, by its end. */
    private final NavigableMap<Long, Long> ranges = new TreeMap<>();

    private boolean isStored;

    /** Create it when the log has just been loaded. */
    public ValidGaps(UnifiedLog log) {
        this.log = log;
        boolean isKnown = !log.config().compact;
        if (file().length() > 0) {
            try {
                checkpoint().read().forEach(gap -> add(gap.from, gap.to));
                isKnown = true;
            } catch (IOException | NumberFormatException e) {
                LOG.warn("Cannot read {}: {}. This log is not checked for holes.", file(), e.toString());
                isKnown = false;
            }
        }
        long trusted = isKnown ? log.recoveryPoint() : log.logEndOffset();
        add(0, Math.min(trusted, log.activeSegment().baseOffset()));
    }

    /** The end of the log's files. It is below the log end offset after a truncation into a batch or a gap. */
    public static long storedEnd(UnifiedLog log) throws IOException {
        try {
            return log.activeSegment().readNextOffset();
        } catch (CorruptRecordException e) {
            return log.logEndOffset(); // Kafka rolls and truncates a damaged segment too.
        }
    }

    public synchronized boolean contains(Gap gap) {
        return ranges.tailMap(gap.to, true).values().stream().anyMatch(from -> from <= gap.from);
    }

    /** Call it under the log's lock. */
    public synchronized void beforeRoll(long nextBaseOffset) throws IOException {
        LogSegment active = log.activeSegment();
        NavigableMap<Long, Long> truncated = ranges.tailMap(active.baseOffset(), false);
        boolean wasTruncated = !truncated.isEmpty();
        if (wasTruncated) {
            add(Collections.min(truncated.values()), active.baseOffset());
            truncated.clear();
        }
        boolean isNew = add(storedEnd(log), nextBaseOffset);
        if (isNew || wasTruncated && file().exists() || log.config().compact && !isStored) {
            store();
        }
    }

    /** Call it without the log's lock. */
    public void beforeCompaction(LogSegment cleaned, List<LogSegment> replaced) throws IOException {
        TreeSet<Long> bases = new TreeSet<>(log.logSegments().stream().map(LogSegment::baseOffset).toList());
        Long next = bases.higher(replaced.get(replaced.size() - 1).baseOffset());
        long end = cleaned.readNextOffset();
        if (next == null || end >= next) {
            return;
        }
        // Otherwise the new range would excuse a hole in the old segments, if the power fails before they are replaced.
        log.flushUptoOffsetExclusive(next);
        synchronized (this) {
            ranges.headMap(bases.last()).entrySet()
                .removeIf(range -> range.getValue() > 0 && !bases.contains(range.getKey()));
            if (add(end, next) || !isStored) {
                store();
            }
        }
    }

    /** A flushed log needs no list, and the build that opens it next might not maintain one. */
    public synchronized void afterClose() throws IOException {
        if (log.config().compact) {
            Files.deleteIfExists(file().toPath());
        }
    }

    private boolean add(long from, long to) {
        if (from >= to || ranges.getOrDefault(to, to) <= from) {
            return false;
        }
        ranges.headMap(to).values().removeIf(start -> start >= from);
        ranges.put(to, from);
        return true;
    }

    private void store() throws IOException {
        isStored = false;
        checkpoint().write(ranges.entrySet().stream().map(range -> new Gap(range.getValue(), range.getKey())).toList());
        isStored = true;
    }

    private CheckpointFile<Gap> checkpoint() throws IOException {
        return new CheckpointFile<>(file(), 0, new Format());
    }

    private File file() {
        return new File(log.dir(), FILE_NAME);
    }
}
