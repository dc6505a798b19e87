// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.Gaps;
import io.rackspan.storage.SegmentCopy;
import io.rackspan.storage.StoredBatches;
import io.rackspan.storage.ValidGaps.Gap;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Fills the copy of at most one segment with that segment's valid batches, and with what other replicas can add. */
final class Merge {

    /** More holes are joined into one. They are mostly the gaps of compaction. */
    private static final int MAX_HOLES = 100;

    private final UnifiedLog log;
    private final Gap range;
    private final SegmentCopy copy;
    private final List<PeerBatches> others;
    private final StoredBatches stored;
    private final boolean isDamaged;
    private final List<Gap> holes = new ArrayList<>();
    private RecordBatch own;

    /** The first offset that is wanted, and the one below which no batch may begin. They differ at the log start. */
    private long next;
    private long written;
    private long end;
    private boolean hasGained;

    Merge(UnifiedLog log, Gap range, SegmentCopy copy, List<PeerBatches> others) throws IOException {
        this.log = log;
        this.range = range;
        this.copy = copy;
        this.others = others;
        this.stored = copy.replaced().isEmpty() ? null : new StoredBatches(log.damage(), copy.replaced().get(0));
        this.isDamaged = !Gaps.within(log.damage().gaps(), range.from(), range.to()).isEmpty();
        this.own = stored == null ? null : stored.next();
        this.written = range.from();
        this.next = Math.max(written, log.logStartOffset());
        this.end = range.to();
    }

    void run() throws IOException {
        boolean asksOthers = false;
        while (next < end) {
            while (own != null && !fits(own)) {
                own = stored.next();
            }
            // From the first loss on the others come first, because no checksum covers the offset of a batch.
            asksOthers |= startOf(own) > next && isLoss();
            RecordBatch batch = asksOthers ? best() : own;
            if (asksOthers && startOf(batch) > next) {
                addHole(new Gap(next, startOf(batch)));
            }
            if (batch == null) {
                return;
            }
            if (own == null && hasGained && copy.isFullBefore(batch)) {
                end = batch.baseOffset();
                return;
            }
            copy.add(batch);
            hasGained |= batch != own;
            next = batch.nextOffset();
            written = next;
        }
    }

    /** True if the gap before the next own batch need not be one of compaction. */
    private boolean isLoss() {
        return hasDroppedBytes() || isDamaged && (own == null || !log.config().compact);
    }

    private RecordBatch best() {
        RecordBatch best = null;
        for (PeerBatches other : others) {
            RecordBatch batch = other.at(next);
            if (batch != null && fits(batch) && startOf(batch) < startOf(best)) {
                best = batch;
            }
            if (startOf(best) <= next) {
                break;
            }
        }
        return best != null && startOf(best) <= startOf(own) ? best : own;
    }

    private boolean fits(RecordBatch batch) {
        return batch.lastOffset() >= next && batch.baseOffset() >= written;
    }

    private long startOf(RecordBatch batch) {
        return batch == null ? range.to() : batch.baseOffset();
    }

    private void addHole(Gap hole) {
        if (holes.size() < MAX_HOLES) {
            holes.add(hole);
        } else {
            holes.set(MAX_HOLES - 1, new Gap(holes.get(MAX_HOLES - 1).from(), hole.to()));
        }
    }

    /** The offsets that none of the replicas that answered has. */
    List<Gap> holes() {
        return holes;
    }

    /** The holes, and the part of the range that is left for the next segment. */
    List<Gap> remaining() {
        return Gaps.union(holes, Gaps.within(List.of(range), end, range.to()));
    }

    boolean hasGained() {
        return hasGained;
    }

    boolean hasDroppedBytes() {
        return stored != null && stored.hasSkipped();
    }
}
