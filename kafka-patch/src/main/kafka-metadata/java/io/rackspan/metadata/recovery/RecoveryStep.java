// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.common.Deletion;
import io.rackspan.protocol.Electable;
import io.rackspan.protocol.Ledger;
import io.rackspan.protocol.RecoveryStatus.Disk;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

import static org.apache.kafka.metadata.LeaderConstants.NO_LEADER;

/**
 * The part that recovery plays in one change of a partition. It records which replicas stop being complete, and it
 * elects a leader by log comparison if the change would leave the partition without one.
 *
 * @param rules   the rules of the topic
 * @param cause   who asked for the change
 * @param lostLog the replica that has just been found to have started a new log, or {@link #NOBODY}
 * @param memory  where the state is kept at level 0
 */
public record RecoveryStep(RecoveryRules rules, Cause cause, int lostLog, RecoveryMemory memory) {

    /** Who asked for a change. */
    public enum Cause { CONTROLLER, LEADER, OPERATOR }

    public static final int NOBODY = -1;

    public static final RecoveryStep STOCK = of(RecoveryRules.STOCK);

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryStep.class);

    public static RecoveryStep of(RecoveryRules rules) {
        return of(rules, new RecoveryMemory());
    }

    public static RecoveryStep of(RecoveryRules rules, RecoveryMemory memory) {
        return new RecoveryStep(rules, Cause.CONTROLLER, NOBODY, memory);
    }

    public RecoveryStep byLeader() {
        return new RecoveryStep(rules, Cause.LEADER, lostLog, memory);
    }

    public RecoveryStep byOperator() {
        return new RecoveryStep(rules, Cause.OPERATOR, lostLog, memory);
    }

    public RecoveryStep withLostLog(int replica) {
        return new RecoveryStep(rules, cause, replica, memory);
    }

    public boolean comparesLogs(PartitionRegistration partition) {
        return rules.comparesLogs(partition);
    }

    /** True if it matters to recovery that a replica of this partition starts a new log. */
    public boolean notesLostLogs(PartitionRegistration partition) {
        return rules.comparesLogs(partition) || !partition.hasLeader() && partition.replicas.length > 1;
    }

    /**
     * True if the last member leaves the ISR although the cluster has no ELRs. Kafka would elect it after an unclean
     * shutdown, whatever it has lost.
     */
    public boolean emptiesIsr(PartitionRegistration partition, List<Integer> uncleanlyStopped) {
        return uncleanlyStopped != null && partition.replicas.length > 1 && rules.getsReports(partition)
            && IntStream.of(partition.isr).allMatch(uncleanlyStopped::contains);
    }

    /** The partition with the recovery state that this controller has for it. */
    public PartitionRegistration known(Uuid topicId, int index, PartitionRegistration stored) {
        return rules.level() == 0 ? memory.recall(topicId, index, stored) : stored;
    }

    /**
     * True if the ELR stays even though the ISR suffices. The leader holds its high watermark while there is an ELR and
     * asks for the clearing itself, so a leader that has died unnoticed costs no eligible replica.
     */
    public boolean keepsElr(PartitionRegistration partition) {
        return cause != Cause.LEADER && partition.elr.length > 0 && rules.isSupported(partition);
    }

    /**
     * Adds a replica's report to a change, which elects a leader if that was the last report needed.
     *
     * @param partition as {@link #known}
     * @param deletion the latest one that a client ordered on the replica. Only that of a suspect counts, because
     *                 another replica may have missed an unclean election.
     */
    public void addReport(PartitionRegistration partition, PartitionChangeRecord change, LogReport report,
                          Deletion deletion, boolean unclean) {
        DeletedRecords deleted = partition.recovery.deleted();
        if (deleted.isExtendedBy(deletion) && rules.comparison(partition).isSuspect(report)) {
            deleted = deleted.with(deletion);
        }
        partition.recovery.withReport(partition.leaderEpoch, report).withDeleted(deleted).intoChange(change);
        finish(partition, change, replica -> rules.isAlive(partition, replica), unclean);
    }

    /** Adds a broker's deletion to a change. Returns false if it is known, or not that of the current leader. */
    public boolean addDeletion(PartitionRegistration partition, PartitionChangeRecord change, int broker,
                               Deletion deletion) {
        DeletedRecords deleted = partition.recovery.deleted();
        if (partition.leader != broker || partition.leaderEpoch != deletion.leaderEpoch() || deleted.includes(deletion)
                || !rules.comparesLogs(partition)) {
            return false;
        }
        partition.recovery.withDeleted(deleted.with(deletion)).intoChange(change);
        return true;
    }

    /** Makes a change ask the leader to add the preferred replica to the electable set and to hand over to it. */
    public static PartitionChangeRecord requestHandOver(PartitionRegistration partition, PartitionChangeRecord change) {
        return partition.recovery.withHandOverRequest(partition.leaderEpoch, partition.partitionEpoch)
            .intoChange(change);
    }

    /**
     * Completes a change to which Kafka's own rules have been applied.
     *
     * @param isAlive true for a replica that could become leader after the change
     * @param unclean true if an election may lose records
     */
    public void finish(PartitionRegistration before, PartitionChangeRecord change, IntPredicate isAlive,
                       boolean unclean) {
        if (lostLog != NOBODY) {
            barLostLog(before.merge(change), change);
        }
        if (rules.level() > 0) {
            // A tagged field in the change may be the first electable set of the partition.
            if ((rules.isProtected(before) || !change.unknownTaggedFields().isEmpty()) && rules.isSupported(before)) {
                recover(before, change, isAlive, unclean);
            }
        } else if ((!before.hasLeader() || change.leader() == NO_LEADER) && rules.getsReports(before)) {
            PartitionRegistration recalled = memory.recall(change.topicId(), change.partitionId(), before);
            recover(recalled, change, isAlive, unclean);
            memory.keep(recalled, change);
        }
    }

    /** Keeps Kafka's own rules from electing the new log, also where logs are not compared. */
    private void barLostLog(PartitionRegistration after, PartitionChangeRecord change) {
        if (after.hasLeader() || after.replicas.length == 1) {
            return;
        }
        if (Replicas.contains(after.isr, lostLog)) {
            change.setIsr(Replicas.toList(Replicas.copyWithout(after.isr, lostLog)));
        }
        if (Replicas.contains(after.lastKnownElr, lostLog)) {
            change.setLastKnownElr(List.of());
        }
    }

    private void recover(PartitionRegistration before, PartitionChangeRecord change, IntPredicate isAlive,
                         boolean unclean) {
        recordDepartures(before, change);
        PartitionRegistration after = before.merge(change);
        if (!after.hasLeader() && rules.comparesLogs(after)
                && elect(after, before.leaderEpoch + 1, change, isAlive, unclean)) {
            recordDepartures(before, change);
        }
    }

    private void recordDepartures(PartitionRegistration before, PartitionChangeRecord change) {
        PartitionRegistration after = before.merge(change);
        RecoveryState valid = after.recovery.at(after.leaderEpoch);
        List<LogReport> reports = valid.reports().stream()
            .filter(report -> report.replica() != lostLog && Replicas.contains(after.replicas, report.replica()))
            .toList();
        // Removing a replica raises the leader epoch. Suspects stay suspects as long as nobody has led.
        RecoveryState known = before.hasLeader() || after.hasLeader() ? valid : before.recovery.at(before.leaderEpoch);
        RecoveryState next = new RecoveryState(valid.pinnedRacks(), departures(before, after, known),
            after.leaderEpoch, reports, valid.handOverRequest(), valid.deleted());
        if (!next.equals(after.recovery)) {
            next.intoChange(change);
        }
    }

    private List<Departure> departures(PartitionRegistration before, PartitionRegistration after, RecoveryState known) {
        List<Integer> heldBefore = LogComparison.holders(before);
        List<Integer> heldAfter = LogComparison.holders(after);
        List<Departure> departures = new ArrayList<>();
        for (int replica : after.replicas) {
            Departure departure = heldBefore.contains(replica)
                ? new Departure(replica, before.leaderEpoch, before.partitionEpoch, brokerEpoch(replica),
                    !after.hasLeader())
                : known.departure(replica);
            if (departure != null && !heldAfter.contains(replica)) {
                departures.add(replica == lostLog ? departure.withLogLost() : departure);
            }
        }
        return departures;
    }

    private long brokerEpoch(int replica) {
        BrokerRegistration broker = rules.brokers().apply(replica);
        return broker == null ? Departure.LOG_LOST : broker.epoch();
    }

    private boolean elect(PartitionRegistration partition, int leaderEpoch, PartitionChangeRecord change,
                          IntPredicate isAlive, boolean unclean) {
        LogComparison logs = new LogComparison(partition, rules.brokers(), isAlive);
        Optional<LogReport> safe = logs.safeChoice();
        Optional<LogReport> chosen = safe.isPresent() || !unclean ? safe : uncleanChoice(logs);
        if (chosen.isEmpty()) {
            return false;
        }
        LogReport winner = chosen.get();
        List<Integer> eligible = new ArrayList<>(safe.isPresent() ? LogComparison.holders(partition) : List.of());
        eligible.remove(Integer.valueOf(winner.replica()));
        change.setLeader(winner.replica()).setIsr(List.of(winner.replica()));
        // Without ELRs, the version of the record may not have these fields.
        if (!eligible.isEmpty() || partition.elr.length > 0 || partition.lastKnownElr.length > 0) {
            change.setEligibleLeaderReplicas(eligible).setLastKnownElr(List.of());
        }
        if (!partition.electable.isEmpty()) {
            Electable.NONE.intoChange(change);
        }
        if (safe.isEmpty()) {
            change.setLeaderRecoveryState(LeaderRecoveryState.RECOVERING.value());
        }
        // A replica that was out of sync may differ from the last leader at any offset of an unreached range.
        Ledger ledger = logs.hasProvenLog() ? partition.ledger
            : partition.ledger.truncatedAt(logs.isSuspect(winner) ? winner.endOffset() : 0);
        if (!ledger.equals(partition.ledger)) {
            ledger.intoChange(change);
        }
        if (!logs.hasProvenLog()) {
            partition.recovery.withDeleted(partition.recovery.deleted()
                .afterUnprovenElection(leaderEpoch, winner.endOffset(), logs.lastCurrentEpoch(winner)))
                .intoChange(change);
        }
        LOG.info("Setting new leader for topicId {}, partition {} to {} using {}. Reported logs: {}", change.topicId(),
            change.partitionId(), winner.replica(), safe.isPresent() ? "log comparison" : "an unclean election",
            partition.recovery.reports());
        return true;
    }

    /** Only an operator can elect a new disk while a replica that may have data is absent. */
    private Optional<LogReport> uncleanChoice(LogComparison logs) {
        return logs.longestLive().filter(longest ->
            !logs.awaitsLiveReplica() && (cause == Cause.OPERATOR || logs.disk(longest) != Disk.NEW));
    }
}
