// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.preflight;

import org.apache.kafka.common.config.ConfigResource;

import io.rackspan.common.RackspanVersion;
import io.rackspan.common.Rule;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.level.LevelObstacles;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Summary;
import io.rackspan.tools.racks.common.UnflushedTopics;
import io.rackspan.tools.racks.common.VoidingSettings;
import io.rackspan.tools.racks.connect.StockSettings;
import io.rackspan.tools.racks.connect.StockSettings.Own;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The output of preflight. Each print method returns the exit code. */
public final class PreflightReport {

    /** The controller's response to a change of the level. {@code reasons} is empty if it accepts the change. */
    record LevelCheck(short from, short to, Verdict accepted, String reasons) { }

    /** The effect on one topic: the partitions that reject writes now, and those that would begin to. */
    private record Change(Topic topic, Verdict answer, long rejecting, List<Prediction> worse) { }

    private final List<Change> changes;
    private final Verdict writes;
    private final VoidingSettings voiding;
    private final UnflushedTopics unflushedNow;
    private final UnflushedTopics unflushed;
    private final Output output;
    private final Map<String, Object> fields = new LinkedHashMap<>();
    private PlannedReserves reserves = PlannedReserves.NONE;

    /** @param planned the same cluster after the change */
    public PreflightReport(ClusterView view, ClusterView planned, Collection<Topic> topics, Output output) {
        this.changes = topics.stream().map(topic -> change(view, planned, topic)).toList();
        this.writes = changes.stream().map(Change::answer).reduce(Verdict.YES, Verdict::and);
        this.voiding =
            VoidingSettings.in(planned, topics.stream().map(topic -> planned.topics().get(topic.name())).toList());
        this.unflushedNow = UnflushedTopics.in(view, topics);
        this.unflushed = UnflushedTopics.in(planned, topics);
        this.output = output;
    }

    private static Change change(ClusterView view, ClusterView planned, Topic topic) {
        Verdict answer = Verdict.YES;
        long rejecting = 0;
        List<Prediction> worse = new ArrayList<>();
        Topic then = planned.topics().get(topic.name());
        for (int i = 0; i < topic.partitions().size(); i++) {
            Prediction before = Predictor.now(view, topic, topic.partitions().get(i));
            Prediction after = Predictor.now(planned, then, then.partitions().get(i));
            if (before.writable() != Verdict.YES) {
                rejecting++;
            } else if (after.writable() != Verdict.YES) {
                worse.add(after);
            }
            answer = before.writable() == Verdict.NO ? answer : answer.and(after.writable());
        }
        return new Change(topic, answer, rejecting, worse);
    }

    public int printSettings() {
        return print(writes.and(voiding.answer()),
            withTopics(new Report(output, voiding.verdict() + effectOnWrites())));
    }

    int printLevel(LevelCheck check, PlannedReserves planned) {
        addField(check);
        reserves = planned;
        fields.put("lowDirectories", reserves.document());
        String level = "level " + check.to;
        String verdict = switch (check.accepted) {
            case YES -> (check.from == check.to ? "The cluster is at " + level + " already. "
                : "The controller would accept " + level + ". ") + effectOnWrites();
            case NO -> "The controller would reject " + level + ".";
            case UNKNOWN -> "It is unknown whether the controller would accept " + level + ". " + effectOnWrites();
        };
        Report report = withTopics(withCause(new Report(output, voiding.verdict() + verdict), check.reasons));
        reserves.addTo(report);
        Verdict answer = writes.and(check.accepted).and(Verdict.of(reserves.full().isEmpty())).and(voiding.answer());
        if (answer == Verdict.YES && check.from != check.to) {
            report.next("Change the level.", output.kafkaCommand("kafka-features.sh",
                check.to > check.from ? "upgrade" : "downgrade", "--feature",
                RackspanVersion.FEATURE_NAME + "=" + check.to));
        }
        return print(answer, report);
    }

    int printToStock(LevelCheck check, StockSettings stock) {
        addField(check);
        fields.put("unknownToStock", stock.document());
        if (stock.isNothing()) {
            return print(writes, withTopics(new Report(output, "The cluster is ready for stock Kafka: it is at level "
                + "0 and has none of Rackspan's settings.")));
        }
        Report report = new Report(output, "The cluster is not ready for stock Kafka.");
        if (stock.level() > 0) {
            report.cause(RackspanVersion.FEATURE_NAME + " is at level " + stock.level() + ".");
        }
        String others = LevelObstacles.withoutSettings(check.reasons);
        withTopics(withSettings(withCause(report, others), stock.set(), "stock Kafka does not know "));
        if (Rule.EARLY_FAILOVER.isAvailable(stock.level())) {
            report.next("First go to level 2 and wait for the producers' delivery.timeout.ms, or a broker restart can "
                + "duplicate their retries:", output.kafkaCommand("kafka-features.sh", "downgrade", "--feature",
                RackspanVersion.FEATURE_NAME + "=2"));
        }
        report.next((others.isEmpty() ? "Remove" : "Resolve the causes, then remove")
            + " the settings and lower the level. This ends the rack guarantee and all degrades.", removeCommand());
        return print(Verdict.NO, withObstacles(report, stock));
    }

