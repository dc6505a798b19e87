// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.degrade;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Settings;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/** restore: ends the degrade of topics. */
public final class RestoreVerb implements Verb {

    @Override
    public String name() {
        return "restore";
    }

    @Override
    public String help() {
        return "End the degrade of topics before its period is over.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("topics").metavar("TOPIC").nargs("*").help("The topics to restore.");
        parser.addArgument("--all").action(Arguments.storeTrue()).help("Restore every degraded topic.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        List<String> names = call.list("topics");
        if (names.isEmpty() != call.options().getBoolean("all")) {
            throw new UsageException("Give either the names of topics or --all.");
        }
        ClusterView view = call.read();
        Set<String> degraded = view.topics().values().stream().filter(topic -> DegradeVerb.of(topic) != null)
            .map(Topic::name).collect(Collectors.toSet());
        Map<String, String> deletions = new LinkedHashMap<>();
        Invocation.topics(view, names.isEmpty() ? degraded : call.readable("topics"))
            .forEach(topic -> deletions.put(topic.name(), null));
        return print(degraded, DegradeChange.apply(call, view, deletions, Map.of()), call.output());
    }

    /** Prints the result; {@code degraded} names the topics that had a degrade before the change. */
    public static int print(Set<String> degraded, DegradeChange change, Output output) {
        if (output.isJson()) {
            Map<String, Object> document = Output.document("restore", change.answer());
            document.put("topics", change.documents());
            output.json(document);
            return change.answer().exitCode();
        }
        ClusterView view = change.view();
        List<Impact> restored = change.changed().stream().filter(topic -> degraded.contains(topic.name()))
            .map(topic -> Impact.now(view, topic)).toList();
        List<Impact> problems = Impact.problems(restored);
        Report report = new Report(output, verdict(change, restored));
        if (!problems.isEmpty()) {
            new Outage(view, change.topics(), output.reach()).sentences().forEach(report::cause);
        }
        change.addRefusals(report);
        problems.forEach(impact -> report.finding(impact.describe(), impact.topic().name()));
        for (Topic topic : change.changed()) {
            Settings settings = view.settings(topic);
            report.finding(!degraded.contains(topic.name()) ? "not degraded" : "restored to min.insync.racks="
                + settings.minRacks() + " and min.insync.replicas=" + settings.minReplicas(), topic.name());
        }
        if (!problems.isEmpty()) {
            report.next("Wait until the replicas are in sync, or see how to degrade again:", output.command("status"));
        } else if (!restored.isEmpty()) {
            report.next("Check that the records written during the degrade have reached enough racks:",
                output.command("ledger"));
        }
        report.print();
        return change.answer().exitCode();
    }

    private static String verdict(DegradeChange change, List<Impact> restored) {
        if (restored.isEmpty()) {
            return !change.refusals().isEmpty() ? "The restore failed."
                : "Nothing was restored: no " + (change.topics().isEmpty() ? "" : "given ") + "topic is degraded.";
        }
        long blocked = Impact.count(restored, prediction -> prediction.writable() != Verdict.YES);
        return "Restored " + (restored.size() == change.topics().size() ? "" : restored.size() + " of ")
            + Report.count(change.topics().size(), "topic") + (blocked == 0 ? ". Writes with acks=all are accepted."
            : ", but writes with acks=all are now rejected for " + blocked + " of them.");
    }
}
