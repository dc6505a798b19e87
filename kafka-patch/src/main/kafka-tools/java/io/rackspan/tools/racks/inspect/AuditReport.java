// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UnflushedTopics;
import io.rackspan.tools.racks.common.VoidingSettings;
import io.rackspan.tools.racks.inspect.AuditVerb.Request;
import io.rackspan.tools.racks.inspect.AuditVerb.Result;
import io.rackspan.tools.racks.move.PlacementAudit;
import io.rackspan.tools.racks.move.PlacementAudit.Finding;
import io.rackspan.tools.racks.move.PlacementAudit.Kind;
import io.rackspan.tools.racks.move.PlacementAudit.Severity;
import io.rackspan.tools.racks.move.Plan.Delay;
import io.rackspan.tools.racks.move.Plan.Postponed;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The text output of audit. */
record AuditReport(ClusterView view, Request request, Result result, Output output) {

    private static final int SIMILAR_SHOWN = 3;
    private static final int TOPICS_IN_COMMAND = 5;

    void print(VoidingSettings voiding, UnflushedTopics unflushed) {
        Report report = new Report(output,
            QuorumWarnings.defect(output).map(text -> text + " ").orElse("") + voiding.verdict() + verdict());
        addCauses(report);
        for (Finding finding : output.isVerbose() ? result.findings() : worstOfEachPartition()) {
            String text = finding.text().replace(PlacementAudit.INTERNAL, "");
            report.finding(finding.kind().severity() + ", " + text, finding.topic());
        }
        PlacementAudit audit = new PlacementAudit(view, request.minRacks());
        long bothSites = request.scope().topics().stream().map(view.topics()::get).filter(audit::requiresBothSites)
            .count();
        if (bothSites > 0) {
            report.note("Both racks are required by " + Report.count(bothSites, "topic")
                + ". If a rack fails, their writes stop until you degrade them.");
        }
        unflushed.addTo(report, output);
        WeakInternalTopics.in(view).addTo(report);
        voiding.addTo(report);
        if (request.repair() != null) {
            addRepair(report);
        } else if (!result.findings().isEmpty()) {
            report.next("Plan a repair:", command("repair.json", 0));
        }
        if (result.findings().stream().anyMatch(finding -> finding.kind() == Kind.RACK_HOLDS_QUORUM)) {
            report.next("Where one rack alone can acknowledge writes, set min.insync.racks=2 after the repair. Check "
                + "first that no topic would reject writes:",
                output.command("preflight", "--set", "min.insync.racks=2"));
        }
        if (!result.similar().isEmpty()) {
            report.next("Give all brokers of a site the same broker.rack. If these racks do fail independently, "
                + "add --distinct-racks.");
        }
        addDetails(report, audit);
        report.print();
    }

    private String verdict() {
        if (result.findings().isEmpty()) {
            return !result.similar().isEmpty() ? "Some rack names look like one site."
                : "Placement is OK: no findings in " + Report.count(request.scope().topics().size(), "topic") + ".";
        }
        Map<String, Severity> worst = new HashMap<>();
        result.findings().forEach(finding -> worst.putIfAbsent(finding.topic(), finding.kind().severity()));
        Map<Severity, Integer> counts = new EnumMap<>(Severity.class);
        worst.values().forEach(severity -> counts.merge(severity, 1, Integer::sum));
        List<String> parts = new ArrayList<>();
        counts.forEach((severity, count) -> parts.add(count + " " + severity.name().toLowerCase(Locale.ROOT)));
        return "Placement problems in " + worst.size() + " of " + Report.count(request.scope().topics().size(), "topic")
            + ": " + String.join(", ", parts) + ".";
    }

    private void addCauses(Report report) {
        int shown = output.isVerbose() ? result.similar().size() : Math.min(SIMILAR_SHOWN, result.similar().size());
        for (int i = 0; i < shown; i++) {
            int hidden = i == shown - 1 ? result.similar().size() - shown : 0;
            report.cause(result.similar().get(i).text() + ", so one site may count as two racks."
                + (hidden == 0 ? "" : " --verbose shows " + hidden + " more."));
        }
    }

    /** The lesser findings of a partition follow from its worst one. */
    private List<Finding> worstOfEachPartition() {
        Set<String> seen = new HashSet<>();
        return result.findings().stream().filter(finding -> seen.add(finding.topic() + "-" + finding.partition()))
            .toList();
    }

