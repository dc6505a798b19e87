// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import kafka.cluster.DelayedOperations;
import kafka.cluster.Partition;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.partition.AlterPartitionListener;
import org.apache.kafka.server.partition.CommittedPartitionState;
import org.apache.kafka.server.partition.PendingPartitionChange;
import org.apache.kafka.server.replica.Replica;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.partition.acks.AckQuorum;
import io.rackspan.partition.acks.ElectableGate;
import io.rackspan.partition.acks.QuorumGates;
import io.rackspan.partition.isr.EarlyRemovalGate;
import io.rackspan.partition.isr.FullFollowers;
import io.rackspan.partition.isr.StallWatch;
import io.rackspan.partition.isr.ThrottleExemptions;
import io.rackspan.partition.minimums.ElrGate;
import io.rackspan.partition.minimums.Leadership;
import io.rackspan.partition.minimums.ProduceAcks;
import io.rackspan.partition.minimums.RackGates;
import io.rackspan.partition.stale.LeaderDoubt;
import io.rackspan.partition.stale.SequenceGaps;
import io.rackspan.protocol.Electable;
import io.rackspan.protocol.LedgerNote;
import io.rackspan.storage.LogStart;

import java.util.List;
import java.util.concurrent.locks.Lock;

import scala.Option;

/**
 * Passes the events of one partition to its gates, and has the partition make the proposals that they ask for. Unless a
 * method names a lock, call it without the partition's leaderIsrUpdateLock: it may send or complete requests.
 */
public final class PartitionHooks {

    private final Partition partition;
    private final PartitionInternals internals;
    private final DelayedOperations waiting;
    private final Leadership leadership;
    private final Lock readLock;
    private final Lock writeLock;
    private final Time time;
    private final RackGates racks;
    private final AckQuorum quorum;
    private final QuorumGates gates;
    private final ElectableGate electable;
    private final EarlyRemovalGate earlyRemoval;
    private final ThrottleExemptions exemptions;
    private final LeaderDoubt doubt;
    private final FullFollowers fullFollowers;

    /** @param partition is still being constructed, so only its constructor's arguments may be read here */
    public PartitionHooks(Partition partition, RackGates racks, AckQuorum quorum, MetadataCache metadata,
                          AlterPartitionListener listener, DelayedOperations waiting, Time time,
                          PartitionInternals internals) {
        this.partition = partition;
        this.internals = internals;
        this.waiting = waiting;
        this.leadership = racks.partition();
        this.readLock = internals.lock().readLock();
        this.writeLock = internals.lock().writeLock();
        this.time = time;
        this.racks = racks;
        this.quorum = quorum;
        this.electable =
            new ElectableGate(racks, leadership, quorum, time::milliseconds, ElectableSetListener.of(listener));
        ElrGate elr = new ElrGate(racks, leadership);
        this.earlyRemoval = new EarlyRemovalGate(racks, quorum, electable, elr, StallWatch.of(listener), time,
            new EarlyRemovalGate.Host(internals.isCaughtUp(), partition::isAddingReplica, this::replaceStalled));
        this.gates = new QuorumGates(racks, readLock, quorum, electable, elr, earlyRemoval::deferRejection);
        this.exemptions = new ThrottleExemptions(metadata, partition.replicaLagTimeMaxMs(), time);
        this.doubt = new LeaderDoubt(partition, metadata, StallWatch.of(listener), time);
        this.fullFollowers = new FullFollowers(partition, racks);
    }

    public QuorumGates quorumGates() {
        return gates;
    }

    public EarlyRemovalGate earlyRemoval() {
        return earlyRemoval;
    }

    public ThrottleExemptions throttleExemptions() {
        return exemptions;
    }

    public LeaderDoubt leaderDoubt() {
        return doubt;
    }

    public SequenceGaps sequenceGaps() {
        return new SequenceGaps(partition.topicPartition(), doubt);
    }

    public FullFollowers fullFollowers() {
        return fullFollowers;
    }

    /** The partition has taken over metadata in which this broker leads. Needs the write lock. */
    public void madeLeader(PartitionRegistration registration, boolean isNewLeader) {
        if (isNewLeader) {
            quorum.startTerm();
            doubt.startTerm();
        }
        Option<UnifiedLog> log = partition.log();
        if (log.isDefined()) { // Some of Kafka's tests lead without a log.
            LogStart.apply(log.get(), registration.recovery.deleted().deletion());
        }
        earlyRemoval.metadataChanged(partition.getLeaderEpoch());
        exemptions.update(registration);
        // From here on a change of min.insync.racks or of racks is compared with what holds now.
        racks.requirementChanged();
    }

    /** Needs the write lock. */
    public void madeFollower(PartitionRegistration registration) {
        endTerm();
        exemptions.update(registration);
    }

    /** This broker does not lead any more. Needs the write lock. */
    public void endTerm() {
        quorum.endTerm();
        electable.forget();
        earlyRemoval.forget();
        fullFollowers.clear();
    }

    /** Checks again after a change of racks or of what is required of them. */
    public void metadataChanged() {
        if (leadership.log() != null && racks.requirementChanged()) {
            readLock.lock();
            try {
                internals.advanceHighWatermark().run();
            } finally {
                readLock.unlock();
            }
            partition.tryCompleteDelayedRequests();
        } else {
            checkAwaitedQuorum();
        }
        electable.metadataChanged();
        earlyRemoval.metadataChanged(partition.getLeaderEpoch());
        maybePropose();
    }

