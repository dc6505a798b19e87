// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.storage.internals.log.LocalLog;
import org.apache.kafka.storage.internals.log.LogCleaningAbortedException;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.SegmentList.Entry;
import io.rackspan.storage.ValidGaps.Gap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;

/**
 * The offsets of one log whose records are missing or corrupt, and the {@link SegmentList} that reveals a loss at the
 * next start. Until the records are copied again or given up, nothing may act as if they had never existed: not a
 * reader, retention, the cleaner or tiered storage.
 */
public final class LogDamage {

    private static final Logger LOG = LoggerFactory.getLogger(LogDamage.class);

    final UnifiedLog log;
    final LocalLog local;

    /** The log's lock. The hooks run under it. */
    final Object lock;

    /** The base offsets of the segments whose files were deleted while they are open, and so still readable. */
    final NavigableSet<Long> unlinked = new ConcurrentSkipListSet<>();

    /** Counts the removals of segments, each of which voids a copy that has begun. */
    int removals;

    private final CheckedReads reads;
    private final DeletedFiles files;
    private SegmentList stored;
    private volatile long listedEnd;
    private volatile List<Gap> gaps = List.of();
    private volatile List<Gap> gone = List.of();
    private volatile boolean isClosed;
    private volatile boolean isWithheld;
    private volatile boolean refusesAppends;

    /** Create it when the log has just been loaded. */
    public LogDamage(UnifiedLog log, LocalLog local, Object lock) {
        this.log = log;
        this.local = local;
        this.lock = lock;
        this.reads = new CheckedReads(this);
        this.files = new DeletedFiles(this);
        this.stored = SegmentList.read(log.dir());
        gaps = Gaps.within(Gaps.union(stored.damage(), stored.losses(log.dir())), start(), log.logEndOffset());
        if (!gaps.isEmpty()) {
            warn(gaps, "segment files were deleted or cut");
        }
        list(false);
    }

    /** True if the log has damage that is not repaired yet. Kafka's own tests have logs that are not tracked. */
    public static boolean isDamaged(UnifiedLog log) {
        LogDamage damage = log.damage();
        return damage != null && (!damage.gaps().isEmpty() || !damage.unlinked.isEmpty());
    }

    /** True while the replica is assigned to no directory, so that it neither leads nor joins the ISR. */
    public static boolean isWithheld(UnifiedLog log) {
        return log.damage() != null && log.damage().isWithheld;
    }

    /** A leader that is about to yield takes no records, because its successor might not get them. */
    public static void checkAppend(UnifiedLog log) {
        if (log.damage() != null && log.damage().refusesAppends) {
            throw new NotLeaderOrFollowerException("The leader of " + log.topicPartition() + " has a damaged log and "
                + "is handing over to another replica.");
        }
    }

    public void setWithheld(boolean withheld) {
        isWithheld = withheld;
    }

    public void setRefusesAppends(boolean refuses) {
        refusesAppends = refuses;
    }

    public DeletedFiles files() {
        return files;
    }

    public CheckedReads reads() {
        return reads;
    }

    public List<Gap> gaps() {
        List<Gap> known = gaps;
        return known.isEmpty() ? known : Gaps.within(known, start(), Long.MAX_VALUE);
    }

    /** The first open segment whose file was deleted. */
    public Optional<Long> firstUnlinked() {
        return unlinked.stream().findFirst();
    }

    private long start() {
        return Math.max(log.logStartOffset(), local.segments().firstSegmentBaseOffset().orElse(0));
    }

    void add(Gap gap, String cause) {
        synchronized (lock) {
            List<Gap> all = Gaps.union(gaps, List.of(gap));
            if (!isClosed && !all.equals(gaps)) {
                gaps = all;
                warn(List.of(gap), cause);
                list(false);
            }
        }
    }

    /** Replaces the damage within a range of offsets. */
    public void set(Gap range, List<Gap> remaining) {
        synchronized (lock) {
            gaps = Gaps.union(Gaps.without(gaps, range.from(), range.to()), remaining);
            list(true);
        }
    }

    /** Continues without these offsets. */
    public void giveUp(Gap gap) {
        gone = Gaps.union(gone, List.of(gap));
        set(gap, List.of());
    }

    /** The offsets that were given up since the broker started. */
    public List<Gap> gone() {
        return gone;
    }

    private void warn(List<Gap> found, String cause) {
        LOG.warn("The log in {} is damaged at offsets {}, because {}. This replica does not serve them until it has "
            + "copied them from another one.", log.dir(), Gaps.describe(found), cause);
    }

    NotLeaderOrFollowerException refusal() {
        return new NotLeaderOrFollowerException("This replica of " + log.topicPartition() + " is damaged at offsets "
            + Gaps.describe(gaps()) + ", and has to copy them from another one.");
    }

    /** A search by time would skip the missing records. */
    public void checkSearch(long timestamp) {
        if ((timestamp >= 0 || timestamp == ListOffsetsRequest.MAX_TIMESTAMP) && !gaps().isEmpty()) {
            throw refusal();
        }
    }

