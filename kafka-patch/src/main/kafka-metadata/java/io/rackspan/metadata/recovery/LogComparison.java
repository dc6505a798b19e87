// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.protocol.RecoveryStatus;
import io.rackspan.protocol.RecoveryStatus.Conflict;
import io.rackspan.protocol.RecoveryStatus.Disk;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Compares the reported logs of a partition that has no leader.
 *
 * <p>The longest log is the one with the highest leader epoch of its last record, and then the highest end offset. That
 * order alone is not enough, because a Kafka leader commits records of older epochs without writing one in its own. A
 * replica can then hold an uncommitted record of a higher epoch at the offset of a committed one. Such a log is
 * <em>abandoned</em> and is left out: a replica that was complete more recently has a different record there.
 *
 * <p>A log without a proof of an intact disk may be a restored backup, with records that its replica had truncated. It
 * then looks like the right log of another history. The winner is therefore <em>contested</em>, and only an unclean
 * election chooses it, if another log has different records and nothing shows that those were never committed.
 */
final class LogComparison {

    private static final Comparator<LogReport> LENGTH =
        Comparator.comparingInt(LogReport::lastEpoch).thenComparingLong(LogReport::endOffset);

    private final PartitionRegistration partition;
    private final RecoveryState state;
    private final IntPredicate isAlive;
    private final List<Integer> holders;

    /** The valid reports, in assignment order. */
    private final List<LogReport> reports;

    LogComparison(PartitionRegistration partition, IntFunction<BrokerRegistration> brokers, IntPredicate isAlive) {
        this.partition = partition;
        this.state = partition.recovery.at(partition.leaderEpoch);
        this.isAlive = isAlive;
        this.holders = holders(partition);
        this.reports = IntStream.of(partition.replicas).mapToObj(brokers).filter(Objects::nonNull)
            .flatMap(broker -> state.reports().stream()
                .filter(report -> report.replica() == broker.id() && report.brokerEpoch() == broker.epoch()))
            .toList();
    }

    /** The replicas that the controller knows to have every acknowledged record. */
    static List<Integer> holders(PartitionRegistration partition) {
        IntPredicate isHolder = partition.electable.isEmpty()
            ? replica -> Replicas.contains(partition.isr, replica) || Replicas.contains(partition.elr, replica)
            : partition.electable::mayLead;
        return IntStream.of(partition.replicas).filter(isHolder).boxed().toList();
    }

    boolean hasReported(int replica) {
        return report(replica).isPresent();
    }

    boolean haveAllReported() {
        return reports.size() == partition.replicas.length;
    }

    /** True if a live replica has not reported yet. It will within a heartbeat, or be fenced. */
    boolean awaitsLiveReplica() {
        return IntStream.of(partition.replicas).anyMatch(replica -> isAlive.test(replica) && !hasReported(replica));
    }

    /** True if a live replica provably has every acknowledged record. */
    boolean hasProvenLog() {
        return liveReports().stream().anyMatch(this::isProven);
    }

    /** The live replica whose election loses no record that any replica still has, if there is one. */
    Optional<LogReport> safeChoice() {
        if (awaitsLiveReplica()) {
            return Optional.empty();
        }
        if (hasProvenLog() && !awaitsLastLeader()) {
            return longestLive();
        }
        return longest(haveAllReported() && !isContested(reports) ? reports : List.of()).flatMap(best ->
            liveReports().stream().filter(report -> LENGTH.compare(report, best) == 0).reduce(this::better));
    }

    /**
     * True if the last leader is down and may have more than the live replicas. Kafka waits for it when the ISR is
     * empty, and so keeps what it has acknowledged alone, with acks=1.
     */
    private boolean awaitsLastLeader() {
        return partition.isr.length == 0 && IntStream.of(partition.replicas)
            .filter(replica -> isLastLeader(replica) && !isAlive.test(replica))
            .anyMatch(replica -> report(replica).map(this::isLongerThanLiveLogs).orElse(true));
    }

    private boolean isLongerThanLiveLogs(LogReport log) {
        return liveReports().stream().allMatch(live -> LENGTH.compare(log, live) > 0);
    }

    private boolean isLastLeader(int replica) {
        return Replicas.contains(partition.lastKnownElr, replica);
    }

    Optional<LogReport> longestLive() {
        return longest(liveReports());
    }

    /** True if this replica was complete when the partition lost its leader. */
    boolean isSuspect(LogReport report) {
        return departure(report).suspect();
    }

    /** The last leader epoch in which this replica was complete or stored a record. */
    int lastCurrentEpoch(LogReport report) {
        return Math.max(departure(report).leaderEpoch(), report.lastEpoch());
    }

    Disk disk(LogReport report) {
        Departure departure = departure(report);
        if (departure.isIntact(report)) {
            return Disk.INTACT;
        }
        if (report.endOffset() == 0) {
            return Disk.NEW;
        }
        // A reboot ends the proof even after a clean shutdown. A suspect has crashed, whatever it did afterwards.
        return report.cleanStart() && !departure.suspect() ? Disk.INTACT : Disk.UNCLEAN;
    }

    RecoveryStatus status() {
        List<RecoveryStatus.Replica> replicas = IntStream.of(partition.replicas).mapToObj(id -> report(id)
            .map(log -> new RecoveryStatus.Replica(id, disk(log), isAlive.test(id), log.lastEpoch(), log.endOffset()))
            .orElseGet(() -> new RecoveryStatus.Replica(id, Disk.ABSENT, isAlive.test(id), -1, -1))).toList();
        boolean isContested = isContested(haveAllReported() ? reports : liveReports());
        List<Integer> awaited = haveAllReported() && !isContested
            ? longest(reports).map(LogReport::replica).stream().toList()
            : IntStream.of(partition.replicas).filter(id -> !hasReported(id)).boxed().toList();
        Optional<LogReport> candidate = longestLive();
        return new RecoveryStatus(replicas, candidate.map(LogReport::replica).orElse(-1), awaited, holders,
            candidate.filter(log -> isContested).map(this::conflictsWith).orElse(List.of()));
    }

