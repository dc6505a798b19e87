// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.inspect.OkToStopVerb;
import io.rackspan.tools.racks.inspect.StopCheck.Obstacle;
import io.rackspan.tools.racks.roll.RollPlan.Step;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The outcome of a roll, as text or JSON.
 *
 * @param failure null if the roll is complete, or if a dry run found nothing that would stop it
 */
record RollReport(RollOptions options, RollState state, List<Step> steps, List<Integer> remaining,
                  int leadersNotReturned, RollFailure failure) {

    static final String RESUME = "Repeat the command with --resume to continue with the unfinished nodes.";

    /** Returns the exit code. */
    int print(Output output) {
        Verdict answer = failure == null ? Verdict.YES : failure.kind.answer();
        if (output.isJson()) {
            output.json(document(answer));
            return answer.exitCode();
        }
        Report report = new Report(output, verdict());
        if (failure != null) {
            report.cause(failure.getMessage());
            OkToStopVerb.addObstacles(report, failure.obstacles);
            addRemedy(report, output);
            if (state.hasBegun()) {
                report.note((remaining.isEmpty() ? "" : "Not finished: " + Outage.nodes("node", remaining) + ". ")
                    + "The progress is saved in " + state.path().toAbsolutePath() + ".").next(RESUME);
            }
        } else if (options.dryRun()) {
            report.next("Repeat the command without --dry-run.");
        } else if (leadersNotReturned > 0) {
            report.note("The roll could not return " + Report.count(leadersNotReturned, "leader") + ".");
            report.next("By default, Kafka moves leadership back within minutes. To do that now:", output.kafkaCommand(
                "kafka-leader-election.sh", "--election-type", "preferred", "--all-topic-partitions"));
        }
        if (!options.skipped().isEmpty()) {
            report.note("Skipped: " + Outage.nodes("node", options.skipped()) + ".");
        }
        if (options.dryRun()) {
            steps.stream().filter(step -> !step.obstacles().isEmpty()).findFirst().ifPresent(step ->
                report.note("The roll would wait until it is OK to stop " + step + "."));
            report.table(List.of("STEP", "NODES", "RACK", "HOST"), rows());
        }
        report.print();
        return answer.exitCode();
    }

    private String verdict() {
        if (failure != null) {
            int finished = state.finished().size();
            return options.dryRun() ? "Dry run: the roll would not start."
                : !state.hasBegun() ? "No node was restarted."
                : "The roll has stopped after " + finished + " of " + Report.count(finished + remaining.size(), "node")
                    + ".";
        }
        return options.dryRun() ? "Dry run: " + Report.count(steps.stream().mapToInt(step ->
                Target.ids(step.targets()).size()).sum(), "node") + " would restart in "
                + Report.count(steps.size(), "step") + "."
            : "Restarted " + Report.count(state.finished().size(), "node") + "; all have caught up.";
    }

    private void addRemedy(Report report, Output output) {
        String skip = "--skip " + failure.nodes.stream().map(String::valueOf).collect(Collectors.joining(","));
        switch (failure.kind) {
            case NOT_RUNNING -> report.next("Start or reconnect those nodes. To leave out nodes that are down, add "
                + skip + ".");
            case UNSAFE -> addRemedyOfObstacles(report, output, skip);
            case COMMAND_FAILED -> report.next("Correct the cause that the command has printed. If you restart the "
                + "node yourself, add " + skip + ".");
            case COMMAND_TIMEOUT -> report.next("Check that the command is not still running on the node's host. It "
                + "must return after the restart; --command-timeout gives it longer.");
            case NOT_RESTARTED -> report.next("Check that the command restarts the node in ROLL_NODE, or raise "
                + "--stop-timeout. If the node needs no restart, add " + skip + ".");
            case NOT_BACK -> report.next("Read the log of the node, and start it if it is down. --wait gives it longer "
                + "to catch up.");
            case HIDDEN_TOPICS -> report.next("Give the user those permissions, or use another --command-config.");
            case UNREADABLE -> report.next("Check the cluster:", output.command("status"));
        }
    }

    private void addRemedyOfObstacles(Report report, Output output, String skip) {
        if (failure.obstacles.stream().anyMatch(obstacle -> !obstacle.waitFor().isEmpty())) {
            report.next("Find out why those nodes are not in sync:", output.command("status"));
        }
        List<Obstacle> lasting = failure.obstacles.stream().filter(each -> !OkToStopVerb.isTemporary(each)).toList();
        if (lasting.stream().anyMatch(obstacle -> obstacle.topic() == null)) {
            report.next("The quorum needs at least three voters that restart separately. To leave these nodes out, add "
                + skip + ".");
        }
        List<String> topics = lasting.stream().map(Obstacle::topic).filter(Objects::nonNull).distinct().toList();
        if (topics.stream().anyMatch(options.acceptedTopics()::contains)) {
            report.next("An unclean election could lose records of an accepted topic. Set "
                + "unclean.leader.election.enable=false there.");
        } else if (!topics.isEmpty()) {
            report.next("If these topics may be unavailable during the restarts, add --accept-topic="
                + (topics.size() <= 5 ? String.join(",", topics) : "TOPIC,...") + ". Otherwise check their placement:",
                output.command("audit"));
        }
    }

    private List<List<Object>> rows() {
        List<List<Object>> rows = new ArrayList<>();
        for (int step = 0; step < steps.size(); step++) {
            for (Target target : steps.get(step).targets()) {
                String rack = target.rack().isEmpty() ? "-" : RackNames.list(List.of(target.rack()));
                rows.add(List.of(step + 1, target, rack, target.host()));
            }
        }
        return rows;
    }

    private Map<String, Object> document(Verdict answer) {
        Map<String, Object> document = Output.document("roll", answer);
        document.put("dryRun", options.dryRun());
        document.put("stateFile", state.path().toAbsolutePath().toString());
        document.put("steps", steps.stream().map(step -> Target.ids(step.targets())).toList());
        document.put("finished", state.finished());
        document.put("remaining", remaining);
        document.put("skipped", options.skipped());
        document.put("leadersNotReturned", leadersNotReturned);
        Map<String, Object> cause = new LinkedHashMap<>();
        if (failure != null) {
            cause.put("kind", failure.kind);
            cause.put("nodes", failure.nodes);
            cause.put("text", failure.getMessage());
            cause.put("obstacles", failure.obstacles.stream().map(OkToStopVerb::document).toList());
        }
        document.put("failure", failure == null ? null : cause);
        return document;
    }
}