    private void addRepair(Report report) {
        String file = request.repair().toString();
        if (result.plan().moves().isEmpty()) {
            report.note(file + " was not written, because no move would help now."
                + (Files.exists(request.repair()) ? " The existing file is from an earlier run." : ""));
        } else {
            report.note("Wrote " + file + ": it moves " + Report.count(result.plan().moves().size(), "partition")
                + ", copies " + Report.count(result.copies(), "replica") + " and leaves "
                + Report.count(result.left().size(), "finding") + ".");
            List<String> words = new ArrayList<>(List.of("--execute", "--reassignment-json-file", file));
            if (!result.inventory().running().isEmpty()) {
                words.add("--additional");
            }
            report.next("Start the reassignment. It deletes each replaced replica once the new ones are in sync:",
                output.kafkaCommand("kafka-reassign-partitions.sh", words.toArray(String[]::new)));
        }
        Map<Delay, List<String>> postponed = new EnumMap<>(Delay.class);
        for (Postponed each : result.plan().postponed()) {
            postponed.computeIfAbsent(each.reason(), reason -> new ArrayList<>())
                .add(each.topic() + "-" + each.partition());
        }
        postponed.forEach((reason, partitions) ->
            report.note("Repair again " + condition(reason) + ": " + Report.some(partitions) + "."));
        if (postponed.containsKey(Delay.BROKERS_CLOSED)) {
            result.inventory().closedBrokers().forEach(report::note);
        }
        int replicationFactor = replicationFactorFor(result.left());
        if (replicationFactor > request.scope().replicationFactor()) {
            report.next("Some findings need more replicas. Add them, and select topics with --topic:",
                command(file, replicationFactor));
        }
    }

    private String condition(Delay reason) {
        return switch (reason) {
            case BROKERS_DOWN -> "when brokers " + view.brokers().keySet().stream().filter(id -> !view.isAlive(id))
                .toList() + " are back";
            case BROKERS_CLOSED, IMPOSSIBLE -> "when more brokers take replicas";
            case NO_LEADER -> "when these partitions have a leader";
            case REASSIGNING -> "when the current reassignments have finished";
            case OVER_LIMIT -> "for the partitions beyond --max-partitions";
        };
    }

    /** The replication factor that these findings call for, or 0 if more replicas would not help. */
    private int replicationFactorFor(List<Finding> findings) {
        int racks = view.racks().size();
        int needed = 0;
        for (Finding finding : findings) {
            ClusterView.Settings settings = view.settings(view.topics().get(finding.topic()));
            int replicas = finding.replicas().size();
            int minRacks = Math.max(request.minRacks(), settings.minRacks());
            int wanted = Math.min(view.brokers().size(),
                Math.max(racks == 2 ? 4 : Math.min(racks, settings.minRacks() + 1),
                    Math.max(minRacks, settings.minReplicas() + 1)));
            if (wanted > replicas) {
                needed = Math.max(needed, wanted);
            }
        }
        return racks < 2 ? 0 : needed;
    }

    private String command(String file, int replicationFactor) {
        List<String> words = new ArrayList<>(List.of("audit", "--repair", file));
        if (request.minRacks() != 2) {
            words.addAll(List.of("--min-racks", String.valueOf(request.minRacks())));
        }
        if (request.distinctRacks()) {
            words.add("--distinct-racks");
        }
        Set<String> affected = new TreeSet<>(result.left().stream().map(Finding::topic).toList());
        boolean selected = request.scope().topics().size() < view.topics().size();
        if (replicationFactor > 0) {
            words.addAll(List.of("--replication-factor", String.valueOf(replicationFactor)));
        }
        // Without --topic, the replication factor would also be raised for topics that have no finding.
        if (selected || replicationFactor > 0 && affected.size() <= TOPICS_IN_COMMAND) {
            affected.forEach(topic -> words.addAll(List.of("--topic", topic)));
        }
        return output.command(words);
    }

    private void addDetails(Report report, PlacementAudit audit) {
        List<List<Object>> shares = new ArrayList<>();
        audit.shares().forEach((rack, share) -> shares.add(List.of(RackNames.list(List.of(rack)), share.brokers(),
            share.replicas(), share.leaders(), share.preferredLeaders())));
        report.details(List.of("RACK", "BROKERS", "REPLICAS", "LEADERS", "PREFERRED-LEADERS"), shares);
        report.details(List.of("SEVERITY", "FINDING", "PARTITION", "REPLICAS", "WHY"), result.findings().stream()
            .<List<Object>>map(finding -> List.of(finding.kind().severity(), finding.kind(),
                finding.topic() + "-" + finding.partition(), finding.replicas(), finding.text())).toList());
    }
}