    private List<Conflict> conflictsWith(LogReport winner) {
        return reports.stream().filter(log -> !log.isPrefixOf(winner))
            .map(log -> new Conflict(log.replica(), log.firstDifference(winner))).toList();
    }

    /** True if the longest of these logs may lack a committed record that another one has. */
    private boolean isContested(List<LogReport> logs) {
        return logs.stream().noneMatch(this::isProven) && longest(logs)
            .filter(winner -> logs.stream().anyMatch(log -> contests(log, winner, logs))).isPresent();
    }

    private boolean contests(LogReport log, LogReport winner, List<LogReport> logs) {
        return log.lastEpoch() != LogReport.UNKNOWN_EPOCH && !log.isPrefixOf(winner) && !supersedes(winner, log)
            && logs.stream().noneMatch(other -> other.isPrefixOf(winner) && outlasted(other, log));
    }

    /** True if a replica has lost nothing, and was complete when another one departed and after its last record. */
    private boolean outlasted(LogReport log, LogReport other) {
        Departure later = departure(log);
        return later.isIntact(log) && later.partitionEpoch() >= departure(other).partitionEpoch()
            && other.lastEpoch() < later.leaderEpoch();
    }

    private Optional<LogReport> longest(List<LogReport> logs) {
        List<LogReport> current = without(without(logs, this::cannotBeChecked), this::hasExpired);
        return without(current, this::isAbandoned).stream().reduce(this::better);
    }

    /**
     * Of two equal logs, that of a suspect has followed the last leader, including deletions that nobody reported.
     * Without a proof it may have been rolled back to before them.
     */
    private LogReport better(LogReport first, LogReport second) {
        return LENGTH.thenComparing(this::isSuspect).thenComparing(this::isProven).compare(second, first) > 0
            ? second : first;
    }

    private static List<LogReport> without(List<LogReport> logs, BiPredicate<LogReport, LogReport> losesTo) {
        return logs.stream().filter(log -> logs.stream().noneMatch(other -> losesTo.test(log, other))).toList();
    }

    private boolean isProven(LogReport report) {
        return isSuspect(report) && departure(report).isIntact(report);
    }

    /** True if the other log is provably complete, and deletions hide whether this stale log continues it. */
    private boolean cannotBeChecked(LogReport log, LogReport other) {
        return isProven(other) && !isSuspect(log) && other.endOffset() > 0
            && Math.max(log.startOffset(), other.startOffset()) >= other.endOffset();
    }

    /**
     * True if the other replica has deleted all of its records, and this log ends before them. That proves nothing
     * about records of an epoch after its departure, because an unclean election may have reused the offsets.
     */
    private boolean hasExpired(LogReport log, LogReport other) {
        return other.startOffset() == other.endOffset() && log.endOffset() < other.endOffset()
            && log.lastEpoch() <= departure(other).leaderEpoch();
    }

    /**
     * Nothing was committed after a suspect was last complete, and a log that contradicts it may be a restored backup.
     * A suspect therefore yields only to a proven log, and only if it has no record of the last leader.
     */
    private boolean isAbandoned(LogReport log, LogReport other) {
        Departure later = departure(other);
        boolean isOutdated = isSuspect(log)
            ? isProven(other) && !isProven(log) && log.lastEpoch() < partition.leaderEpoch - 1
            : later.partitionEpoch() > departure(log).partitionEpoch() && log.lastEpoch() < later.leaderEpoch();
        return isOutdated && !other.isPrefixOf(log) && (later.isIntact(other) || !supersedes(log, other));
    }

    /**
     * True if a log has every committed record of an older one, even if either is a restored backup. It must have a
     * record of a later epoch, which is either committed and not lost by an election since, or from a leader that had
     * all that was committed until the other replica departed.
     */
    private boolean supersedes(LogReport log, LogReport older) {
        int departed = departure(older).leaderEpoch();
        int lastLed = partition.leaderEpoch - 1;
        return older.lastEpoch() != LogReport.UNKNOWN_EPOCH && older.lastEpoch() < log.lastEpoch()
            && (log.lastEpoch() >= (departed < 0 ? lastLed : Math.min(departed, lastLed))
                || log.committedEpoch() > older.lastEpoch() && log.committedEpoch() >= state.deleted().historyEpoch());
    }

    /**
     * A holder counts as departing now, and a replica without a known departure as having departed first. The last
     * leader is a suspect even if nobody has recorded that.
     */
    private Departure departure(LogReport report) {
        int replica = report.replica();
        if (holders.contains(replica)) {
            return new Departure(replica, partition.leaderEpoch, Integer.MAX_VALUE, report.brokerEpoch(), true);
        }
        Departure known = state.departure(replica);
        if (isLastLeader(replica) && (known == null || !known.suspect())) {
            return new Departure(replica, partition.leaderEpoch, partition.partitionEpoch, Departure.LOG_LOST, true);
        }
        return known != null ? known : new Departure(replica, -1, -1, Math.max(0, report.brokerEpoch() - 1), false);
    }

    private Optional<LogReport> report(int replica) {
        return reports.stream().filter(report -> report.replica() == replica).findFirst();
    }

    private List<LogReport> liveReports() {
        return reports.stream().filter(report -> isAlive.test(report.replica())).toList();
    }
}
