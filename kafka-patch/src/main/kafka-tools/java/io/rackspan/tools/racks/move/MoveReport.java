// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.move.Mover.Outcome;
import io.rackspan.tools.racks.move.Plan.Postponed;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The parts of the output that rebalance and replace-rack share. */
final class MoveReport {

    private MoveReport() {
    }

    /** The error for a request that no waiting makes possible. */
    static UsageException impossible(Inventory inventory, Goal.Emptied goal, List<Postponed> partitions,
                                     String remedy) {
        Postponed first = partitions.get(0);
        SortedSet<String> topics = new TreeSet<>(partitions.stream().map(Postponed::topic).toList());
        List<String> sentences = new ArrayList<>(List.of("Nothing was moved, because "
            + Outage.nodes("broker", goal.brokers()) + " cannot be emptied.",
            first.id() + " cannot move: " + first.text() + "."));
        if (partitions.size() > 1) {
            sentences.add("In all, " + partitions.size() + " partitions cannot move (" + Report.some(topics) + ").");
        }
        sentences.addAll(inventory.closedBrokers());
        sentences.add(remedy);
        return new UsageException(String.join(" ", sentences));
    }

    static Map<String, Object> document(String verb, Verdict answer, boolean dryRun, Set<Integer> brokers,
                                        Outcome outcome) {
        Map<String, Object> document = Output.document(verb, answer);
        document.put("dryRun", dryRun);
        document.put("brokers", brokers);
        document.put("partitions", outcome.moved().size());
        document.put("blocked", outcome.blocked().entrySet().stream().map(each -> Map.of("topic",
            each.getKey().topic(), "partition", each.getKey().partition(), "text", each.getValue())).toList());
        return document;
    }

    /** Adds the partitions that have not moved, and a table of the moves for --verbose. */
    static void addOutcome(Report report, Outcome outcome, Output output) {
        outcome.blocked().forEach((id, reason) -> report.finding("partition", reason, id.toString()));
        outcome.last().closedBrokers().forEach(report::note);
        if (outcome.blocked().keySet().stream().map(outcome.last()::partition)
                .anyMatch(partition -> partition != null && partition.leader() < 0)) {
            report.next("See what an election would lose in the partitions without a leader:",
                output.command("recover"));
        }
        Inventory last = outcome.last();
        SortedSet<Integer> down = new TreeSet<>();
        outcome.blocked().keySet().forEach(id -> down.addAll(last.running().getOrDefault(id, List.of())));
        down.removeIf(last.view()::isAlive);
        if (!down.isEmpty() && last.view().level() > 0) {
            report.next("If " + Outage.nodes("broker", down) + " will not return, add "
                + down.stream().map(String::valueOf).collect(Collectors.joining(","))
                + " to rebalance --empty, which gives the running reassignments another target.");
        }
        if (!outcome.blocked().isEmpty()) {
            report.next("Resolve the causes and run this command again.");
        }
        report.details(List.of("PARTITION", "BEFORE", "REPLICAS"), outcome.moved().stream()
            .map(move -> List.<Object>of(move.id(), move.before(), move.after())).toList());
    }
}
