// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import io.rackspan.protocol.RecoveryStatus.Conflict;
import io.rackspan.protocol.RecoveryStatus.Disk;
import io.rackspan.tools.racks.recover.ElectionOutcome.Action;
import io.rackspan.tools.racks.recover.LeaderlessPartition.Finding;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Explains the outcome for one partition. The text names offsets only for conflicting logs, so that other partitions
 * with the same finding have the same text and can be grouped by it.
 */
final class RecoverExplanation {

    private RecoverExplanation() {
    }

    static List<String> of(ElectionOutcome outcome) {
        LeaderlessPartition partition = outcome.partition();
        List<String> lines = new ArrayList<>();
        if (!outcome.hasLeader()) {
            lines.add("Cause: " + cause(partition));
            lines.add("Waiting for: " + awaited(partition));
        }
        lines.add(election(outcome));
        if (partition.finding() == Finding.LOSS_POSSIBLE && partition.status().hasFlushedCopy()
                && outcome.winner() == partition.candidate() && outcome.action() != Action.NOT_NEEDED
                && outcome.action() != Action.FAILED) {
            lines.add("Risk: The partition is flushed in more racks than are absent. Records with acks=all are safe, "
                + "unless a running broker's disk was replaced or restored, or they predate these settings.");
        }
        if (!outcome.hasLeader()) {
            partition.conflicts().forEach(conflict -> lines.add(alternatives(partition.candidate(), conflict)));
        }
        if (outcome.isEmptyDisk()) {
            boolean isNew = partition.replica(outcome.winner()).orElseThrow().disk() == Disk.NEW;
            String empty = isNew ? " has a new, EMPTY disk. " : " has an EMPTY log. ";
            lines.add("WARNING: Broker " + outcome.winner() + empty + (outcome.hasLeader()
                ? "The partition is now empty, and ALL records on " + passedOver(outcome) + " will be discarded."
                : "Electing it discards ALL records on " + passedOver(outcome) + "."));
        }
        return lines;
    }

    private static String alternatives(int candidate, Conflict conflict) {
        return "Conflict: From offset " + conflict.offset() + ", electing broker " + candidate
            + " discards the records of broker " + conflict.replica() + ", and electing broker " + conflict.replica()
            + " discards those of broker " + candidate + ".";
    }

    private static String cause(LeaderlessPartition partition) {
        return switch (partition.finding()) {
            case EMPTY_DISK, LOSS_POSSIBLE -> "No running replica is known to have every acknowledged record.";
            case LOGS_CONFLICT -> "The logs have different records at the same offsets, and either may be the "
                + "acknowledged ones. A disk that went back to a snapshot or a backup can cause this.";
            case REPORTS_PENDING -> "The running replicas have not all reported their logs yet.";
            case NO_REPLICA_RUNNING -> "No replica is running.";
            case LOGS_NOT_COMPARED -> "No in-sync or eligible replica is available. The controller shows no logs: "
                + "rackspan.version is 0, the partition has one replica, or a node runs an older build.";
        };
    }

    private static String awaited(LeaderlessPartition partition) {
        if (partition.finding() == Finding.LOGS_NOT_COMPARED) {
            return (partition.awaited().isEmpty() ? "the last known leader" : brokers(partition.awaited(), "or"))
                + ". After a crash or a loss of data, all replicas can be needed.";
        }
        if (partition.needsOperator()) {
            return "an operator to choose a log.";
        }
        String awaited = partition.awaited().isEmpty() ? "the controller" : brokers(partition.awaited(), "and");
        return awaited + "." + (partition.complete().isEmpty() ? ""
            : " It is enough if " + brokers(partition.complete(), "or") + " returns without having lost data.");
    }

    private static String election(ElectionOutcome outcome) {
        return switch (outcome.action()) {
            case NONE -> "Election: " + prospect(outcome);
            case WOULD_ELECT -> "Would elect: " + choice(outcome);
            case SKIPPED -> "Skipped: " + (outcome.partition().finding() == Finding.EMPTY_DISK
                ? "Electing broker " + outcome.winner() + " needs --allow-empty-disk." : prospect(outcome));
            case ELECTED -> (outcome.leader() >= 0 ? "Elected: " : "Elected (leader not confirmed yet): ")
                + choice(outcome);
            case NOT_NEEDED -> "No election was needed: the partition got a leader in the meantime.";
            case FAILED -> "Election failed: " + outcome.error();
        };
    }

    private static String prospect(ElectionOutcome outcome) {
        return switch (outcome.partition().finding()) {
            case EMPTY_DISK, LOGS_CONFLICT, LOSS_POSSIBLE -> "--elect would choose " + choice(outcome);
            case REPORTS_PENDING -> "No replica can be elected until the reports arrive.";
            case NO_REPLICA_RUNNING -> "No replica can be elected until one is running.";
            case LOGS_NOT_COMPARED -> "--elect does not apply. Kafka's own unclean election does: it can pick any "
                + "running replica, even one with an empty disk.";
        };
    }

    private static String choice(ElectionOutcome outcome) {
        String choice = "broker " + outcome.winner();
        if (outcome.winner() != outcome.partition().candidate()) {
            return choice + ", not broker " + outcome.partition().candidate() + " as planned, because a replica "
                + "started or stopped. Acknowledged records that it lacks are lost.";
        }
        if (outcome.partition().finding() == Finding.LOGS_CONFLICT) {
            return choice + ". Acknowledged records that it lacks" + (outcome.hasLeader() ? " are" : " would be")
                + " lost.";
        }
        String where = outcome.partition().passedOver(outcome.winner()).isEmpty() ? "that it lacks"
            : "that exist only on " + passedOver(outcome);
        return choice + ", the longest log of a running replica. Acknowledged records " + where
            + (outcome.hasLeader() ? " are lost." : " would be lost.");
    }

    private static String passedOver(ElectionOutcome outcome) {
        return brokers(outcome.partition().passedOver(outcome.winner()), "and");
    }

    /** For example "broker 1", "brokers 1, 2 and 3" or "broker 1 or 2". */
    static String brokers(Collection<Integer> ids, String conjunction) {
        List<Integer> all = List.copyOf(ids);
        int last = all.size() - 1;
        if (last == 0) {
            return "broker " + all.get(0);
        }
        return (conjunction.equals("and") ? "brokers " : "broker ")
            + all.subList(0, last).stream().map(String::valueOf).collect(Collectors.joining(", "))
            + " " + conjunction + " " + all.get(last);
    }
}
