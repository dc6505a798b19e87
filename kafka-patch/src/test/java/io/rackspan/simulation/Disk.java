// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.EpochEntry;

import io.rackspan.common.Deletion;

import org.objenesis.ObjenesisStd;
import org.objenesis.instantiator.ObjectInstantiator;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/** What of one replica outlives its broker's process: records, leader epochs, the checkpoint of the high watermark. */
final class Disk {

    /** A record: the number it was produced with, and the leader epoch in which it was appended. */
    record Entry(int record, int epoch) {

        /** An offset whose record was deleted, here or before this replica could fetch it. */
        static final Entry DELETED = new Entry(-1, -1);

        /** An offset whose record a power cut took from the middle of the log. */
        static final Entry HOLE = new Entry(-2, -1);

        boolean exists() {
            return record >= 0;
        }

        @Override
        public String toString() {
            return exists() ? record + "@" + epoch : equals(HOLE) ? "hole" : "-";
        }
    }

    /** The file of leader epochs, kept in memory. It has no constructor that makes no file. */
    private static final class EpochFile extends LeaderEpochCheckpointFile {

        private static final ObjectInstantiator<EpochFile> NEW = new ObjenesisStd().getInstantiatorOf(EpochFile.class);

        private List<EpochEntry> entries;

        private EpochFile() throws java.io.IOException {
            super(null, null);
        }

        @Override
        public void write(Collection<EpochEntry> epochs) {
            entries = List.copyOf(epochs);
        }

        @Override
        public void writeIfDirExists(Collection<EpochEntry> epochs) {
            write(epochs);
        }

        @Override
        public List<EpochEntry> read() {
            return entries;
        }
    }

    /** The bit of a step's choice with which later records survive. */
    private static final int LEAVES_HOLE = 1 << 10;

    private final EpochFile epochs = EpochFile.NEW.newInstance();
    final List<Entry> entries = new ArrayList<>();
    int start = 0;
    Deletion deletion = Deletion.NONE;
    int flushed = 0;
    long checkpoint = 0;

    Disk() {
        epochs.entries = List.of();
    }

    /** The leader epochs as a process that starts finds them. */
    LeaderEpochFileCache loadEpochs(TopicPartition partition) {
        LeaderEpochFileCache cache = new LeaderEpochFileCache(partition, epochs, Inline.SCHEDULER);
        cache.truncateFromEndAsyncFlush(entries.size());
        return cache;
    }

    boolean has(long offset, int record) {
        return offset < entries.size() && entries.get((int) offset).record() == record;
    }

    void flush() {
        flushed = entries.size();
    }

    /** The power fails and takes a tail or a middle part of what was not flushed. Returns true if it took anything. */
    boolean tear(int choice) {
        int end = entries.contains(Entry.HOLE) ? entries.indexOf(Entry.HOLE) : entries.size();
        int left = flushed + (end <= flushed ? 0 : choice % (end - flushed + 1));
        if (left + 1 < end && (choice & LEAVES_HOLE) != 0)
            entries.set(left, Entry.HOLE);
        else
            truncate(left);
        return left < end;
    }

    /** A process that starts trusts nothing behind a hole. */
    void cutAtHole() {
        if (entries.contains(Entry.HOLE))
            truncate(entries.indexOf(Entry.HOLE));
    }

    /** The log then ends with a record or at its start. */
    void truncate(int end) {
        entries.subList(end, entries.size()).clear();
        start = Math.min(start, end);
        deletion = end < deletion.offset() ? Deletion.NONE : deletion;
        while (entries.size() > start && !entries.get(entries.size() - 1).exists())
            entries.remove(entries.size() - 1);
        flushed = Math.min(flushed, entries.size());
    }

    /** Deletes the records from one offset to before another, which may lie beyond the end. */
    void delete(int from, int to) {
        skipTo(to);
        Collections.fill(entries.subList(from, to), Entry.DELETED);
        flushed = Math.max(flushed, to);
    }

    void skipTo(long offset) {
        while (entries.size() < offset)
            entries.add(Entry.DELETED);
    }

    /** True if both logs end at the same offset, and differ only where one of them has no record. */
    boolean matches(Disk other) {
        if (entries.size() != other.entries.size())
            return false;
        for (int offset = 0; offset < entries.size(); offset++)
            if (entries.get(offset).exists() && other.entries.get(offset).exists() && !entries.get(offset).equals(other.entries.get(offset)))
                return false;
        return true;
    }

    /** Takes on the flushed content of another disk. */
    Disk set(Disk other) {
        entries.clear();
        entries.addAll(other.entries);
        epochs.entries = other.epochs.entries;
        start = other.start;
        deletion = other.deletion;
        flushed = entries.contains(Entry.HOLE) ? other.flushed : entries.size();
        checkpoint = other.checkpoint;
        return this;
    }

    /** The replica is deleted. */
    void wipe() {
        entries.clear();
        epochs.entries = List.of();
        start = 0;
        deletion = Deletion.NONE;
        flushed = 0;
        checkpoint = 0;
    }
}
