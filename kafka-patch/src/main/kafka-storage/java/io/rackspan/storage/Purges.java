// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.server.common.CheckpointFile;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * The tombstones and transaction markers that compaction has purged from one log. A replica that has the records which
 * one of them ended, and never gets the tombstone or marker itself, keeps a deleted key or an open transaction.
 *
 * <ul>
 * <li>The cleaner purges nothing while an assigned replica is out of sync, so an outage costs no copy.
 * <li>The log stores the end of its purges. A follower with records that ends below it starts over. That covers a
 *     restored or cut log, and a new replica whose leader changes, because replicas compact at different times.
 * </ul>
 */
public final class Purges {

    public static final String FILE_NAME = "rackspan-purge-checkpoint";

    private static final long WARNING_INTERVAL_MS = 3_600_000;
    private static final Logger LOG = LoggerFactory.getLogger(Purges.class);

    /** For a log that is no broker's replica. */
    private static final Purges UNTRACKED = new Purges(null, List::of, replica -> true);

    /**
     * @param end     nothing was purged at or above this offset
     * @param cleaned the offset up to which {@code end} accounts for the work of the cleaner
     */
    private record Offsets(long end, long cleaned) { }

    private static final class Format implements CheckpointFile.EntryFormatter<Offsets> {

        @Override
        public String toString(Offsets offsets) {
            return offsets.end + " " + offsets.cleaned;
        }

        @Override
        public Optional<Offsets> fromString(String line) {
            String[] words = line.split(" ");
            return words.length == 2 ? Optional.of(new Offsets(Long.parseLong(words[0]), Long.parseLong(words[1])))
                : Optional.empty();
        }
    }

    /** Puts a cleaned segment in the place of its sources. */
    public interface Swap {
        void run() throws IOException;
    }

    private final UnifiedLog log;
    private final Supplier<List<Integer>> absentReplicas;
    private final IntPredicate isHolder;

    /** The followers that began with an empty log after the last purge, and the leader epoch in which they did. */
    private final Map<Integer, Integer> copying = new ConcurrentHashMap<>();

    private volatile Offsets offsets = new Offsets(0, 0);
    private volatile long nextWarningMs;
    private volatile boolean hasKept;

    private Purges(UnifiedLog log, Supplier<List<Integer>> absentReplicas, IntPredicate isHolder) {
        this.log = log;
        this.absentReplicas = absentReplicas;
        this.isHolder = isHolder;
    }

    /**
     * Call it before the cleaner or a fetcher can find the log.
     *
     * @param absentReplicas gives the assigned replicas that are not in sync
     * @param isHolder       true for a replica that the controller knows to have every acknowledged record
     */
    public static void track(UnifiedLog log, Supplier<List<Integer>> absentReplicas, IntPredicate isHolder) {
        Purges purges = new Purges(log, absentReplicas, isHolder);
        if (purges.file().exists()) {
            try {
                purges.checkpoint().read().forEach(stored -> purges.offsets = stored);
            } catch (IOException | NumberFormatException e) {
                LOG.warn("Cannot read {}: {}. Followers that are behind will copy the whole log again.", purges.file(),
                    e.toString());
                purges.offsets = new Offsets(log.logEndOffset(), 0);
            }
        }
        log.setPurges(purges);
    }

    public static Purges of(UnifiedLog log) {
        Purges purges = log == null ? null : log.purges();
        return purges == null ? UNTRACKED : purges;
    }

    /** Takes the cleaner's checkpoint. If an earlier build has moved it, anything below it may be purged. */
    public void cleanerIsAt(long firstDirtyOffset) {
        if (log != null && firstDirtyOffset > Math.max(offsets.cleaned, log.logStartOffset())) {
            synchronized (this) {
                offsets = new Offsets(Math.max(offsets.end, firstDirtyOffset), firstDirtyOffset);
            }
        }
    }

    /** The cleaner is about to clean up to this offset. */
    public synchronized void beforeCleaning(long endOffset) throws IOException {
        if (log != null && endOffset > offsets.cleaned) {
            store(new Offsets(offsets.end, endOffset));
        }
    }

    /** The replicas for which the cleaner keeps expired tombstones or markers. */
    public List<Integer> keptFor() {
        return hasKept ? absentReplicas.get() : List.of();
    }

    /** Call it before the cleaner reads a group of segments. */
    public Group beginGroup(long nowMs) {
        return new Group(absentReplicas.get(), nowMs);
    }

