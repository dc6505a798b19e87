// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.common.utils.Time;

import net.sourceforge.argparse4j.inf.ArgumentParser;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Settings;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.Quorum;
import io.rackspan.prediction.RackFailures;
import io.rackspan.prediction.RackFailures.Losses;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Summary;
import io.rackspan.tools.racks.common.UnflushedTopics;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.VoidingSettings;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.degrade.DegradeVerb;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;

/** status: which topics refuse and why, which are one rack from it, and how many racks may be lost. */
public final class StatusVerb implements Verb {

    private static final int TRANSACTIONS_TIMEOUT_MS = 10_000;

    private record Row(Partition partition, Prediction now, RackFailures failures) {

        boolean isAtEdge() {
            return failures.availability() == 0;
        }

        boolean hasSet() {
            return !partition.electable().isEmpty();
        }

        boolean isLeaderless() {
            return partition.leader() < 0;
        }

        boolean mayLackRecords() {
            return !partition.electable().unclean().isEmpty();
        }
    }

    private record Rows(Topic topic, List<Row> rows) {

        RackFailures failures() {
            return rows.stream().map(Row::failures).reduce(RackFailures::and).orElseThrow();
        }

        List<Prediction> now() {
            return rows.stream().map(Row::now).toList();
        }

        long count(Predicate<Row> which) {
            return rows.stream().filter(which).count();
        }
    }

    @Override
    public String name() {
        return "status";
    }

    @Override
    public String help() {
        return "Show which topics reject writes or block readers, why, and what to do next.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        Invocation.addTopicOption(parser);
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        ClusterReader.Snapshot snapshot = call.snapshot();
        ClusterView view = NodeWarnings.addKnownDisks(call, call.located(snapshot.view()));
        QuorumWarnings.read(call, view).addTo(call.output(), view, call.output().isJson());
        Collection<Topic> topics = call.selectedTopics(view);
        FailedReplicas.read(call, view, topics).addTo(call.output());
        LogWarnings.read(call, topics).addTo(call.output());
        TransactionCluster cluster = new AdminTransactionCluster(call.admin(), call.connection().gateway().id(),
            snapshot.reach().silent(), TRANSACTIONS_TIMEOUT_MS);
        StuckTransactions transactions =
            new TransactionCheck(cluster, call.output(), Time.SYSTEM, snapshot.nowMs()).run(view, topics);
        return run(view, topics, snapshot.unenforced(), transactions, call.output());
    }

    public static int run(ClusterView view, Collection<Topic> topics, Output output) {
        return run(view, topics, List.of(), output);
    }

    /** @param unenforced one explanation for each value that is set but not enforced */
    public static int run(ClusterView view, Collection<Topic> topics, List<String> unenforced, Output output) {
        return run(view, topics, unenforced, StuckTransactions.NONE, output);
    }

    static int run(ClusterView view, Collection<Topic> topics, List<String> unenforced, StuckTransactions transactions,
                   Output output) {
        Losses losses = new Losses(view);
        List<Rows> found = topics.stream().map(topic -> rows(view, losses, topic)).toList();
        Verdict answer = found.stream().flatMap(rows -> rows.now().stream()).map(Prediction::fine).reduce(Quorum.after(view, Loss.NONE), Verdict::and)
            .and(Verdict.of(DiskWarnings.effectOnWrites(output).isEmpty() && QuorumWarnings.defect(output).isEmpty()));
        answer = answer.and(transactions.answer()).and(NodeWarnings.areDisksKnown(output)).and(FailedReplicas.answer(output));
        List<String> blocked = BlockedCommits.in(view, topics).topics().stream().map(Topic::name).toList();
        answer = answer.and(Verdict.of(blocked.isEmpty())).and(LogWarnings.answer(output));
        // A degraded topic accepts writes on either side of a cut.
        if (output.reach().splitsAnIsr(topics.stream().filter(topic -> DegradeVerb.of(topic) == null).toList())) {
            answer = output.confirm(answer, List.of());
        }
        int quorum = RackFailures.ofQuorum(view);
        RackFailures all = found.stream().map(Rows::failures).reduce(new RackFailures(quorum, view.racks().size()), RackFailures::and);
        if (output.isJson()) {
            Map<String, Object> document = document(view, found, answer, all, quorum, unenforced);
            document.put("cutOffRacks", new Outage(view, topics, output.reach()).cutOffRacks());
            document.put("blockedCommits", blocked);
            transactions.addTo(document);
            VoidingSettings.in(view, topics).addTo(document);
            UnflushedTopics.in(view, topics).addTo(document);
            document.put("warnings", output.warnings());
            output.json(document);
        } else {
            Report report = report(view, found, all, unenforced, transactions, output);
            if (answer == Verdict.YES || output.isVerbose()) // During an outage the report has no room for it
                UnflushedTopics.in(view, topics).addTo(report, output);
            report.print();
        }
        return answer.exitCode();
    }

