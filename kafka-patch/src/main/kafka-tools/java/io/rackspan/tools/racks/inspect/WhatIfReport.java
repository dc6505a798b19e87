// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.metadata.Flushing;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Quorum;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Summary;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The text output of what-if, for one loss or for several alternatives. */
final class WhatIfReport {

    private static final List<String> HEAD = List.of("TOPIC", "PARTITIONS", "ACKS=ALL", "ACKS=-2", "ACKS=1",
        "READABLE", "ELECTABLE", "SAFE", "REASON");

    private record Finding(String text, String topic) { }

    /** The result for one loss, without the predictions, of which there may be millions in all. */
    private record Case(String lost, Verdict answer, Verdict quorum, String effect, List<Finding> findings,
                        List<List<Object>> rows) { }

    private final ClusterView view;
    private final Output output;
    private final List<Case> cases = new ArrayList<>();
    private boolean isUnclean;

    WhatIfReport(ClusterView view, Output output) {
        this.view = view;
        this.output = output;
    }

    void add(Loss loss, Verdict answer, Verdict quorum, List<Impact> impacts, BlockedCommits commits) {
        List<Finding> findings = new ArrayList<>();
        Impact.problems(impacts).forEach(impact -> findings.add(new Finding(impact.describe(), impact.topic().name())));
        String blocked = commits.finding();
        commits.names().forEach(topic -> findings.add(new Finding(blocked, topic)));
        String effect = commits.clause().map(clause -> clause + "; ").orElse("") + effect(quorum, impacts);
        List<List<Object>> rows = output.isVerbose() ? impacts.stream().map(WhatIfReport::row).toList() : List.of();
        isUnclean = loss.unclean();
        cases.add(new Case(words(loss), answer, quorum, effect, findings, rows));
    }

    void print() {
        Report report = cases.size() == 1 ? single(cases.get(0)) : several();
        Flushing flushing = view.flushing();
        if (isUnclean && cases.stream().flatMap(each -> each.findings.stream()).map(Finding::topic)
            .anyMatch(flushing::includes)) {
            report.note("Flushed topics lose records only with the disks. For a power cut, leave out --unclean.");
        }
        if (cases.stream().anyMatch(each -> each.quorum == Verdict.UNKNOWN)) {
            report.next("The racks of controllers " + Quorum.unknownRacks(view) + " are unknown. Run this again with "
                + "--controller-racks ID=RACK,...");
        } else if (cases.stream().anyMatch(each -> each.quorum == Verdict.NO)) {
            report.next("Spread the controllers so that a majority of them survives.");
        }
        if (cases.stream().anyMatch(each -> each.quorum == Verdict.YES && !each.findings.isEmpty())) {
            report.next("Check whether another placement of the replicas avoids this:", output.command("audit"));
        }
        report.print();
    }

    private Report single(Case only) {
        Report report = new Report(output, "Without " + only.lost + ", " + only.effect + ".");
        if (only.quorum == Verdict.NO) {
            report.cause("Without a controller quorum, no leader is elected and no replica can leave the ISR.");
        }
        only.findings.forEach(finding -> report.finding(finding.text, finding.topic));
        return report.details(HEAD, only.rows);
    }

    private Report several() {
        List<Case> bad = cases.stream().filter(each -> each.answer != Verdict.YES)
            .sorted(Comparator.comparing(Case::answer).thenComparing(each -> each.findings.size()).reversed()).toList();
        Report report = new Report(output, bad.isEmpty()
            ? "In all " + cases.size() + " cases, every topic stays writable and no acknowledged record is lost."
            : "The cluster is affected in " + bad.size() + " of " + cases.size() + " cases. Without "
                + bad.get(0).lost + ", " + bad.get(0).effect + ".");
        List<String> noQuorum = bad.stream().filter(each -> each.quorum == Verdict.NO).map(Case::lost).toList();
        if (!noQuorum.isEmpty()) {
            report.cause("The controllers lose their quorum in " + Report.count(noQuorum.size(), "case") + ": without "
                + Report.some(noQuorum) + ".");
        }
        bad.forEach(each -> each.findings.forEach(
            finding -> report.finding("without " + each.lost + ", " + finding.text, finding.topic)));
        List<List<Object>> rows = new ArrayList<>();
        cases.forEach(each -> each.rows.forEach(row -> rows.add(prepend(each.lost, row))));
        return report.details(prepend("WITHOUT", HEAD), rows);
    }

    private static <T> List<T> prepend(T first, List<T> others) {
        List<T> all = new ArrayList<>(others);
        all.add(0, first);
        return all;
    }

    private static String words(Loss loss) {
        String brokers = Outage.nodes("broker", loss.brokers());
        String lost = loss.racks().isEmpty() ? brokers
            : Outage.racks(loss.racks()) + (loss.brokers().isEmpty() ? "" : " (" + brokers + ")");
        return lost + (loss.unclean() ? " and their data" : "");
    }

    private static String effect(Verdict quorum, List<Impact> impacts) {
        List<String> parts = new ArrayList<>();
        if (quorum != Verdict.YES) {
            parts.add("the controllers " + (quorum == Verdict.NO ? "would" : "may") + " lose their quorum");
        }
        List<Prediction> worst = impacts.stream().map(impact -> Summary.worst(impact.predictions())).toList();
        addCount(parts, worst.stream().map(Prediction::writable).toList(), "stop accepting writes with acks=all");
        addCount(parts, worst.stream().map(Prediction::readable).toList(), "have partitions without a leader");
        List<Verdict> intact = worst.stream()
            .map(each -> each.readable() == Verdict.YES ? each.safe().and(each.electable()) : each.safe()).toList();
        addCount(parts, intact, "lose acknowledged records");
        if (parts.isEmpty()) {
            parts.add("every topic stays writable");
        }
        if (intact.stream().allMatch(Verdict.YES::equals)) {
            parts.add("no acknowledged record would be lost");
        }
        return String.join("; ", parts);
    }

    /** Says how many topics would suffer a consequence or, if that is certain for none, how many may. */
    private static void addCount(List<String> parts, List<Verdict> results, String consequence) {
        long certain = results.stream().filter(Verdict.NO::equals).count();
        long possible = results.stream().filter(Verdict.UNKNOWN::equals).count();
        String of = " of " + Report.count(results.size(), "topic");
        if (certain > 0) {
            parts.add(certain + of + " would " + consequence + (possible > 0 ? ", and " + possible + " more may" : ""));
        } else if (possible > 0) {
            parts.add(possible + of + " may " + consequence);
        }
    }

    private static List<Object> row(Impact impact) {
        Prediction worst = Summary.worst(impact.predictions());
        return List.of(impact.topic().name(), impact.predictions().size(), worst.writable(), worst.writableFew(),
            worst.writableOne(), worst.readable(), worst.electable(), worst.safe(),
            Summary.reason(impact.predictions()));
    }
}
