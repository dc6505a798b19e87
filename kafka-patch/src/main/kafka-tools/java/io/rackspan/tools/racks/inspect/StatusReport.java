// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.common.Rule;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.LeaderRule.Refusal;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Quorum;
import io.rackspan.prediction.RackFailures;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.VoidingSettings;
import io.rackspan.tools.racks.degrade.DegradeNeed;
import io.rackspan.tools.racks.degrade.DegradeVerb;

import java.util.ArrayList;
import java.util.List;

/** The text output of status. */
final class StatusReport {

    private static final String SUGGESTED_PERIOD = "2h";

    private final ClusterView view;
    private final List<Impact> impacts;
    private final List<Topic> topics;
    private final List<Topic> degraded;
    private final Outage outage;
    private final StuckTransactions transactions;
    private final BlockedCommits commits;
    private final Output output;

    StatusReport(ClusterView view, List<Impact> impacts, StuckTransactions transactions, Output output) {
        this.view = view;
        this.impacts = impacts;
        this.topics = impacts.stream().map(Impact::topic).toList();
        this.degraded = topics.stream().filter(topic -> DegradeVerb.of(topic) != null).toList();
        this.outage = new Outage(view, topics, output.reach());
        this.transactions = transactions;
        this.commits = BlockedCommits.in(view, topics);
        this.output = output;
    }

    /**
     * Builds the report.
     *
     * @param atEdge     the topics that accept writes, but not after the loss of one more rack
     * @param tolerated  the rack failures that all topics and the controllers tolerate
     * @param unenforced one explanation for each value that is set but not enforced
     */
    Report build(List<String> atEdge, RackFailures tolerated, List<String> unenforced) {
        List<Impact> problems = Impact.problems(impacts);
        Report report = new Report(output, verdict(problems) + (unenforced.isEmpty() ? ""
            : " " + Report.count(unenforced.size(), "configured value") + (unenforced.size() == 1 ? " is" : " are")
                + " not enforced."));
        boolean isHealthy = problems.isEmpty() && degraded.isEmpty() && commits.topics().isEmpty() && hasQuorum();
        outage.sentences().forEach(isHealthy ? report::note : report::cause);
        problems.forEach(impact -> report.finding(impact.describe(), impact.topic().name()));
        commits.addFindings(report);
        transactions.addFindings(report);
        degraded.forEach(topic -> report.finding(DegradeVerb.describe(view, topic), topic.name()));
        topics.forEach(topic -> addElectableSets(report, topic));
        atEdge.forEach(topic -> report.finding("writes stop if one more rack fails", topic));
        addUnenforced(report, unenforced);
        VoidingSettings.in(view, topics).addTo(report);
        addNotes(report, tolerated);
        // During an outage the report has no room for advice.
        if (isHealthy || output.isVerbose()) {
            WeakInternalTopics.in(view).addTo(report);
        }
        addSteps(report);
        commits.addSteps(report, output, Impact.count(impacts, Impact::lacksReplicas) == 0);
        transactions.addSteps(report, output);
        if (isHealthy && !atEdge.isEmpty()) {
            report.next("See the effect of losing each rack:", output.command("what-if", "--all-racks", "1"));
        }
        return report;
    }

    private boolean hasQuorum() {
        return Quorum.after(view, Loss.NONE) == Verdict.YES;
    }

    private String verdict(List<Impact> problems) {
        String quorum = hasQuorum() ? QuorumWarnings.defect(output).map(text -> text + " ").orElse("")
            : "A majority of the controllers is down. ";
        if (topics.isEmpty()) {
            return quorum + "The cluster has no topics.";
        }
        long blocked = Impact.count(impacts, prediction -> prediction.writable() != Verdict.YES);
        long leaderless = Impact.count(impacts, prediction -> prediction.leader() < 0);
        List<String> parts = new ArrayList<>();
        if (blocked > 0) {
            parts.add(blocked + " of " + Report.count(topics.size(), "topic") + (blocked == 1 ? " rejects" : " reject")
                + " writes with acks=all");
        } else if (DiskWarnings.effectOnWrites(output).isPresent()) {
            parts.add(DiskWarnings.effectOnWrites(output).get());
        } else {
            parts.add((topics.size() == 1 ? "Topic " + topics.get(0).name() + " accepts"
                : "All " + topics.size() + " topics accept") + " writes with acks=all");
        }
        if (leaderless > 0) {
            parts.add(leaderless + (leaderless == 1 ? " has" : " have") + " partitions without a leader");
        }
        if (problems.size() > blocked) {
            parts.add(problems.size() - blocked + " may lose acknowledged records");
        }
        if (!degraded.isEmpty()) {
            parts.add(degraded.size() + (degraded.size() == 1 ? " is" : " are") + " degraded");
        }
        commits.clause().ifPresent(parts::add);
        transactions.clause().ifPresent(parts::add);
        if (FailedReplicas.answer(output) == Verdict.NO) {
            parts.add("replicas have stopped copying");
        }
        if (LogWarnings.answer(output) == Verdict.NO) {
            parts.add("logs are damaged");
        }
        return quorum + String.join("; ", parts) + ".";
    }

