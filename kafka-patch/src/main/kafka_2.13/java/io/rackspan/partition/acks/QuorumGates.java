// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.server.partition.PartitionState;
import org.apache.kafka.server.replica.Replica;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.partition.minimums.ElrGate;
import io.rackspan.partition.minimums.Leadership;
import io.rackspan.partition.minimums.RackGates;
import io.rackspan.protocol.Electable;

import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import java.util.function.UnaryOperator;

import scala.Tuple2;

/** Requests with acks=min.insync.replicas on one partition of this broker: {@link AckQuorum} with the state that it is asked about. */
public final class QuorumGates {

    private static final String RECORDS = "AckedAboveHighWatermarkRecords";
    private static final String BYTES = "AckedAboveHighWatermarkBytes";
    private static final String ELECTABLE = "ElectableReplicaCount";

    /** Says whether the leader itself counts as a holder of the records below an offset. */
    public interface LeaderCopy {
        boolean holds(UnifiedLog log, long offset);
    }

    private final RackGates racks;
    private final Leadership partition;
    private final Lock readLock;
    private final AckQuorum quorum;
    private final ElectableGate electable;
    private final ElrGate elr;
    private final UnaryOperator<Tuple2<Object, Errors>> deferRejection;
    private LeaderCopy leaderCopy = (log, offset) -> true;

    /**
     * @param readLock       the partition's read lock
     * @param deferRejection may let a rejected request wait on; it is called with that lock
     */
    public QuorumGates(RackGates racks, Lock readLock, AckQuorum quorum, ElectableGate electable, ElrGate elr,
                       UnaryOperator<Tuple2<Object, Errors>> deferRejection) {
        this.racks = racks;
        this.partition = racks.partition();
        this.readLock = readLock;
        this.quorum = quorum;
        this.electable = electable;
        this.elr = elr;
        this.deferRejection = deferRejection;
    }

    /** No quorum is complete without the leader's copy. Call it while the partition is constructed. */
    public void countLeaderIf(LeaderCopy condition) {
        leaderCopy = condition;
    }

    /** Adds the gauges of the partition; returns this. */
    public QuorumGates withGauges(KafkaMetricsGroup group, Map<String, String> tags) {
        group.newGauge(RECORDS, this::exposedRecords, tags);
        group.newGauge(BYTES, this::exposedBytes, tags);
        // Followers, and partitions without a set, have no value: a minimum would be theirs.
        group.newGauge(ELECTABLE, this::electableReplicas, tags);
        return this;
    }

    /** Removes them. */
    public static void removeGauges(KafkaMetricsGroup group, Map<String, String> tags) {
        List.of(RECORDS, BYTES, ELECTABLE).forEach(name -> group.removeMetric(name, tags));
    }

    /** The quorum of this partition. */
    public AckQuorum quorum() {
        return quorum;
    }

    /** The electable set of this partition. */
    public ElectableGate electable() {
        return electable;
    }

    /** The eligible leader replicas of this partition. */
    public ElrGate elr() {
        return elr;
    }

    /** The log, if this broker leads the partition; else null. */
    public UnifiedLog log() {
        return partition.log();
    }

    /** True while a request waits here or there is an electable set: the reports of followers are of interest. */
    public boolean isActive() {
        return quorum.isAwaited() || electable.isActive();
    }

    /** True if the high watermark may not move: the in-sync replicas are in too few racks, or a replica that may be elected is not among them. */
    public boolean holdsHighWatermark(PartitionState state) {
        return racks.holdsHighWatermark() || elr.holds() || electable.holdsHighWatermark(state);
    }

    /** True if this broker leads and the partition has an electable set. */
    boolean hasElectable() {
        return partition.log() != null && !electable.committed().isEmpty();
    }

    private Integer electableReplicas() {
        Electable set = electable.committed();
        return partition.log() == null || set.isEmpty() ? null : set.complete().size();
    }

    /** Records that were acknowledged in this term and that the high watermark has not reached; 0 on followers. */
    public long exposedRecords() {
        UnifiedLog log = partition.log();
        return log == null ? 0 : Exposure.records(log, quorum.acknowledged());
    }

    /** Their bytes in the log. */
    public long exposedBytes() {
        UnifiedLog log = partition.log();
        return log == null ? 0 : Exposure.bytes(log, quorum.acknowledged());
    }

