// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.recover.ElectionOutcome.Action;
import io.rackspan.tools.racks.recover.LeaderlessPartition.Finding;
import io.rackspan.tools.racks.recover.RecoveryClient.Snapshot;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The text output of the recover command: the verdict, the findings, and the next commands. */
final class RecoverReport {

    private static final int MAX_NAMES = 8;

    private final Snapshot snapshot;
    private final List<ElectionOutcome> outcomes;
    private final RecoverOptions options;
    private final Output output;

    RecoverReport(Snapshot snapshot, List<ElectionOutcome> outcomes, RecoverOptions options, Output output) {
        this.snapshot = snapshot;
        this.outcomes = outcomes;
        this.options = options;
        this.output = output;
    }

    void print() {
        List<String> head = new ArrayList<>(List.of(output.qualified(verdict())));
        if (!output.access().isComplete()) {
            head.add("WARNING: The result is incomplete. " + output.access().describe());
        }
        addEmptyDiskWarning(head);
        if (snapshot.warning() != null) {
            head.add("WARNING: " + snapshot.warning());
        }
        head.forEach(output::line);
        List<String> steps = nextSteps();
        printGroups(Report.MAX_LINES - head.size() - (steps.isEmpty() ? 0 : steps.size() + 2));
        if (!steps.isEmpty()) {
            output.line("");
            output.line("Next:");
            steps.forEach(step -> output.line("  " + step));
        }
    }

    private String verdict() {
        if (outcomes.isEmpty()) {
            return snapshot.warning() == null ? "Every partition has a leader (" + snapshot.partitions() + " checked)."
                : "It is not known whether every partition has a leader (" + snapshot.partitions() + " checked).";
        }
        String leaderless = outcomes.size() + " of " + snapshot.partitions() + " partition(s) have no leader.";
        if (!options.elect()) {
            return leaderless;
        }
        if (options.changesCluster()) {
            return "Elected a leader for " + count(Action.ELECTED) + " of " + outcomes.size()
                + " leaderless partition(s); " + count(outcome -> !outcome.hasLeader()) + " still have no leader.";
        }
        long planned = count(Action.WOULD_ELECT);
        String reason = options.dryRun() || planned == 0 ? "" : " without --accept-data-loss";
        return (options.dryRun() ? "Dry run: nothing" : "Nothing") + " was elected" + reason + ". " + leaderless + " "
            + (planned == 0 ? "None would get one." : planned + " would get one, and may lose acknowledged records.");
    }

    /** The totals come first, because a long report shows only some of the findings. */
    private void addEmptyDiskWarning(List<String> lines) {
        long elected = count(outcome -> outcome.isEmptyDisk() && outcome.hasLeader());
        long waiting = count(outcome -> outcome.isEmptyDisk() && !outcome.hasLeader());
        if (elected > 0) {
            lines.add("WARNING: " + elected + " partition(s) are now led by an EMPTY replica and lose ALL records.");
        }
        if (waiting > 0) {
            lines.add("WARNING: For " + waiting + " partition(s) the only candidate is an EMPTY replica. "
                + "Electing it loses ALL records.");
        }
    }

    /** Prints as many findings as fit into the given number of lines, but at least one. */
    private void printGroups(int room) {
        Map<List<String>, List<LeaderlessPartition>> groups = new LinkedHashMap<>();
        outcomes.stream()
            .sorted(Comparator.comparing((ElectionOutcome outcome) -> !outcome.isEmptyDisk())
                .thenComparing(outcome -> outcome.partition().finding()))
            .forEach(outcome -> groups.computeIfAbsent(RecoverExplanation.of(outcome), text -> new ArrayList<>())
                .add(outcome.partition()));
        int left = room - (groups.size() > 1 ? 2 : 0);
        int hidden = 0;
        boolean isFirst = true;
        for (Map.Entry<List<String>, List<LeaderlessPartition>> group : groups.entrySet()) {
            List<LeaderlessPartition> partitions = group.getValue();
            int textLines = 2 + group.getKey().size();
            int tableLines = 1 + partitions.get(0).replicas().size() + (partitions.size() > 1 ? 1 : 0);
            if (options.verbose() || isFirst || hidden == 0 && textLines <= left) {
                boolean withTable = options.verbose() || textLines + tableLines <= left;
                printGroup(partitions, group.getKey(), withTable);
                left -= textLines + (withTable ? tableLines : 0);
            } else {
                hidden += partitions.size();
            }
            isFirst = false;
        }
        if (hidden > 0) {
            output.line("");
            output.line(hidden + " more partition(s) have other findings; --verbose shows them.");
        }
    }

    private void printGroup(List<LeaderlessPartition> partitions, List<String> explanation, boolean withTable) {
        String names = partitions.stream().limit(MAX_NAMES).map(partition -> partition.id().toString())
            .collect(Collectors.joining(", "));
        output.line("");
        output.line(names + (partitions.size() > MAX_NAMES ? " and " + (partitions.size() - MAX_NAMES) + " more" : ""));
        explanation.forEach(line -> output.line("  " + line));
        if (!withTable) {
            return;
        }
        List<LeaderlessPartition> shown = options.verbose() ? partitions : partitions.subList(0, 1);
        List<List<Object>> rows = new ArrayList<>();
        for (LeaderlessPartition partition : shown) {
            partition.replicas().forEach(broker -> rows.add(row(partition, broker)));
        }
        output.table(List.of("  PARTITION", "BROKER", "RUNNING", "DISK", "LAST-EPOCH", "LOG-END"), rows);
        if (shown.size() < partitions.size()) {
            output.line("  --verbose shows the replicas of the other " + (partitions.size() - 1) + " partition(s).");
        }
    }