    /**
     * @param stock    the state after the rollback
     * @param isIntact false if the rollback failed and the settings are not exactly as before
     */
    int printRollback(LevelCheck check, StockSettings stock, List<Own> removed, boolean isIntact) {
        addField(check);
        fields.put("unknownToStock", stock.document());
        fields.put("removed", removed.stream().map(Own::document).toList());
        Report report;
        if (check.accepted != Verdict.YES) {
            report = withCause(new Report(output, "The level was not lowered. " + (isIntact
                ? "All settings are as before." : "Some settings are not as before: the error output has their old "
                + "values, and a degrade must be requested again.")), check.reasons);
            report.next("Resolve the cause and try again.", removeCommand());
        } else if (!stock.isNothing()) {
            report = new Report(output, "The cluster is at level 0, but some of Rackspan's settings are still set.")
                .cause("A stock controller cannot delete settings that it does not know.");
            withSettings(report, stock.set(), "still set: ");
            report.next("Start the active controller from this distribution and try again.", removeCommand());
        } else {
            report = new Report(output, "The cluster is ready for stock Kafka: it is at level 0 and has none of "
                + "Rackspan's settings.");
        }
        return print(stock.isNothing() ? writes : Verdict.NO,
            withObstacles(withSettings(report, removed, "removed "), stock));
    }

    private static Report withObstacles(Report report, StockSettings stock) {
        return report.details(List.of("OBSTACLE"), stock.lines().stream().map(List::<Object>of).toList());
    }

    private String removeCommand() {
        return output.command("preflight", "--level", "0", "--remove");
    }

    private void addField(LevelCheck check) {
        fields.put("levelChange",
            Map.of("from", check.from, "to", check.to, "accepted", check.accepted, "reason", check.reasons));
    }

    private String effectOnWrites() {
        String all = Report.count(changes.size(), "topic");
        String disks = reserves.full().isEmpty() ? ""
            : "It would stop writes on " + Report.count(reserves.full().size(), "full disk") + ".";
        if (writes == Verdict.YES) {
            return disks.isEmpty() ? "No partition of " + all + " would begin to reject writes." : disks;
        }
        long affected = changes.stream().filter(change -> change.answer != Verdict.YES).count();
        return (affected + " of " + all + (writes == Verdict.NO ? " would" : " might") + " begin to reject writes. "
            + disks).trim();
    }

    private static Report withCause(Report report, String reasons) {
        return reasons.isEmpty() ? report : report.cause(reasons);
    }

    private static Report withSettings(Report report, List<Own> settings, String prefix) {
        for (Own own : settings) {
            if (own.resource().type() == ConfigResource.Type.TOPIC) {
                report.finding(prefix + own.settings(), own.resource().name());
            } else {
                report.finding("broker configuration", prefix + own.settings(), LevelSettings.words(own.resource()));
            }
        }
        return report;
    }

    private Report withTopics(Report report) {
        List<List<Object>> rows = new ArrayList<>();
        for (Change change : changes) {
            if (change.answer != Verdict.YES) {
                report.finding(change.worse.isEmpty() ? "the effect on writes is unknown"
                    : change.worse.get(0).reason(), change.topic.name());
                rows.add(List.of(change.topic.name(), change.topic.partitions().size(), change.rejecting,
                    change.worse.size(), Summary.reason(change.worse)));
            }
        }
        if (!rows.isEmpty()) {
            report.next("Start any brokers that are down, and check the placement of these topics.",
                output.command("audit"));
        }
        return report.details(List.of("TOPIC", "PARTITIONS", "REJECTING-NOW", "REJECTING-MORE", "REASON"), rows);
    }

    private int print(Verdict predicted, Report report) {
        Verdict answer = output.confirm(predicted, List.of());
        if (output.isJson()) {
            Map<String, Object> document = Output.document("preflight", answer);
            document.putAll(fields);
            document.put("topics", changes.stream().map(this::document).toList());
            document.put("warnings", output.warnings());
            voiding.addTo(document);
            unflushed.addTo(document);
            output.json(document);
        } else {
            unflushed.addChangeTo(report, unflushedNow, output);
            voiding.addTo(report);
            report.print();
        }
        return answer.exitCode();
    }

    private Map<String, Object> document(Change change) {
        Map<String, Object> found = new LinkedHashMap<>();
        found.put("topic", change.topic.name());
        found.put("partitions", change.topic.partitions().size());
        found.put("answer", change.answer.and(reserves.acceptsWrites(change.topic)));
        found.put("refusingNow", change.rejecting);
        found.put("refusingMore", change.worse.stream().map(p ->
            Map.of("partition", p.partition(), "refusal", String.valueOf(p.refusal()), "reason", p.reason())).toList());
        return found;
    }
}
