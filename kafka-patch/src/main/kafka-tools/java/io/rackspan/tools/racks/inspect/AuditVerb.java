// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.ReassignmentFile;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Summary;
import io.rackspan.tools.racks.common.UnflushedTopics;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.VoidingSettings;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.move.Goal;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.move.InventoryReader;
import io.rackspan.tools.racks.move.Move;
import io.rackspan.tools.racks.move.PlacementAudit;
import io.rackspan.tools.racks.move.PlacementAudit.Finding;
import io.rackspan.tools.racks.move.Plan;
import io.rackspan.tools.racks.move.PlannedMoves;
import io.rackspan.tools.racks.move.Planner;
import io.rackspan.tools.racks.move.SimilarRacks;
import io.rackspan.tools.racks.move.SimilarRacks.Similar;

import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** audit: checks the placement of replicas and the names of racks, and writes a reassignment that repairs them. */
public final class AuditVerb implements Verb {

    /** The topics to check, and the limits of their repair. */
    record Scope(Collection<String> topics, int replicationFactor, int maxPartitions) { }

    /** @param repair the file for a reassignment, or null */
    record Request(int minRacks, boolean distinctRacks, Path repair, Scope scope) { }

    /** @param left the findings that remain after the plan */
    record Result(List<Finding> findings, List<Similar> similar, Inventory inventory, Plan plan, List<Finding> left) {

        long copies() {
            return plan.moves().stream().mapToLong(Move::copies).sum();
        }
    }

    @Override
    public String name() {
        return "audit";
    }

    @Override
    public String help() {
        return "Check that replicas are spread over enough racks, and plan a repair.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("--min-racks").metavar("N").type(Integer.class).setDefault(2)
            .help("The number of racks that every partition must span (default: 2).");
        Invocation.addTopicOption(parser);
        parser.addArgument("--distinct-racks").action(Arguments.storeTrue())
            .help("Confirm that racks with similar names are separate fault domains.");
        parser.addArgument("--repair").metavar("FILE")
            .help("Write a file for kafka-reassign-partitions.sh that fixes the findings, worst first.");
        parser.addArgument("--replication-factor").metavar("N").type(Integer.class)
            .help("With --repair: add replicas across racks to partitions that have fewer than N.");
        parser.addArgument("--max-partitions").metavar("N").type(Integer.class)
            .help("With --repair: move only the N worst partitions.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Namespace options = call.options();
        String file = options.getString("repair");
        int minRacks = positive(options, "min-racks", 2);
        int replicationFactor = positive(options, "replication-factor", 1);
        int maxPartitions = positive(options, "max-partitions", Integer.MAX_VALUE);
        if (file == null && (options.get("replication_factor") != null || options.get("max_partitions") != null)) {
            throw new UsageException("--replication-factor and --max-partitions need --repair FILE.");
        }
        ClusterReader.Snapshot snapshot = call.snapshot();
        Inventory inventory = file == null ? Inventory.of(call.located(snapshot.view())) : InventoryReader.read(call);
        ClusterView view = inventory.view();
        QuorumWarnings.read(call, view).addTo(call.output(), view, true);
        snapshot.warnOfUnenforced(call.output());
        List<String> topics = call.selectedTopics(view).stream().map(Topic::name).toList();
        Scope scope = new Scope(topics, replicationFactor, maxPartitions);
        Path repair = file == null ? null : Path.of(file);
        Request request = new Request(minRacks, options.getBoolean("distinct_racks"), repair, scope);
        return run(inventory, request, call.output());
    }

    private static int positive(Namespace options, String option, int otherwise) throws UsageException {
        Integer value = options.getInt(option.replace('-', '_'));
        if (value != null && value < 1) {
            throw new UsageException("--" + option + " must be at least 1, but is " + value + ".");
        }
        return value == null ? otherwise : value;
    }

    static int run(Inventory inventory, Request request, Output output) throws UsageException {
        ClusterView view = inventory.view();
        if (request.scope.replicationFactor() > view.brokers().size()) {
            throw new UsageException("--replication-factor is " + request.scope.replicationFactor()
                + ", but the cluster has only " + Report.count(view.brokers().size(), "broker") + ".");
        }
        PlacementAudit audit = new PlacementAudit(view, request.minRacks);
        List<Finding> findings = audit.findings(request.scope.topics());
        Goal goal = new Goal.Repaired(Set.copyOf(request.scope.topics())::contains, request.minRacks,
            request.scope.replicationFactor(), request.scope.maxPartitions());
        Plan plan = request.repair == null ? Plan.NONE : Planner.plan(inventory, goal);
        List<Finding> left = findings;
        if (!plan.moves().isEmpty()) {
            ReassignmentFile.write("--repair", request.repair, plan.document());
            left = new PlacementAudit(PlannedMoves.apply(view, plan.moves()), request.minRacks)
                .findings(request.scope.topics());
        }
        List<Similar> similar = request.distinctRacks ? List.of() : SimilarRacks.in(view.racks());
        Result result = new Result(findings, similar, inventory, plan, left);
        Verdict answer = Verdict.of(left.isEmpty() && similar.isEmpty() && plan.postponed().isEmpty()
            && QuorumWarnings.defect(output).isEmpty());
        List<Topic> topics = request.scope.topics().stream().map(view.topics()::get).toList();
        VoidingSettings voiding = VoidingSettings.in(view, topics);
        UnflushedTopics unflushed = UnflushedTopics.in(view, topics);
        answer = answer.and(voiding.answer());
        if (!view.elr()) { // Only then can brokers have their own min.insync.replicas.
            answer = output.confirm(answer, List.of());
        }
        if (output.isJson()) {
            Map<String, Object> document = Output.document("audit", answer);
            document.put("minRacks", request.minRacks);
            document.put("cluster", Summary.ofCluster(view));
            document.put("shares", audit.shares());
            document.put("findings", findings.stream().map(AuditVerb::document).toList());
            document.put("similarRacks", similar);
            document.put("weakInternalTopics", WeakInternalTopics.in(view).topics());
            document.put("warnings", output.warnings());
            voiding.addTo(document);
            unflushed.addTo(document);
            if (request.repair != null) {
                document.put("repair", repair(result));
                document.put("postponed", plan.postponed());
            }
            output.json(document);
        } else {
            new AuditReport(view, request, result, output).print(voiding, unflushed);
        }
        return answer.exitCode();
    }

    private static Map<String, Object> repair(Result result) {
        Map<String, Object> found = new LinkedHashMap<>();
        found.put("partitions", result.plan.moves().size());
        found.put("copies", result.copies());
        found.put("left", result.left.stream().map(AuditVerb::document).toList());
        return found;
    }

    private static Map<String, Object> document(Finding finding) {
        Map<String, Object> found = new LinkedHashMap<>();
        found.put("kind", finding.kind());
        found.put("severity", finding.kind().severity());
        found.put("topic", finding.topic());
        found.put("partition", finding.partition());
        found.put("replicas", finding.replicas());
        found.put("text", finding.text());
        return found;
    }
}