    private static void addElectableSets(Report report, Topic topic) {
        if (topic.partitions().stream().anyMatch(Partition::lacksElectable)) {
            report.finding("no member of an electable set can lead", topic.name());
        } else if (topic.partitions().stream().anyMatch(partition -> !partition.electable().unclean().isEmpty())) {
            report.finding("a member of an electable set restarted uncleanly and may lack records", topic.name());
        }
    }

    private void addUnenforced(Report report, List<String> unenforced) {
        int shown = output.isVerbose() ? unenforced.size() : Math.min(1, unenforced.size());
        unenforced.subList(0, shown).forEach(text -> report.note("Warning: " + text));
        if (shown < unenforced.size()) {
            report.note("Use --verbose to see all " + unenforced.size() + " values that are not enforced.");
        }
    }

    private void addNotes(Report report, RackFailures tolerated) {
        if (outage.isSiteDown()) {
            report.note("A site also counts as down while it is cut off from the active controller.");
        }
        report.note("Cluster: " + Report.count(view.brokers().size(), "broker") + " in " + Outage.racks(view.racks())
            + "; rackspan.version " + view.level() + "; eligible leader replicas " + (view.elr() ? "on." : "off."));
        report.note("Racks that can fail now: " + Math.max(0, tolerated.availability())
            + " without losing availability, " + tolerated.data() + " without losing data.");
        if (!Quorum.unknownRacks(view).isEmpty()) {
            report.note("The racks of controllers " + Quorum.unknownRacks(view) + " are unknown and may lower the "
                + "first number. Set their broker.rack, or use --controller-racks.");
        } else if (RackFailures.ofQuorum(view) == 0) {
            report.note("The controller quorum does not survive every further rack failure.");
        }
    }

    /** The site to drain is the one that this host does not reach, or else either. */
    private void addDrainStep(Report report) {
        if (outage.areSitesApart() && Rule.EARLY_FAILOVER.isAvailable(view.level())) {
            report.next("Before a degrade, move the leaders to one site, or both will hold the only copy of records. "
                + "Records that the drained site has accepted with acks=1 since the cut hold their leaders back:",
                output.command("drain", "--rack", outage.cutOffRacks().stream().findFirst().orElse(view.racks().last()),
                    "--wait", "60"));
        }
    }

    private void addSteps(Report report) {
        boolean byName = topics.size() < view.topics().size();
        if (!hasQuorum()) {
            report.next("Start the controllers first. Without them, no leader is elected and no setting can change.");
        }
        if (Impact.count(impacts, prediction -> prediction.leader() < 0) > 0) {
            report.next("Before any unclean election, see which brokers the controller is waiting for:",
                output.command("recover"));
            report.next("If a broker cannot return, preview the election that continues without it:",
                output.command("recover", "--elect", "--dry-run"));
        }
        for (String rack : outage.possiblyIsolated()) {
            report.next("The leaders in " + Outage.racks(List.of(rack)) + " may be cut off from complete replicas in "
                + "other racks. If that lasts, stop that rack's brokers. A partition with records that they have "
                + "accepted with acks=1 since the cut then waits for them, or for recover --elect. Check first:",
                output.command("ok-to-stop", "--rack", rack));
        }
        DegradeNeed need = DegradeNeed.of(view, topics);
        if (Impact.count(impacts, Impact::lacksReplicas) > 0) {
            if (view.level() == 0) {
                report.next("Bring the replicas back, or lower min.insync.replicas with kafka-configs.sh. New records "
                    + "then have fewer copies, until you raise it again.");
            } else {
                addDrainStep(report);
                report.next("Writes resume when the replicas are back in sync. To accept them now with a lower "
                    + "guarantee, run:", need.command(output, byName, SUGGESTED_PERIOD, outage.reason("")));
            }
        } else if (!degraded.isEmpty()) {
            report.next(need.topics().isEmpty() ? "Enough replicas are in sync again. End the degrade:"
                : "When the replicas are in sync again, end the degrade early:", byName
                ? output.command("restore", List.of(), degraded.stream().map(Topic::name).toList())
                : output.command("restore", "--all"));
        }
        if (Impact.count(impacts, now -> now.refusal() == Refusal.INCONSISTENT_REPLICA_CONFIGURATION) > 0) {
            report.next("Topics with too few assigned replicas or racks need a reassignment or a lower minimum:",
                output.command("audit"));
        }
    }
}
