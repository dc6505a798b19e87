// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.degrade;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Settings;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Periods;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;

/** degrade: lowers min.insync.racks of topics, and optionally min.insync.replicas, for a limited time. */
public final class DegradeVerb implements Verb {

    /** Starts the reason of an autopilot's degrade. Any other degrade is an operator's. */
    public static final String AUTOPILOT_MARK = "autopilot: ";

    private static final int MAX_MINIMUM = 9_999;

    /**
     * The options of the verb.
     *
     * @param names    the topics; empty with --affected
     * @param racks    the value of --to, or null
     * @param replicas the value of --min-insync-replicas, or null
     */
    public record Request(List<String> names, Integer racks, Integer replicas, String period, String reason) {

        public static Request of(Namespace options) throws UsageException {
            List<String> names = options.getList("topics");
            if (names.isEmpty() != options.getBoolean("affected")) {
                throw new UsageException("Give either the names of topics or --affected.");
            }
            Integer racks = minimum(options, "to", "--to");
            Integer replicas = minimum(options, "min_insync_replicas", "--min-insync-replicas");
            if (racks == null && replicas == null) {
                throw new UsageException("Give --to, --min-insync-replicas, or both.");
            }
            if (!options.getString("reason").matches("\\P{Cntrl}{1,200}")) {
                throw new UsageException("--reason must be one line of 1 to 200 characters.");
            }
            if (options.getString("reason").startsWith(AUTOPILOT_MARK)) {
                System.err.println("Warning: An autopilot takes a degrade with this reason for its own.");
            }
            return new Request(names, racks, replicas, Periods.normalize(options.getString("for")),
                options.getString("reason"));
        }

        private static Integer minimum(Namespace options, String key, String option) throws UsageException {
            Integer value = options.getInt(key);
            if (value != null && (value < 1 || value > MAX_MINIMUM)) {
                throw new UsageException(option + " " + value + ": it must be between 1 and " + MAX_MINIMUM + ".");
            }
            return value;
        }

        /** The value of min.insync.racks.degrade for this topic; null if it would lower nothing. */
        public String valueFor(ClusterView view, Topic topic) {
            Settings declared = view.settings(DegradeNeed.withoutDegrade(topic));
            boolean lowersReplicas = replicas != null && replicas < declared.minReplicas();
            int to = racks == null ? declared.minRacks() : racks;
            // For a topic that was named with --to, the controller explains why it rejects the value.
            if (!lowersReplicas && to >= declared.minRacks() && (names.isEmpty() || racks == null)) {
                return null;
            }
            return "to=" + (lowersReplicas ? Math.min(to, declared.minRacks()) + ",replicas=" + replicas : to)
                + ",for=" + period + ",reason=" + reason;
        }
    }

    @Override
    public String name() {
        return "degrade";
    }