    /** Missing records have no known age, so retention passes them only together with a later segment. */
    public List<LogSegment> deletable(List<LogSegment> expired) {
        List<LogSegment> allowed = new ArrayList<>(expired);
        long uploaded = log.remoteLogEnabled() ? log.localLogStartOffset() : 0;
        while (!allowed.isEmpty()) {
            long base = allowed.get(allowed.size() - 1).baseOffset();
            if (Gaps.within(gaps(), Math.max(base, uploaded), endOf(base)).isEmpty()) {
                break;
            }
            allowed.remove(allowed.size() - 1);
        }
        return allowed;
    }

    /** The base offset of the segment after the one with this offset, or else the log end. */
    public long endOf(long offset) {
        return local.segments().higherSegment(offset).map(LogSegment::baseOffset).orElseGet(log::logEndOffset);
    }

    /** Rolls the log if this offset is in the active segment. Returns false if that segment is still the active one. */
    public boolean closeSegmentOf(long offset) throws IOException {
        synchronized (lock) {
            if (offset >= log.activeSegment().baseOffset() && !isClosed()) {
                log.roll();
                // Kafka has replaced an empty segment by a new file.
                unlinked.remove(log.activeSegment().baseOffset());
            }
            return offset < log.activeSegment().baseOffset();
        }
    }

    public void afterFlush() {
        if (Math.min(log.recoveryPoint(), log.activeSegment().baseOffset()) != listedEnd) {
            afterChange();
        }
    }

    /** The segments below this offset are about to be deleted. */
    public void beforeDeletion(long end) throws IOException {
        unlist(0, end, false);
        gaps = Gaps.within(gaps, end, Long.MAX_VALUE);
    }

    public void beforeTruncation(long offset) throws IOException {
        unlist(offset, Long.MAX_VALUE, true);
        gaps = Gaps.within(gaps, 0, offset);
    }

    /** The cleaner is about to replace these segments. What it has derived from a damaged log is wrong. */
    public void beforeCompaction(List<LogSegment> replaced) throws IOException {
        if (isDamaged(log)) {
            throw new LogCleaningAbortedException();
        }
        if (!replaced.isEmpty()) {
            unlist(replaced.get(0).baseOffset(), replaced.get(replaced.size() - 1).baseOffset() + 1, true);
        }
    }

    /** Takes the segments with offsets in this range off the list. */
    void unlist(long from, long to, boolean flush) throws IOException {
        removals++;
        for (LogSegment segment : local.segments().values(from, to)) {
            files.check(segment);
        }
        store(new SegmentList(stored.segments().stream().filter(entry -> entry.end() <= from || entry.base() >= to)
            .toList(), gaps), flush);
    }

    /** Segments were flushed, removed or replaced. */
    public void afterChange() {
        synchronized (lock) {
            unlinked.removeIf(base -> !local.segments().contains(base));
            list(false);
        }
    }

    /** After a clean shutdown Kafka also trusts the transaction index of the active segment. */
    public void beforeClose() {
        isClosed = true;
        list(false);
        LogSegment active = log.activeSegment();
        long abortedBytes = active.txnIndex().file().length();
        if (abortedBytes > 0 && log.recoveryPoint() >= log.logEndOffset()) {
            List<Entry> all = new ArrayList<>(stored.segments());
            all.add(new Entry(active.baseOffset(), log.logEndOffset(), active.size(), abortedBytes));
            store(new SegmentList(all, gaps), false);
        }
    }

    /** Ends all repairs and the waiting for them, because the broker stops. */
    public void abandon() {
        synchronized (lock) {
            isClosed = true;
        }
    }

    /** True if the broker stops, or has dropped this replica or its directory. */
    public boolean isClosed() {
        String name = log.name();
        return isClosed || name.endsWith(UnifiedLog.DELETE_DIR_SUFFIX) || name.endsWith(UnifiedLog.STRAY_DIR_SUFFIX)
            || log.logDirFailureChannel().hasOfflineLogDir(log.parentDir());
    }

    /** Writes the list although it has not changed. */
    void rewriteList() {
        SegmentList current = stored;
        stored = SegmentList.EMPTY;
        store(current, false);
    }

    private void list(boolean flush) {
        listedEnd = Math.min(log.recoveryPoint(), log.activeSegment().baseOffset());
        Map<Long, Entry> known = stored.segments().stream().collect(Collectors.toMap(Entry::base, entry -> entry));
        List<Entry> entries = new ArrayList<>();
        for (LogSegment segment : local.segments().values()) {
            long base = segment.baseOffset();
            long end = endOf(base);
            if (base < listedEnd && end <= listedEnd) {
                Entry entry = known.get(base);
                entries.add(entry != null && entry.end() == end && entry.bytes() == segment.size() ? entry
                    : new Entry(base, end, segment.size(), segment.txnIndex().file().length()));
            }
        }
        store(new SegmentList(entries, gaps()), flush);
    }

    /** A failure is not fatal, because deletions have to work on a full disk. An outdated list must not stay. */
    private void store(SegmentList next, boolean flush) {
        if (next.equals(stored)) {
            return;
        }
        stored = next;
        try {
            next.write(log.dir(), flush);
        } catch (IOException e) {
            File file = new File(log.dir(), SegmentList.FILE_NAME);
            if (file.delete()) {
                LOG.warn("Cannot write {}: {}. The next start may not notice deleted segments.", file, e.toString());
            }
        }
    }
}
