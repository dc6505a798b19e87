// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.Gaps;
import io.rackspan.storage.LogDamage;
import io.rackspan.storage.Purges;
import io.rackspan.storage.SegmentCopy;
import io.rackspan.storage.ValidGaps.Gap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Copies what one log lacks from the other replicas. The log keeps all of its other records, so a repair never needs a
 * complete replica and destroys no last copy. Records are given up only when every other replica is known to lack them.
 */
final class LogRepair {

    /** Within this time an intact replica catches up, and a follower learns that its leader has deleted the records. */
    static final long GIVE_UP_MS = 3_000;

    /** A broker learns within this time what tiered storage has, if it has anything. */
    static final long TIERED_GIVE_UP_MS = 90_000;

    private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

    /** What a repair needs from the log manager. */
    interface Host {
        void abortCleaning(UnifiedLog log);

        /** Makes the cleaner start over in this log, and stores the recovery points. */
        void beforeChange(UnifiedLog log);
    }

    private final UnifiedLog log;
    private final LogDamage damage;
    private final Peers peers;
    private final Host host;
    private final Time time;
    private final long startMs;

    /** The offsets that this log and the other replicas, by broker, are known to lack. */
    private List<Gap> examined = List.of();
    private final Map<Integer, List<Gap>> lacking = new HashMap<>();

    /** The replicas that know of no damage, but have sent corrupt batches. */
    private final Set<Integer> incomplete = new HashSet<>();

    /** The replicas that have not answered in the last step, with the reason. */
    private final Map<Integer, String> awaited = new TreeMap<>();
    private Map<Integer, String> reported = Map.of();

    LogRepair(UnifiedLog log, Peers peers, Host host, Time time) {
        this.log = log;
        this.damage = log.damage();
        this.peers = peers;
        this.host = host;
        this.time = time;
        this.startMs = time.hiResClockMs();
    }

    /**
     * Repairs about one segment, or a whole compacted log.
     *
     * @param others the other replicas on registered brokers, the best sources first
     * @return false if nothing can be done at present
     */
    boolean step(List<Integer> others) throws IOException {
        Optional<Long> unlinked = damage.firstUnlinked();
        if (unlinked.isPresent()) {
            return rewrite(unlinked.get(), others);
        }
        awaited.clear();
        List<Gap> gaps = damage.gaps();
        boolean isDone = !gaps.isEmpty() && (dropUploaded(gaps.get(0)) || copy(gaps, others));
        if (!isDone && !awaited.isEmpty() && !awaited.equals(reported)) {
            reported = Map.copyOf(awaited);
            LOG.warn("Offsets {} of {} are unavailable until these brokers answer, which may have them: {}. Start "
                + "them. To give the records up instead, remove a broker that is gone for good with kafka-cluster.sh "
                + "unregister.", Gaps.describe(gaps), log.topicPartition(), awaited);
        }
        return isDone;
    }

    private boolean copy(List<Gap> gaps, List<Integer> others) throws IOException {
        if (!log.config().compact) {
            return fill(gaps, others);
        }
        return copyCompacted(gaps, others) || awaited.isEmpty() && hasWaited(GIVE_UP_MS) && fill(gaps, others);
    }

    private boolean hasWaited(long ms) {
        return time.hiResClockMs() - startMs >= ms;
    }

    private boolean fill(List<Gap> gaps, List<Integer> others) throws IOException {
        List<Gap> unexamined = Gaps.without(gaps, examined);
        if (!unexamined.isEmpty()) {
            return rewrite(unexamined.get(0).from(), others);
        }
        for (Gap gap : gaps) {
            boolean isKnown = true;
            for (int broker : others) {
                if (Gaps.without(List.of(gap), lacking.getOrDefault(broker, List.of())).isEmpty()) {
                    continue;
                }
                PeerBatches other = new PeerBatches(peers, broker, log, gap);
                RecordBatch batch = other.at(gap.from());
                if (batch != null) {
                    return rewrite(Math.max(gap.from(), batch.baseOffset()), others);
                }
                isKnown &= note(other, List.of(gap));
            }
            if (isKnown && giveUp(gap)) {
                return true;
            }
        }
        return false;
    }

    /** Notes that a replica lacks these offsets. Returns false if it has not answered. */
    private boolean note(PeerBatches other, List<Gap> holes) {
        other.failure().ifPresentOrElse(reason -> awaited.put(other.broker, reason),
            () -> lacking.merge(other.broker, holes, Gaps::union));
        return other.failure().isEmpty();
    }