    private static Rows rows(ClusterView view, Losses losses, Topic topic) {
        return new Rows(topic, topic.partitions().stream()
            .map(partition -> new Row(partition, Predictor.now(view, topic, partition), RackFailures.of(losses, topic, partition))).toList());
    }

    private static Map<String, Object> document(ClusterView view, List<Rows> topics, Verdict answer, RackFailures all, int quorum, List<String> unenforced) {
        Map<String, Object> document = Output.document("status", answer);
        Map<String, Object> cluster = Summary.ofCluster(view);
        cluster.put("maxRackFailures", Summary.ofFailures(all.availability(), all.data()));
        cluster.put("maxRackFailuresOfControllers", quorum);
        document.put("cluster", cluster);
        List<Object> described = new ArrayList<>();
        List<Object> partitions = new ArrayList<>();
        for (Rows own : topics) {
            Settings settings = view.settings(own.topic);
            Map<String, Object> found = Summary.ofTopic(own.topic, own.now());
            found.put("minInsyncReplicas", settings.minReplicas());
            found.put("minInsyncRacks", settings.minRacks());
            found.put("degrade", DegradeVerb.document(DegradeVerb.of(own.topic)));
            found.put("oneRackFromRefusing", own.count(Row::isAtEdge));
            found.put("withoutLeader", own.count(Row::isLeaderless));
            found.put("withElectableSet", own.count(Row::hasSet));
            found.put("withoutElectableReplica", own.count(row -> row.partition.lacksElectable()));
            found.put("mayLackRecords", own.count(Row::mayLackRecords));
            found.put("maxRackFailures", Summary.ofFailures(own.failures().availability(), own.failures().data()));
            described.add(found);
            own.rows.forEach(row -> partitions.add(partition(view, row)));
        }
        document.put("topics", described);
        document.put("weakInternalTopics", WeakInternalTopics.in(view).topics());
        document.put("partitions", partitions);
        document.put("notEnforced", unenforced);
        return document;
    }

    private static Map<String, Object> partition(ClusterView view, Row row) {
        Map<String, Object> found = new LinkedHashMap<>(Summary.ofPartition(view, row.now));
        found.put("replicas", row.partition.replicas());
        found.put("elr", row.partition.elr());
        found.put("electableSet", row.partition.electable().members());
        found.put("mayLackRecords", row.partition.electable().unclean());
        found.put("maxRackFailures", Summary.ofFailures(row.failures.availability(), row.failures.data()));
        return found;
    }

    private static Report report(ClusterView view, List<Rows> topics, RackFailures all, List<String> unenforced,
                                 StuckTransactions transactions, Output output) {
        List<Impact> impacts = topics.stream().map(own -> new Impact(view, own.topic, own.now())).toList();
        List<String> atEdge = topics.stream().filter(own -> own.failures().availability() == 0).map(own -> own.topic.name()).toList();
        return new StatusReport(view, impacts, transactions, output).build(atEdge, all, unenforced)
            .details(List.of("TOPIC", "PARTITIONS", "MIN-REPLICAS", "MIN-RACKS", "RACKS-IN-SYNC", "REFUSING", "ONE-RACK-FROM-IT", "WITH-ELR", "WITH-SET",
                "MAX-RACKS-AVAILABLE", "MAX-RACKS-DATA", "REASON"), topics.stream().map(own -> tableRow(view, own)).toList());
    }

    private static List<Object> tableRow(ClusterView view, Rows own) {
        Settings settings = view.settings(own.topic);
        RackFailures failures = own.failures();
        int racks = own.rows.stream().mapToInt(row -> view.span(row.partition.isr())).min().orElse(0);
        return List.of(own.topic.name(), own.rows.size(), settings.minReplicas(), settings.minRacks(), racks,
            own.count(row -> row.now.writable() != Verdict.YES), own.count(Row::isAtEdge), own.count(row -> !row.partition.elr().isEmpty()),
            own.count(Row::hasSet), failures.availability() < 0 ? "-" : failures.availability(), failures.data(), Summary.reason(own.now()));
    }
}