    /** The purges in the segments that the cleaner replaces with one. */
    public final class Group {

        private final List<Integer> absent;
        private final long nowMs;
        private long end;

        private Group(List<Integer> absent, long nowMs) {
            this.absent = absent;
            this.nowMs = nowMs;
        }

        /** Call it for a tombstone or marker that Kafka would remove. If it returns false, the cleaner keeps that. */
        public boolean purges(long offset) {
            hasKept = !absent.isEmpty();
            if (absent.isEmpty()) {
                end = Math.max(end, offset + 1);
            } else if (nowMs >= nextWarningMs) {
                nextWarningMs = nowMs + WARNING_INTERVAL_MS;
                LOG.warn("Keeping the expired tombstones and transaction markers of {}, because its replicas on "
                    + "brokers {} are out of sync. They use disk space until those have caught up. If a broker will "
                    + "not return, move its replicas to other brokers.", log.topicPartition(), absent);
            }
            return absent.isEmpty();
        }

        public void replaceSegments(Swap swap) throws IOException {
            if (log == null || end == 0) {
                swap.run();
                return;
            }
            // The lock keeps a follower from starting a copy that would read both the old and the new segments.
            synchronized (Purges.this) {
                if (end > offsets.end) {
                    store(new Offsets(end, offsets.cleaned));
                }
                copying.clear();
                swap.run();
            }
        }
    }

    /** On a leader: a follower without records is about to read. */
    public void followerStarts(int follower, int leaderEpoch) {
        if (offsets.end > 0) {
            synchronized (this) {
                copying.put(follower, leaderEpoch);
            }
        }
    }

    /** On a leader: a follower has reported this log end. */
    public void followerHas(int follower, long endOffset) {
        if (!copying.isEmpty() && endOffset >= offsets.end) {
            copying.remove(follower);
        }
    }

    /**
     * On a leader: true if a follower with records up to this offset may need something that was purged. That is never
     * a follower on which the partition may count.
     */
    public boolean mayBeMissedBy(int follower, long endOffset, int leaderEpoch) {
        return endOffset < offsets.end && isBehind(follower, endOffset)
            && copying.getOrDefault(follower, -1) != leaderEpoch;
    }

    /**
     * The high watermark of a new leader can be outdated or lost. A follower joins the ISR only when it has also
     * reached the start of the leader's epoch.
     */
    private boolean isBehind(int follower, long endOffset) {
        return endOffset < log.highWatermark() || !isHolder.test(follower)
            && log.leaderEpochCache().latestEntry().filter(epoch -> endOffset < epoch.startOffset()).isPresent();
    }

    /** On a follower, before an append. An empty log inherits the leader's purges, all below its high watermark. */
    public void beforeCopy(long leaderHighWatermark) {
        if (log != null && log.logEndOffset() == log.logStartOffset() && leaderHighWatermark > log.logEndOffset()
            && log.config().compact) {
            storeOrFail(new Offsets(leaderHighWatermark, 0));
        }
    }

    /** The log is about to get another replica's segments below this offset, and so that replica's purges. */
    public synchronized void beforeRepair(long endOffset) throws IOException {
        if (log != null) {
            store(new Offsets(Math.max(offsets.end, endOffset), 0));
            copying.clear();
        }
    }

    /** On the copy in another log directory, before an append. Kafka does not clean the source during a move. */
    public void beforeMove(Purges source) {
        if (log != null) {
            storeOrFail(source.offsets);
        }
    }

    /** On the copy in another log directory: true if the source was purged while the move was interrupted. */
    public boolean hasMissed(Purges source) {
        return log != null && !offsets.equals(source.offsets) && log.logEndOffset() < source.offsets.end;
    }

    private void storeOrFail(Offsets changed) {
        if (changed.equals(offsets)) {
            return;
        }
        try {
            store(changed);
        } catch (IOException e) {
            String message = "Error while writing " + file();
            log.logDirFailureChannel().maybeAddOfflineLogDir(log.parentDir(), message, e);
            throw new KafkaStorageException(message, e);
        }
    }

    private synchronized void store(Offsets changed) throws IOException {
        checkpoint().write(List.of(changed));
        offsets = changed;
    }

    private CheckpointFile<Offsets> checkpoint() throws IOException {
        return new CheckpointFile<>(file(), 0, new Format());
    }

    private File file() {
        return new File(log.dir(), FILE_NAME);
    }
}
