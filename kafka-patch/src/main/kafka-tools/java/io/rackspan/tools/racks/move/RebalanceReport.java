// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.move.Mover.Outcome;
import io.rackspan.tools.racks.move.Plan.Shortage;

import org.apache.kafka.common.TopicPartition;

import net.sourceforge.argparse4j.inf.Namespace;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The output of rebalance. In a dry run, the outcome is the planned one. */
record RebalanceReport(Namespace options, Goal goal, Plan plan, Outcome outcome, Preview preview, Output output) {

    /** Returns the exit code. */
    int print() {
        Verdict answer = output.restricted(Verdict.of(isComplete()));
        if (output.isJson()) {
            Map<String, Object> document = MoveReport.document("rebalance", answer, isDryRun(), emptied(), outcome);
            document.put("notBalanced", notBalanced());
            document.put("notRelieved", outcome.shortages());
            preview.addTo(document);
            output.json(document);
            return answer.exitCode();
        }
        Report report = new Report(output, verdict(answer));
        if (isDryRun() && !plan.all().isEmpty()) {
            preview.sentences(options.getLong("throttle")).forEach(report::note);
        }
        if (isDryRun()) {
            preview.addTable(report);
        } else if (outcome.blocked().isEmpty()) {
            preview.addTable(report, outcome.last());
        }
        addLimits(report);
        addSpace(report);
        if (isDryRun()) {
            addStart(report);
        }
        MoveReport.addOutcome(report, outcome, output);
        report.print();
        return answer.exitCode();
    }

    private boolean isDryRun() {
        return RebalanceVerb.isDryRun(options);
    }

    private boolean isComplete() {
        return outcome.blocked().isEmpty() && outcome.shortages().isEmpty();
    }

    private Set<Integer> emptied() {
        return goal instanceof Goal.Emptied given ? given.brokers() : Set.of();
    }

    private String verdict(Verdict answer) {
        String moved = outcome.moved().isEmpty() && isComplete() ? "Nothing has to move"
            : (isDryRun() ? "Dry run: would move " : "Moved ") + Report.count(outcome.moved().size(), "partition");
        boolean isEmpty = !emptied().isEmpty() && answer == Verdict.YES && !isDryRun() && options.get("topic") == null;
        List<Integer> full = outcome.shortages().stream().map(Shortage::broker).distinct().sorted().toList();
        return moved + (outcome.blocked().isEmpty() ? "." : "; " + outcome.blocked().size() + " cannot move.")
            + (full.isEmpty() ? "" : " Too little space is freed on " + Outage.nodes("broker", full) + ".")
            + (isEmpty ? " No replica is left on " + Outage.nodes("broker", emptied()) + "." : "");
    }

    /** The number of partitions that a balance leaves in place because of their state. */
    private long notBalanced() {
        Inventory inventory = outcome.last();
        Set<TopicPartition> moved = outcome.moved().stream().map(Move::id).collect(Collectors.toSet());
        return !(goal instanceof Goal.Balanced) ? 0 : inventory.view().topics().values().stream()
            .filter(topic -> goal.topics().test(topic.name()))
            .flatMap(topic -> topic.partitions().stream().filter(each -> !Planner.isInSync(inventory.view(), each))
                .map(each -> new TopicPartition(topic.name(), each.index())))
            .filter(id -> !moved.contains(id)).count();
    }

    private void addLimits(Report report) {
        Inventory inventory = outcome.last();
        if (goal instanceof Goal.Balanced balanced) {
            if (notBalanced() > 0) {
                report.note("Partitions that are out of sync or being reassigned do not move for balance: "
                    + notBalanced() + ".");
            }
            List<Integer> skipped = inventory.view().brokers().keySet().stream()
                .filter(id -> !inventory.view().isAlive(id) || inventory.drained().contains(id)).toList();
            if (!skipped.isEmpty()) {
                report.note("A broker that is down or drained is not balanced: " + Outage.nodes("broker", skipped)
                    + ".");
            }
            if (!balanced.acrossRacks() && preview.hasLightRack()) {
                report.note("One rack has few replicas. --across-racks also balances between racks.");
            }
        } else if (emptied().stream().anyMatch(inventory::isOpen)) {
            report.note("Kafka places new partitions on a broker until it is cordoned or unregistered.");
        }
    }

    private void addSpace(Report report) {
        Inventory inventory = outcome.last();
        outcome.shortages().forEach(each -> report.finding("volume", each.text(),
            each.directory() + " of broker " + each.broker() + " lacks " + Report.scaledSize(each.bytes())));
        if (!outcome.shortages().isEmpty()) {
            report.next("Enlarge these volumes, or add brokers to their racks and run this command again.");
        }
        List<Integer> mixed = outcome.shortages().stream().map(Shortage::broker).distinct().sorted()
            .filter(inventory::isOpen).toList();
        if (!mixed.isEmpty()) {
            report.note("Another log directory has room on " + Outage.nodes("broker", mixed) + ". This command does "
                + "not move replicas within a broker; kafka-reassign-partitions.sh does.");
        }
        boolean isFreeing = outcome.moved().stream().flatMap(move -> move.before().stream()
            .filter(broker -> !move.after().contains(broker)))
            .anyMatch(broker -> inventory.storageOf(broker).volumes().stream().anyMatch(Volume::isLow));
        if (isFreeing) {
            report.note("A broker frees the space of a moved replica after log.segment.delete.delay.ms, a minute by "
                + "default.");
        }
    }

    private void addStart(Report report) {
        String file = options.getString("plan_file");
        if (plan.moves().isEmpty()) {
            if (file != null) {
                report.note(file + " was not written, because there is no move to start."
                    + (Files.exists(Path.of(file)) ? " The existing file is from an earlier run." : ""));
            }
        } else if (file == null) {
            report.next("Repeat this command with --throttle BYTES and without --dry-run. It deletes each replaced "
                + "replica once the new one is in sync.");
        } else {
            List<String> words = new ArrayList<>(List.of("--execute", "--reassignment-json-file", file));
            if (options.get("throttle") != null) {
                words.addAll(List.of("--throttle", options.get("throttle").toString()));
            }
            if (!outcome.last().running().isEmpty()) {
                words.add("--additional");
            }
            report.next("Start all moves of " + file + ". Each deletes the replaced replica once the new one is in "
                + "sync:", output.kafkaCommand("kafka-reassign-partitions.sh", words.toArray(String[]::new)));
        }
    }
}
