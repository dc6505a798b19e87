// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Loss;
import io.rackspan.tools.racks.common.CommitLogs;
import io.rackspan.tools.racks.common.CommitLogs.Shortage;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.degrade.DegradeNeed;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The topics that accept writes, but whose commits are rejected because an internal topic lacks their racks. */
record BlockedCommits(ClusterView view, List<Topic> topics, List<Shortage> causes) {

    static BlockedCommits in(ClusterView view, Collection<Topic> candidates) {
        CommitLogs logs = new CommitLogs(view);
        List<Topic> topics = candidates.stream().filter(topic -> !logs.blockingNow(topic).isEmpty()
            && Impact.now(view, topic).predictions().stream().noneMatch(Impact::lacksReplicas)).toList();
        return new BlockedCommits(view, topics, logs.shortages());
    }

    /** The topics that would still accept writes after a loss, given their predictions for it. */
    static BlockedCommits after(ClusterView view, Loss loss, List<Impact> impacts) {
        CommitLogs logs = new CommitLogs(view, loss.brokers());
        List<Topic> topics = impacts.stream().filter(impact -> !logs.blockingNow(impact.topic()).isEmpty()
            && impact.predictions().stream().noneMatch(Impact::lacksReplicas)).map(Impact::topic).toList();
        return new BlockedCommits(view, topics, logs.shortages());
    }

    List<String> names() {
        return topics.stream().map(Topic::name).toList();
    }

    String finding() {
        return "commits are rejected: too few racks in "
            + String.join(", ", causes.stream().map(cause -> cause.log().name()).distinct().sorted().toList());
    }

    /** The part of the first line of status. */
    Optional<String> clause() {
        return topics.isEmpty() ? Optional.empty()
            : Optional.of("commits on " + Report.count(topics.size(), "topic") + " are rejected");
    }

    void addFindings(Report report) {
        String text = finding();
        names().forEach(topic -> report.finding(text, topic));
    }

    /** @param suggestsDegrade false if the report has that step already */
    void addSteps(Report report, Output output, boolean suggestsDegrade) {
        if (topics.isEmpty()) {
            return;
        }
        if (causes.stream().anyMatch(Shortage::isMisplaced)) {
            report.next("Internal topics are assigned to fewer racks than these topics require. Plan a repair:",
                output.command("audit", "--repair", "repair.json"));
        }
        if (suggestsDegrade) {
            report.next("To accept these commits now with a lower guarantee, run:",
                DegradeNeed.of(view, topics).command(output, false, "2h", "internal topics lack racks"));
        }
    }
}