    /**
     * The state of a waiting request: enough in-sync replicas in enough racks hold everything below `requiredOffset`, or an error
     * says why it will not be waited for any longer. What the high watermark has passed, every in-sync replica holds. It takes the lock,
     * as an answer must rest on one term and one ISR.
     */
    public Tuple2<Object, Errors> check(AckQuorum.Waiter waiter, long requiredOffset) {
        readLock.lock();
        try {
            UnifiedLog log = partition.log();
            if (log == null || !quorum.isInTerm(waiter))
                return new Tuple2<>(false, Errors.NOT_LEADER_OR_FOLLOWER);
            PartitionState state = partition.state();
            int minReplicas = partition.minReplicas(log);
            Errors error = state.isr().size() < minReplicas ? Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND : racks.checkAfterAppend(AppendOrigin.CLIENT);
            boolean reached = error == Errors.NONE && (log.highWatermark() >= requiredOffset || isReached(waiter, log, requiredOffset, state, minReplicas));
            return deferRejection.apply(new Tuple2<>(reached, error));
        } finally {
            readLock.unlock();
        }
    }

    private boolean isReached(AckQuorum.Waiter waiter, UnifiedLog log, long requiredOffset, PartitionState state, int minReplicas) {
        if (racks.ledger().holds() || elr.holds()) {
            quorum.misses(requiredOffset);
            return false;
        }
        int minRacks = racks.ledger().quorumRacks(state);
        List<Integer> members = electable.awaited(minReplicas, minRacks);
        boolean reached = quorum.reached(requiredOffset, state, minReplicas, minRacks, members)
            && leaderCopy.holds(log, requiredOffset);
        // Noted before the lock is given back: who joins the electable set must have it
        if (reached && members != null)
            quorum.acknowledgedBySet(waiter, requiredOffset);
        return reached;
    }

    /** Notes an acknowledgement by the quorum; returns how many of its records are above the high watermark. */
    public long acknowledged(AckQuorum.Waiter waiter, long baseOffset, long requiredOffset) {
        quorum.acknowledged(waiter, requiredOffset);
        UnifiedLog log = partition.log();
        return log == null ? 0 : Math.max(0, requiredOffset - Math.max(baseOffset, log.highWatermark()));
    }

    /**
     * The end of the log for a client's ListOffsets request. It includes what the electable set has acknowledged above the high watermark, for
     * read_committed up to the first transaction that is not stable.
     *
     * @param visible the high watermark, or for read_committed the last stable offset
     */
    public long listedEnd(long visible, IsolationLevel isolation) {
        long acknowledged = quorum.acknowledgedBySet();
        UnifiedLog log = acknowledged > visible ? partition.log() : null;
        if (log == null)
            return visible;
        long end = Math.min(acknowledged, log.logEndOffset());
        return Math.max(visible, isolation == IsolationLevel.READ_COMMITTED ? Math.min(end, log.firstUnstableOffset().orElse(end)) : end);
    }

    /** The acknowledged offset that a ListOffsets request arriving now has to wait for; 0 if it need not wait. */
    public long awaitedOffset(IsolationLevel isolation) {
        long acknowledged = quorum.acknowledged();
        return acknowledged == 0 || isListable(acknowledged, isolation) ? 0 : acknowledged;
    }

    /** True if ListOffsets covers this offset as it would one that was acknowledged with acks=all, or if this broker no longer leads. */
    public boolean isListable(long offset, IsolationLevel isolation) {
        UnifiedLog log = partition.log();
        return log == null || log.highWatermark() >= offset || listedEnd(0, isolation) >= offset;
    }

    /** The reason why an appended request cannot be acknowledged, for the answer; it is logged once in a while. */
    public String refusalAfterAppend(Errors error, Time time) {
        UnifiedLog log = partition.log();
        return quorum.refusedAfterAppend(error == Errors.NOT_ENOUGH_RACKS_AFTER_APPEND ? racks.shortage() :
            quorum.replicaShortage(log == null ? 0 : partition.minReplicas(log), partition.state().isr()), time);
    }

    /** True if the fetch of a follower whose log end was `endBefore` may complete requests. Call it for every fetch. */
    public boolean moved(Replica follower, long endBefore) {
        return quorum.isAwaited() && quorum.wakes(follower, endBefore);
    }
}