    /** After a change of the ISR, requests may be complete, or have to end because racks have left it. */
    public void completeDelayedRequests(boolean highWatermarkMoved) {
        if (highWatermarkMoved || racks.isUnder()) {
            partition.tryCompleteDelayedRequests();
        } else {
            checkAwaitedQuorum();
        }
    }

    /** Checks requests with acks=min.insync.replicas again after any change but a fetch. */
    private void checkAwaitedQuorum() {
        if (quorum.isAwaited()) {
            waiting.checkAndCompleteProduce();
        }
    }

    /** Throws if the ISR is insufficient for a write that has passed Kafka's check of acks=all. Needs the read lock. */
    public void checkAppend(int acks, AppendOrigin origin, int isrSize, int minReplicas) {
        if (isrSize < minReplicas && acks == ProduceAcks.MIN_INSYNC_REPLICAS) {
            throw quorum.refusedAppend(minReplicas, leadership.state().isr(), time);
        }
        racks.checkAppend(origin, time);
    }

    /** Needs the read lock under which the leader has appended. */
    public void appendedInLock(UnifiedLog log) {
        if (electable.isActive()) {
            electable.appended(log.logEndOffset(), time.milliseconds());
        }
    }

    public void appended() {
        earlyRemoval.appended();
        if (electable.isActive()) {
            maybePropose();
        }
    }

    /**
     * True if a follower's fetch may complete requests with acks=min.insync.replicas. Call it for each fetch: the first
     * one of a leader epoch confirms the log end that was known before.
     */
    public boolean fetched(Replica follower, long endBefore, long fetchTimeMs) {
        doubt.fetched(fetchTimeMs);
        if (!gates.isActive()) {
            return false;
        }
        if (electable.isActive()) {
            electable.reported(follower.brokerId(), follower.stateSnapshot().logEndOffset(), fetchTimeMs);
            maybePropose(fetchTimeMs);
        }
        return gates.moved(follower, endBefore);
    }

    /** True if a consumer is ahead of the high watermark but within the log, where ListOffsets may have put it. */
    public boolean isAwaitingHighWatermark(long offset) {
        if (!electable.isInForce()) {
            return false;
        }
        Option<UnifiedLog> log = partition.log();
        return log.isDefined() && offset > log.get().highWatermark() && offset <= log.get().logEndOffset();
    }

    /** Looks whether another electable set is needed or better. Returns false if there is nothing to look for. */
    public boolean checkElectable() {
        if (electable.isHandOverOverdue(time.milliseconds())) {
            writeLock.lock();
            try {
                electable.endHandOver();
            } finally {
                writeLock.unlock();
            }
            checkAwaitedQuorum();
        }
        boolean isActive = electable.isActive();
        if (isActive) {
            maybePropose();
        }
        return isActive;
    }

    /** Proposes the unchanged ISR if the ledger, the ELR or the electable set needs the controller. */
    public void maybePropose() {
        maybePropose(time.milliseconds());
    }

    private void maybePropose(long nowMs) {
        if (leadership.state().isInflight() || !isProposalDue(nowMs)) {
            return;
        }
        PendingPartitionChange proposal = null;
        writeLock.lock();
        try {
            if (leadership.state() instanceof CommittedPartitionState committed && isProposalDue(nowMs)) {
                proposal = internals.prepareUnchanged().apply(committed);
            }
        } finally {
            writeLock.unlock();
        }
        if (proposal != null) {
            internals.submit().accept(proposal);
        }
    }

    private boolean isProposalDue(long nowMs) {
        return racks.ledger().isNoteDue(partition.getPartitionEpoch()) || gates.elr().isClearingDue()
            || electable.isChangeDue(partition.getPartitionEpoch(), answeredOffset(), nowMs);
    }

    /** The ledger's note that goes with a proposal. Needs the write lock. */
    public LedgerNote proposeNote(LeaderAndIsr proposed) {
        return racks.ledger()
            .note(proposed.isr(), partition.getPartitionEpoch(), answeredOffset(), time.milliseconds());
    }

    /** The electable set that goes with a proposal. Needs the write lock. */
    public Electable proposeElectable(LeaderAndIsr proposed) {
        return electable.proposal(proposed.isr(), partition.getPartitionEpoch(), answeredOffset(), time.milliseconds());
    }

    /** What was acknowledged above the high watermark, by this leader or one before, is below this offset. */
    private long answeredOffset() {
        return Math.max(quorum.acknowledged(), internals.epochStartOffset().getAsLong());
    }

    /** Makes the ISR change that early removal asks for. */
    private void replaceStalled() {
        for (int id : earlyRemoval.returning()) {
            Option<Replica> follower = partition.getReplica(id);
            if (follower.isDefined()) {
                internals.maybeExpandIsr().accept(follower.get());
            }
        }
        PendingPartitionChange shrink = null;
        writeLock.lock();
        try {
            internals.advanceHighWatermark().run();
            List<Integer> stalled = earlyRemoval.stalled();
            if (leadership.state() instanceof CommittedPartitionState committed && !stalled.isEmpty()) {
                partition.info(() -> "Removing stalled followers " + stalled + " from ISR " + committed.isr()
                    + " early, because the other replicas meet the minimums.");
                shrink = internals.prepareShrink().apply(committed, stalled);
                earlyRemoval.proposed(stalled);
            }
        } finally {
            writeLock.unlock();
        }
        if (shrink != null) {
            internals.submit().accept(shrink);
        }
        partition.tryCompleteDelayedRequests();
    }
}