    /** Writes the segment with this offset again, or adds one after it if it ends properly before that offset. */
    private boolean rewrite(long offset, List<Integer> others) throws IOException {
        if (!damage.closeSegmentOf(offset)) {
            return !LogDamage.isDamaged(log);
        }
        LogSegment segment = segmentOf(offset);
        long soundEnd = segment.baseOffset() < offset ? damage.reads().endBefore(segment, offset) : -1;
        Gap range = new Gap(soundEnd < 0 ? segment.baseOffset() : soundEnd, damage.endOf(offset));
        boolean isNew = damage.firstUnlinked().isPresent()
            || !Gaps.without(Gaps.within(damage.gaps(), range.from(), range.to()), examined).isEmpty();
        List<PeerBatches> sources = others.stream().map(broker -> new PeerBatches(peers, broker, log, range)).toList();
        try (SegmentCopy copy = beginCopy(range)) {
            Merge merge = new Merge(log, range, copy, sources);
            merge.run();
            if (merge.hasDroppedBytes() && !merge.holes().isEmpty()) {
                LOG.warn("The corrupt segment of {} is kept in {}. Delete it when you no longer need it.",
                    log.topicPartition(), copy.setAside());
            }
            if (!install(copy, range, merge.remaining())) {
                return false;
            }
            examined = Gaps.union(Gaps.without(examined, range.from(), range.to()), merge.holes());
            sources.forEach(other -> note(other, merge.holes()));
            if (merge.hasGained()) {
                LOG.info("Copied records of {} at offsets {} from other replicas.", log.topicPartition(),
                    Gaps.describe(List.of(range)));
            }
            return isNew || merge.hasGained();
        }
    }

    /**
     * Replaces all closed segments by those of one intact replica. Replicas compact independently, so a mix of two logs
     * can have a record without the tombstone or marker that belongs to it. That is left for when none is intact.
     */
    private boolean copyCompacted(List<Gap> gaps, List<Integer> others) throws IOException {
        if (!damage.closeSegmentOf(gaps.get(gaps.size() - 1).to() - 1)) {
            return false;
        }
        Gap range = new Gap(log.logSegments().get(0).baseOffset(), log.activeSegment().baseOffset());
        for (int broker : others) {
            PeerBatches other = new PeerBatches(peers, broker, log, range);
            if (!incomplete.contains(broker) && other.isIntact() && copyAll(other, range)) {
                LOG.info("Copied {} up to offset {} from broker {}.", log.topicPartition(), range.to(), broker);
                return true;
            }
            other.failure().ifPresent(reason -> awaited.put(broker, reason));
        }
        return false;
    }

    private boolean copyAll(PeerBatches other, Gap range) throws IOException {
        try (SegmentCopy copy = beginCopy(range)) {
            RecordBatch batch = other.at(Math.max(range.from(), log.logStartOffset()));
            for (; batch != null; batch = other.at(batch.nextOffset())) {
                copy.add(batch);
            }
            if (other.hasSkipped()) {
                incomplete.add(other.broker);
            }
            if (other.hasSkipped() || other.failure().isPresent() || !other.isIntact()) {
                return false;
            }
            Purges.of(log).beforeRepair(range.to());
            if (!install(copy, range, List.of())) {
                throw new IOException("the log was truncated during the copy");
            }
            return true;
        }
    }

    /** Ends the local log behind the damage that tiered storage has, as local retention would. */
    private boolean dropUploaded(Gap gap) throws IOException {
        long uploaded = Math.min(log.highestOffsetInRemoteStorage() + 1, damage.endOf(gap.to() - 1));
        if (!log.remoteLogEnabled() || log.config().remoteLogCopyDisable() || uploaded <= gap.from()) {
            return false;
        }
        LogSegment segment = segmentOf(uploaded);
        if (segment.baseOffset() < uploaded && uploaded < gap.to() && segment != log.activeSegment()
            && (segment.size() == 0 || damage.reads().endBefore(segment, uploaded) >= 0)) {
            Gap range = new Gap(uploaded, damage.endOf(uploaded));
            try (SegmentCopy copy = beginCopy(range)) {
                install(copy, range, Gaps.within(damage.gaps(), range.from(), range.to()));
            }
        }
        long start = segmentOf(uploaded).baseOffset();
        if (start <= gap.from()) {
            return false;
        }
        log.maybeIncrementLocalLogStartOffset(start, LogStartOffsetIncrementReason.SegmentDeletion);
        return log.deleteOldSegments() > 0;
    }

    private boolean giveUp(Gap gap) {
        boolean mayBeUploaded = log.remoteLogEnabled() && log.highestOffsetInRemoteStorage() < 0;
        if (!hasWaited(mayBeUploaded ? TIERED_GIVE_UP_MS : GIVE_UP_MS)) {
            return false;
        }
        LOG.warn("The records that {} has lost at offsets {} are gone, because no other replica has them. The "
            + "partition continues without them.", log.topicPartition(), Gaps.describe(List.of(gap)));
        host.beforeChange(log);
        if (gap.from() <= log.logStartOffset() && gap.to() <= log.highWatermark() && !log.config().compact
            && segmentOf(gap.from()).size() == 0) {
            log.maybeIncrementLogStartOffset(Math.min(gap.to(), damage.endOf(gap.from())),
                LogStartOffsetIncrementReason.SegmentDeletion);
        }
        damage.giveUp(gap);
        examined = Gaps.without(examined, gap.from(), gap.to());
        return true;
    }

    private LogSegment segmentOf(long offset) {
        return log.logSegments(offset, offset + 1).get(0);
    }

    private SegmentCopy beginCopy(Gap range) throws IOException {
        host.abortCleaning(log);
        return new SegmentCopy(damage, range);
    }

    /** After a crash, a gap above the stored recovery point would look like the hole of a power cut. */
    private boolean install(SegmentCopy copy, Gap range, List<Gap> remaining) throws IOException {
        if (damage.isClosed()) {
            return false;
        }
        log.flushUptoOffsetExclusive(range.to());
        host.beforeChange(log);
        return copy.install(remaining);
    }
}
