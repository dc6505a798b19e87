// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.drain.Drain.Blocked;
import io.rackspan.tools.racks.drain.Drain.Result;
import io.rackspan.tools.racks.drain.DrainPlan.Blocker;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** drain: moves leadership off brokers or racks without moving data, and back with --undo. */
public final class DrainVerb implements Verb {

    private static final String LEVEL_1_RISK = "At rackspan.version 1, a leader change can lose records that were "
        + "acknowledged with acks=min.insync.replicas or acks.all.scope.";

    /** @param brokers the brokers to drain or to restore; empty with {@code undo} restores all */
    record Request(SortedSet<Integer> brokers, boolean undo, boolean dryRun, boolean force, int waitSeconds,
                   Path file) { }

    @Override
    public String name() {
        return "drain";
    }

    @Override
    public String help() {
        return "Move leadership off brokers or a rack without moving data, or move it back.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("brokers").metavar("BROKER").type(Integer.class).nargs("*").help("Broker ids.");
        parser.addArgument("--rack").metavar("RACK").action(Arguments.append())
            .help("All brokers of this rack. Can be repeated.");
        parser.addArgument("--undo").action(Arguments.storeTrue())
            .help("Move leadership back to the named brokers, or to all drained brokers if none is named.");
        parser.addArgument("--dry-run").action(Arguments.storeTrue())
            .help("Show the result without changing anything.");
        parser.addArgument("--wait").metavar("SECONDS").type(Integer.class).setDefault(0)
            .help("Wait up to this long for replicas to catch up and for reassignments to finish (default: 0).");
        parser.addArgument(DrainState.OPTION).metavar("FILE")
            .help("The file that records the drained brokers and the original replica order for --undo "
                + "(default: drain-CLUSTER_ID.json in the current directory).");
        parser.addArgument("--force").action(Arguments.storeTrue())
            .help("Discard the records that the named brokers have acknowledged with acks=1 and cannot replicate, but "
                + "not with --undo. Also needed at rackspan.version 1, where a move can lose those of "
                + "acks=min.insync.replicas.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Namespace options = call.options();
        boolean undo = options.getBoolean("undo");
        if (!undo && call.list("brokers").isEmpty() && call.list("rack").isEmpty()) {
            throw new UsageException("Name the brokers to drain, or a rack with --rack.");
        }
        ClusterView view = call.read();
        String clusterId = call.admin().describeCluster().clusterId().get();
        String given = options.getString("state_file");
        Path file = Path.of(given == null ? "drain-" + clusterId.replaceAll("[^\\w-]", "_") + ".json" : given);
        DrainState state = DrainState.read(file, clusterId);
        SortedSet<Integer> brokers = new TreeSet<>(call.<Integer>list("brokers"));
        // A broker can be unregistered while it is drained.
        RackNames.brokers(view, brokers.stream().filter(id -> !undo || !state.drained().contains(id)).toList());
        for (String rack : call.<String>list("rack")) {
            SortedSet<Integer> members = view.brokersIn(List.of(RackNames.rack(view, rack)));
            if (members.isEmpty()) {
                throw new UsageException("Rack '" + rack + "' has no brokers.");
            }
            brokers.addAll(members);
        }
        Request request = new Request(brokers, undo, options.getBoolean("dry_run"), options.getBoolean("force"),
            options.getInt("wait"), file);
        return run(new AdminDrainCluster(call), view, state, request, call.output());
    }

    public static int run(Drain.Cluster cluster, ClusterView view, DrainState state, Request request, Output output)
            throws ExecutionException, InterruptedException, UsageException {
        check(view, state, request);
        Drain drain = new Drain(cluster, state, request.undo, request.brokers);
        Result result = request.dryRun ? drain.dryRun()
            : drain.run(request.file, TimeUnit.SECONDS.toMillis(request.waitSeconds), request.force);
        Verdict answer = Verdict.of(result.blocked().isEmpty());
        if (output.isJson()) {
            Map<String, Object> document = Output.document("drain", answer);
            document.put("brokers", request.brokers);
            document.put("undo", request.undo);
            document.put("dryRun", request.dryRun);
            document.put("stateFile", request.file.toAbsolutePath().toString());
            document.put("drained", state.drained());
            document.put("reordered", result.reordered());
            document.put("moved", result.moved());
            document.put("blocked", result.blocked());
            output.json(document);
        } else {
            print(view, state, request, result, output);
        }
        return answer.exitCode();
    }

    private static void check(ClusterView view, DrainState state, Request request) throws UsageException {
        if (request.waitSeconds < 0) {
            throw new UsageException("--wait must be 0 or more seconds, but is " + request.waitSeconds + ".");
        }
        if (request.undo && !Files.exists(request.file)) {
            throw new UsageException("There is no drain to undo: " + request.file.toAbsolutePath() + " does not exist. "
                + "Run this in the directory where you ran drain, or name its file with " + DrainState.OPTION + ".");
        }
        if (!request.undo && view.brokers().keySet().stream()
                .allMatch(broker -> request.brokers.contains(broker) || state.drained().contains(broker))) {
            throw new UsageException("No broker would be left to lead. " + (state.drained().isEmpty()
                ? "Name fewer brokers." : "Run drain --undo for " + brokers(state.drained()) + " first."));
        }
        if (view.level() == 1 && !request.force && !request.dryRun) {
            throw new UsageException(LEVEL_1_RISK + " Raise the level to 2, or add --force if no producer uses them.");
        }
    }

    private static void print(ClusterView view, DrainState state, Request request, Result result, Output output) {
        Report report = new Report(output, verdict(request, result));
        result.blocked().stream().sorted(Comparator.comparing(Blocked::reason)).forEach(blocked ->
            report.finding("partition", blocked.text(), blocked.topic() + "-" + blocked.partition()));
        if (!state.drained().isEmpty() && (request.undo || !state.drained().equals(request.brokers))) {
            report.note((request.dryRun ? "Drained afterwards: " : "Drained now: ") + brokers(state.drained()) + ".");
        }
        if (request.dryRun && view.level() == 1) {
            report.note(LEVEL_1_RISK + " The real run needs --force.");
        }
        if (result.blocked().stream().anyMatch(blocked -> blocked.reason() == Blocker.NO_OTHER_REPLICA
                || blocked.reason() == Blocker.REJECTED)) {
            report.next("Find the partitions that need replicas on other brokers:", output.command("audit"));
        }
        if (request.dryRun) {
            report.next("Apply this:", command(output, request, request.undo));
        } else if (result.blocked().stream().anyMatch(blocked -> blocked.reason().isTemporary)) {
            report.next("Repeat the command and wait for the remaining partitions:",
                command(output, request, request.undo, "--wait", "300"));
        }
        if (!request.undo && !request.force
                && result.blocked().stream().anyMatch(blocked -> blocked.reason() == Blocker.UNREPLICATED)) {
            report.next("If the other replicas cannot catch up, move the leaders and discard those records:",
                command(output, request, false, "--force"));
        }
        if (!request.dryRun && !request.undo) {
            report.next("To move leadership back later:", command(output, request, true));
        }
        report.details(List.of("PARTITION", "FROM", "TO"), result.moved().stream()
            .<List<Object>>map(move -> List.of(move.topic() + "-" + move.partition(), move.from(), move.to()))
            .toList());
        report.print();
    }

    private static String verdict(Request request, Result result) {
        String target = request.brokers.isEmpty() ? "the drained brokers" : brokers(request.brokers);
        String moved = Report.count(result.moved().size(), "leader");
        String blocked = result.blocked().isEmpty() ? "."
            : "; " + Report.count(result.blocked().size(), "partition") + " cannot move.";
        if (request.dryRun) {
            return "Dry run: " + moved + " would move " + (request.undo ? "back to " : "off ") + target + blocked;
        }
        String outcome = request.undo ? "restored leadership of " : "drained ";
        return (result.blocked().isEmpty() ? "Fully " : "Only partly ") + outcome + target + ": " + moved + " moved"
            + blocked;
    }

    private static String brokers(Collection<Integer> ids) {
        return (ids.size() == 1 ? "broker " : "brokers ") + Report.some(ids);
    }

    private static String command(Output output, Request request, boolean undo, String... more) {
        List<String> words = new ArrayList<>(List.of("drain"));
        request.brokers.forEach(broker -> words.add(broker.toString()));
        if (undo) {
            words.add("--undo");
        }
        if (request.force) {
            words.add("--force");
        }
        words.addAll(List.of(DrainState.OPTION, request.file.toAbsolutePath().toString()));
        words.addAll(List.of(more));
        return output.command(words);
    }
}