    private static List<Object> row(LeaderlessPartition partition, int broker) {
        List<Object> cells = new ArrayList<>(List.of("  " + partition.id()));
        for (Object value : RecoverDocument.replica(partition, broker).values()) {
            if (value instanceof Boolean running) {
                cells.add(running ? "yes" : "no");
            } else {
                cells.add(value == null ? "-" : value);
            }
        }
        return cells;
    }

    private List<String> nextSteps() {
        List<LeaderlessPartition> waiting = outcomes.stream().filter(outcome -> !outcome.hasLeader())
            .map(ElectionOutcome::partition).toList();
        Set<Integer> stopped = new TreeSet<>();
        Set<Integer> unusable = new TreeSet<>();
        for (LeaderlessPartition partition : waiting) {
            if (partition.needsOperator()) {
                continue;
            }
            List<Integer> needed = partition.awaited().isEmpty() ? partition.replicas() : partition.awaited();
            needed.stream().filter(broker -> !partition.running().contains(broker)).forEach(stopped::add);
            needed.stream().filter(partition::isRunningWithoutLog).forEach(unusable::add);
        }
        List<String> steps = new ArrayList<>();
        if (!stopped.isEmpty()) {
            steps.add("Start " + RecoverExplanation.brokers(stopped, "and")
                + " with the existing data. The controller then elects leaders by itself.");
        }
        if (!unusable.isEmpty()) {
            steps.add("Check " + RecoverExplanation.brokers(unusable, "and")
                + " for an offline log directory or a shutdown in progress, and restart with the existing data.");
        }
        if (count(Action.FAILED) > 0 || isWaiting(Finding.REPORTS_PENDING)) {
            steps.add("Check again in a few seconds:");
            steps.add("  " + options.command());
        }
        addElectionSteps(steps);
        addSalvageStep(steps);
        waiting.stream().filter(partition -> partition.finding() == Finding.LOGS_NOT_COMPARED)
            .filter(partition -> !partition.running().isEmpty()).findFirst()
            .ifPresent(partition -> addKafkaElection(steps, partition));
        return steps;
    }

    private void addElectionSteps(List<String> steps) {
        if (isWaiting(Finding.LOGS_CONFLICT)) {
            steps.add("Where logs conflict, copy them, and keep one whose disk was not restored. Only a running broker "
                + "is elected, so stop the others if the preview names a wrong one.");
        }
        if (!options.elect() && (isWaiting(Finding.LOSS_POSSIBLE) || isWaiting(Finding.EMPTY_DISK)
                || isWaiting(Finding.LOGS_CONFLICT))) {
            steps.add("If you cannot wait, preview an election that may lose acknowledged records:");
            steps.add("  " + options.command("--elect", "--dry-run"));
        }
        if (count(Action.WOULD_ELECT) > 0) {
            steps.add("If you cannot wait and accept the loss, run:");
            steps.add("  " + options.command("--elect", "--accept-data-loss")
                + (options.allowEmptyDisk() ? " --allow-empty-disk" : ""));
        }
        if (count(outcome -> outcome.action() == Action.SKIPPED && outcome.isEmptyDisk()) > 0) {
            steps.add("Only if the absent disks are lost for good, preview the election of the empty disks:");
            steps.add("  " + options.command("--elect", "--dry-run", "--allow-empty-disk"));
        }
    }

    /** The lost records exist until their brokers follow the new leaders. */
    private void addSalvageStep(List<String> steps) {
        Set<Integer> absent = new TreeSet<>();
        outcomes.stream().filter(outcome -> outcome.action() == Action.ELECTED)
            .forEach(outcome -> absent.addAll(outcome.partition().passedOver(outcome.winner())));
        if (!absent.isEmpty()) {
            steps.add("To salvage the lost records, copy the data of " + RecoverExplanation.brokers(absent, "and")
                + " before the next start, which deletes them.");
        }
    }

    private void addKafkaElection(List<String> steps, LeaderlessPartition example) {
        steps.add("If a controller runs stock Kafka or an older build and a disk is lost, elect BEFORE its broker "
            + "starts on a new disk. That controller can elect the empty replica, which discards ALL records.");
        steps.add("If you cannot wait, Kafka's unclean election picks the longest running log, or beside such nodes "
            + "the first running replica, and discards the records that it lacks. Check the disks, then run for "
            + "example:");
        steps.add("  kafka-leader-election.sh " + options.connection() + " --election-type unclean --topic "
            + example.id().topic() + " --partition " + example.id().partition());
    }

    private boolean isWaiting(Finding finding) {
        return count(outcome -> !outcome.hasLeader() && outcome.partition().finding() == finding) > 0;
    }

    private long count(Action action) {
        return count(outcome -> outcome.action() == action);
    }

    private long count(Predicate<ElectionOutcome> condition) {
        return outcomes.stream().filter(condition).count();
    }
}