    @Override
    public String help() {
        return "Lower the minimums of topics for a limited time, so that they accept writes during an outage.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("topics").metavar("TOPIC").nargs("*").help("The topics to degrade.");
        parser.addArgument("--affected").action(Arguments.storeTrue())
            .help("Degrade every topic, internal ones included, that has too few racks or replicas in sync.");
        parser.addArgument("--to").metavar("N").type(Integer.class).help("The min.insync.racks for the period.");
        parser.addArgument("--min-insync-replicas").metavar("N").type(Integer.class)
            .help("The min.insync.replicas for the period, for the topics that require more.");
        parser.addArgument("--for").metavar("TIME").required(true)
            .help("The period, such as 90m, 1h30m or PT2H; at most 7d. The degrade then ends by itself.");
        parser.addArgument("--reason").metavar("TEXT").required(true)
            .help("The reason, which is stored with the degrade and your principal.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Request request = Request.of(call.options());
        ClusterView view = call.read();
        Map<String, String> values = new LinkedHashMap<>();
        Map<String, String> skipped = new LinkedHashMap<>();
        for (Topic topic : request.names.isEmpty() ? DegradeNeed.of(view, view.topics().values()).topics()
                : Invocation.topics(view, call.readable("topics"))) {
            String value = request.valueFor(view, topic);
            if (value == null) {
                skipped.put(topic.name(), "the given minimums are not below those of the topic");
            } else {
                values.put(topic.name(), value);
            }
        }
        return print(request, DegradeChange.apply(call, view, values, skipped), call.output());
    }

    public static int print(Request request, DegradeChange change, Output output) {
        ClusterView view = change.view();
        List<Impact> impacts = change.changed().stream().map(topic -> Impact.now(view, topic)).toList();
        long rejecting = Impact.count(impacts, prediction -> prediction.refusal() != null);
        Verdict answer = change.answer().and(Verdict.of(rejecting == 0));
        if (change.topics().isEmpty() && output.reach().splitsAnIsr(view.topics().values())) {
            answer = output.confirm(answer, List.of());
        }
        if (output.isJson()) {
            output.json(document(change, answer));
            return answer.exitCode();
        }
        long leaderless = Impact.count(impacts, prediction -> prediction.leader() < 0);
        Report report = new Report(output, verdict(change, rejecting, leaderless));
        if (!change.topics().isEmpty()) {
            new Outage(view, change.topics(), output.reach()).sentences().forEach(report::cause);
        }
        change.addRefusals(report);
        Impact.problems(impacts).forEach(impact -> report.finding(impact.describe(), impact.topic().name()));
        change.changed().stream().filter(topic -> of(topic) != null)
            .forEach(topic -> report.finding(describe(view, topic), topic.name()));
        if (!impacts.isEmpty()) {
            report.note("Records written during the degrade have only the lowered guarantee.");
            if (new Outage(view, change.changed(), output.reach()).areSitesApart()) {
                report.note("Both sites lead partitions, so the loss of either one now loses records.");
            }
        }
        if (leaderless > 0) {
            report.next("A degrade elects no leaders. Find out what the controller is waiting for:",
                output.command("recover"));
        }
        addDegradeSteps(report, request, change, output);
        report.print();
        return answer.exitCode();
    }

    private static String verdict(DegradeChange change, long rejecting, long leaderless) {
        if (change.topics().isEmpty()) {
            return "Nothing was degraded: no topic has too few racks or replicas in sync.";
        }
        if (change.changed().isEmpty()) {
            return change.answer() == Verdict.UNKNOWN ? "The degrade failed." : "Nothing was degraded.";
        }
        String until = change.changed().stream().map(DegradeVerb::of).filter(Objects::nonNull).map(Degrade::until)
            .min(Comparator.naturalOrder()).map(end -> " until " + time(end)).orElse("");
        String effect = rejecting > 0 ? ", but writes with acks=all are still rejected for " + rejecting + " of them."
            : leaderless > 0 ? ", but there are partitions without a leader in " + leaderless + " of them."
            : change.refusals().isEmpty() ? ". Writes with acks=all are accepted." : ".";
        return "Degraded " + change.changedCount() + until + effect;
    }

    private static void addDegradeSteps(Report report, Request request, DegradeChange change, Output output) {
        ClusterView view = change.view();
        boolean byName = !request.names.isEmpty();
        List<Impact> impacts = change.topics().stream().map(topic -> Impact.now(view, topic)).toList();
        DegradeNeed need = DegradeNeed.of(view, change.topics());
        boolean isTooHigh = isBelow(need.racks(), request.racks) || isBelow(need.replicas(), request.replicas);
        if (view.level() > 0 && isTooHigh && Impact.count(impacts, Impact::lacksReplicas) > 0) {
            report.next("To accept writes with the replicas that are in sync now, run:",
                need.command(output, byName, request.period, request.reason));
        }
        if (!change.changed().isEmpty()) {
            report.next("When the replicas are in sync again, end the degrade early:", byName
                ? output.command("restore", List.of(), change.changed().stream().map(Topic::name).toList())
                : output.command("restore", "--all"));
        }
    }

    private static boolean isBelow(Integer needed, Integer given) {
        return needed != null && (given == null || needed < given);
    }

    private static Map<String, Object> document(DegradeChange change, Verdict answer) {
        List<Map<String, Object>> topics = change.documents();
        for (int i = 0; i < topics.size(); i++) {
            Topic topic = change.topics().get(i);
            topics.get(i).put("minInsyncReplicas", change.view().settings(topic).minReplicas());
            if (!change.refusals().containsKey(topic.name())) {
                RemainingRejections remaining = RemainingRejections.of(change.view(), topic);
                topics.get(i).put("stillRefusing", remaining.document());
                topics.get(i).put("withoutLeader", remaining.leaderless());
            }
        }
        Map<String, Object> document = Output.document("degrade", answer);
        document.put("topics", topics);
        return document;
    }

    /** The degrade of a topic; null if it has none. */
    public static Degrade of(Topic topic) {
        return Degrade.of(topic.own().get(Degrade.NAME));
    }

    /** Describes the degrade of a topic that has one. */
    public static String describe(ClusterView view, Topic topic) {
        Degrade degrade = of(topic);
        Settings declared = view.settings(DegradeNeed.withoutDegrade(topic));
        List<String> lowered = new ArrayList<>();
        if (degrade.to() != declared.minRacks() || degrade.replicas() == 0) {
            lowered.add("min.insync.racks=" + degrade.to() + " instead of " + declared.minRacks());
        }
        if (degrade.replicas() > 0) {
            lowered.add("min.insync.replicas=" + degrade.minReplicas(declared.minReplicas()) + " instead of "
                + declared.minReplicas());
        }
        return "degraded to " + String.join(" and ", lowered) + " until " + time(degrade.until()) + ", by "
            + degrade.by() + ": " + degrade.reason();
    }

    private static Instant time(Instant instant) {
        return instant.truncatedTo(ChronoUnit.SECONDS);
    }

    /** The JSON fields of a degrade; null for null. */
    public static Map<String, Object> document(Degrade degrade) {
        if (degrade == null) {
            return null;
        }
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("to", degrade.to());
        fields.put("from", degrade.from().isEmpty() ? null : Integer.valueOf(degrade.from()));
        fields.put("replicas", degrade.replicas() == 0 ? null : degrade.replicas());
        fields.put("since", degrade.since().toString());
        fields.put("until", degrade.until().toString());
        fields.put("by", degrade.by());
        fields.put("reason", degrade.reason());
        return fields;
    }
}
