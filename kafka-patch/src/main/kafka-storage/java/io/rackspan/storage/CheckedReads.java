// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogReadInfo;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.ValidGaps.Gap;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Refuses the reads that would skip missing records or return corrupt ones. Kafka sends batches without looking at
 * them, so those that were not appended in the last seconds are read once more here, to check them.
 */
public final class CheckedReads {

    private static final long RETRY_MS = 100;
    private static final ThreadLocal<ByteBuffer> BUFFER =
        ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(StoredBatches.BUFFER_BYTES));

    private record Checked(LogSegment segment, int from, int to) { }

    private final LogDamage damage;
    private volatile long recentFrom;
    private long nextRecentFrom;

    /** Saves the second read of a fetch that has waited, and those of other readers at the same position. */
    private volatile Checked checked;

    CheckedReads(LogDamage damage) {
        this.damage = damage;
        this.recentFrom = damage.log.logEndOffset();
        this.nextRecentFrom = recentFrom;
    }

    /** Call it periodically. Batches are trusted until the second call after their append. */
    public void age() {
        recentFrom = nextRecentFrom;
        nextRecentFrom = damage.log.logEndOffset();
        checked = null;
    }

    /**
     * Runs the read of a fetch. A tool that inspects replicas, and a replica that repairs its own log, get whatever is
     * left and check it themselves. If such a fetch names an epoch, it asks instead whether this log is complete.
     */
    public static LogReadInfo fetch(UnifiedLog log, FetchParams params, FetchRequest.PartitionData fetch,
                                    Supplier<LogReadInfo> read) {
        LogDamage damage = log.damage();
        if (damage == null) {
            return read.get();
        }
        // The damage is read first, because a repair can end after the read.
        List<Gap> gaps = damage.gaps();
        if (params.isFromFuture() && params.clientMetadata.isPresent()
            || params.replicaId == FetchRequest.DEBUGGING_CONSUMER_ID) {
            if (fetch.lastFetchedEpoch.isPresent() && !gaps.isEmpty()) {
                throw damage.refusal();
            }
            return read.get();
        }
        // Such a follower would have to start over, and may have the only copy of what this log lacks.
        if (!gaps.isEmpty() && params.isFromFollower()
            && Purges.of(log).mayBeMissedBy(params.replicaId, fetch.fetchOffset, Integer.MIN_VALUE)) {
            throw damage.refusal();
        }
        try {
            LogReadInfo result = read.get();
            if (result.divergingEpoch().isEmpty()) {
                damage.reads().check(gaps, fetch.fetchOffset, result.fetchedData(),
                    params.isolation == FetchIsolation.TXN_COMMITTED);
            }
            return result;
        } catch (CorruptRecordException e) {
            throw damage.reads().explain(fetch.fetchOffset, e);
        }
    }

    /** Reads for a coordinator that loads its state, and waits for a repair while that state is needed. */
    public FetchDataInfo load(long offset, int maxBytes, BooleanSupplier isNeeded) throws IOException {
        while (true) {
            try {
                return readWhole(offset, maxBytes);
            } catch (NotLeaderOrFollowerException e) {
                if (damage.isClosed() || !isNeeded.getAsBoolean()) {
                    throw e;
                }
                Utils.sleep(RETRY_MS);
            }
        }
    }

    /** The cleaner checks no batch, and gives those that it rewrites a new checksum. Call it without the log's lock. */
    public void checkCompacted(List<LogSegment> segments) {
        segments.forEach(segment -> isCorrupt(segment.baseOffset(), segment, 0, segment.size()));
    }

    private FetchDataInfo readWhole(long offset, int maxBytes) throws IOException {
        List<Gap> gaps = damage.gaps();
        try {
            // A repair that gives up the first records moves the log start.
            FetchDataInfo result =
                damage.log.read(Math.max(offset, damage.log.logStartOffset()), maxBytes, FetchIsolation.LOG_END, true);
            check(gaps, offset, result, true);
            return result;
        } catch (CorruptRecordException e) {
            throw explain(offset, e);
        }
    }

    /** @param needsLater true if later records decide what these mean, as the marker of a transaction does */
    private void check(List<Gap> gaps, long offset, FetchDataInfo result, boolean needsLater) {
        LogOffsetMetadata first = result.fetchOffsetMetadata;
        for (Gap gap : gaps) {
            if (offset < gap.to() && (needsLater || gap.from() <= offset || reaches(first, gap))) {
                throw damage.refusal();
            }
        }
        if (offset >= recentFrom || first.messageOffsetOnly()) {
            return;
        }
        int bytes = result.records.sizeInBytes();
        // Kafka's search passes over a batch with a corrupt length or offset.
        if (first.messageOffset > offset && isCorruptAround(offset) || bytes > 0 && isCorrupt(offset, first, bytes)) {
            throw damage.refusal();
        }
    }

    /** True unless the segment that is read ends before the gap. */
    private boolean reaches(LogOffsetMetadata first, Gap gap) {
        if (first.messageOffset < gap.from() && damage.endOf(first.messageOffset) <= gap.from()) {
            return false;
        }
        LogSegment segment = damage.local.segments().get(first.segmentBaseOffset).orElse(null);
        try {
            return segment == null || first.messageOffset >= gap.from() || endBefore(segment, gap.from()) < 0;
        } catch (IOException e) {
            return true;
        }
    }

    /** The offset after a segment's last batch if it ends properly at or before this offset, or else -1. */
    public long endBefore(LogSegment segment, long offset) throws IOException {
        int position = segment.offsetIndex().lookup(offset - 1).position();
        StoredBatches batches = new StoredBatches(damage, segment, position, BUFFER.get());
        long end = -1;
        for (var batch = batches.next(); batch != null; batch = batches.next()) {
            end = batch.nextOffset();
            if (end > offset || batches.hasSkipped()) {
                return -1;
            }
        }
        return batches.hasSkipped() ? -1 : end;
    }

    private RuntimeException explain(long offset, CorruptRecordException cause) {
        return isCorruptAround(offset) ? damage.refusal() : cause;
    }

    /** Checks the part of a segment in which Kafka looks for an offset, and the batch that it finds. */
    private boolean isCorruptAround(long offset) {
        LogSegment segment = damage.local.segments().floorSegment(offset).orElse(null);
        try {
            return segment != null && isCorrupt(offset, segment, segment.offsetIndex().lookup(offset).position(),
                endOfSearch(segment, offset));
        } catch (IOException e) {
            return false;
        }
    }

    private int endOfSearch(LogSegment segment, long offset) throws IOException {
        var start = segment.offsetIndex().lookup(offset);
        int size;
        synchronized (damage.lock) {
            size = segment.size();
        }
        return segment.offsetIndex().fetchUpperBoundOffset(start, 1).map(next -> Math.min(size, next.position() + 1))
            .orElse(size);
    }

    private boolean isCorrupt(long offset, LogOffsetMetadata first, int bytes) {
        LogSegment segment = damage.local.segments().get(first.segmentBaseOffset).orElse(null);
        int from = first.relativePositionInSegment;
        return segment != null && isCorrupt(Math.max(offset, segment.baseOffset()), segment, from, from + bytes);
    }

    /** Notes the damage if the batches between these positions are not valid. */
    private boolean isCorrupt(long offset, LogSegment segment, int from, int to) {
        Checked last = checked;
        if (last != null && last.segment == segment && last.from <= from && to <= last.to) {
            return false;
        }
        try {
            if (new StoredBatches(damage, segment, from, BUFFER.get()).areValidUpTo(to)) {
                checked = new Checked(segment, from, to);
                return false;
            }
            // A truncation or a new segment can have changed what is at these positions.
            synchronized (damage.lock) {
                if (damage.local.segments().get(segment.baseOffset()).orElse(null) != segment || damage.isClosed()
                    || offset >= damage.log.logEndOffset() || !startsBatch(segment, from, offset)) {
                    return false;
                }
                StoredBatches batches = new StoredBatches(damage, segment, from, BUFFER.get());
                if (batches.areValidUpTo(Math.min(to, segment.size()))) {
                    return false;
                }
                damage.add(new Gap(offset, offset + 1), segment.log().file().getName()
                    + " has a corrupt batch at position " + batches.position());
                return true;
            }
        } catch (IOException e) {
            return false;
        }
    }

    /** False if the position was found in the segment that the cleaner or a repair has replaced by this one. */
    private static boolean startsBatch(LogSegment segment, int position, long offset) throws IOException {
        try {
            if (position == segment.offsetIndex().lookup(offset).position()) {
                return true;
            }
            FetchDataInfo again = segment.read(offset, 0);
            return again != null && again.fetchOffsetMetadata.relativePositionInSegment == position;
        } catch (CorruptRecordException e) {
            return true;
        }
    }
}
