// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.drain.AdminDrainCluster;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/**
 * replace-rack: copies the replicas of a lost rack to a new one, and unregisters the lost brokers. It keeps no state,
 * so an interrupted run can be repeated.
 */
public final class ReplaceRackVerb implements Verb {

    private static final long PAUSE_MS = 2_000;
    private static final long OUTAGE_MS = 60_000;

    @Override
    public String name() {
        return "replace-rack";
    }

    @Override
    public String help() {
        return "Move the replicas of a rack that will not return to another rack, and unregister its brokers.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("rack").metavar("RACK").help("The lost rack.");
        parser.addArgument("--with").metavar("RACK").required(true)
            .help("The rack of the new brokers. It may have the name of the lost one.");
        parser.addArgument("--throttle").metavar("BYTES").type(Long.class).required(true)
            .help("The bytes per second that each new broker copies. It must exceed the rate of new records.");
        parser.addArgument("--dry-run").action(Arguments.storeTrue()).help("Show the plan, but change nothing.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        long rate = call.options().getLong("throttle");
        if (rate < 1) {
            throw new UsageException("--throttle must be at least 1 byte per second, but is " + rate + ".");
        }
        ClusterView view = call.read();
        SortedSet<Integer> fresh = view.brokersIn(List.of(RackNames.rack(view, call.options().getString("with"))));
        fresh.removeIf(broker -> !view.isAlive(broker));
        SortedSet<Integer> lost = view.brokersIn(List.of(RackNames.rack(view, call.options().getString("rack"))));
        lost.removeAll(fresh);
        if (lost.isEmpty() || lost.stream().anyMatch(view::isAlive)) {
            throw new UsageException("Rack '" + call.options().getString("rack") + "' has running brokers. Stop them "
                + "for good first, or move their replicas with kafka-reassign-partitions.sh.");
        }
        Map<TopicPartition, List<Integer>> removing = new HashMap<>();
        call.admin().listPartitionReassignments().reassignments().get()
            .forEach((id, move) -> removing.put(id, move.removingReplicas()));
        RackReplacement plan = RackReplacement.plan(view, lost, fresh, removing);
        if (call.options().getBoolean("dry_run")) {
            return print(call, view, lost, plan, plan.blocked());
        }
        if (!Collections.disjoint(fresh, call.output().reach().silent())) {
            throw new KafkaException(call.output().reach().describe() + " Run this where the new brokers respond");
        }
        CopyThrottle throttle = new CopyThrottle(call.admin(), fresh);
        throttle.setRate(rate);
        throttle.add(plan.moves());
        Map<TopicPartition, String> reasons = start(call, plan);
        ClusterView after = awaitCopies(call, lost, reasons.keySet());
        throttle.remove(after.topics().keySet());
        Map<TopicPartition, String> blocked = new LinkedHashMap<>();
        on(after, lost).forEach(id -> blocked.put(id, reasons.getOrDefault(id, "it was created or changed meanwhile")));
        if (blocked.isEmpty()) {
            for (int broker : lost) {
                unregister(call, broker);
            }
        }
        return print(call, after, lost, plan, blocked);
    }

    private static void unregister(Invocation call, int broker) throws ExecutionException, InterruptedException {
        try {
            call.admin().unregisterBroker(broker).all().get();
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof BrokerIdNotRegisteredException)) { // Another run was first.
                throw e;
            }
        }
    }

    private static List<TopicPartition> on(ClusterView view, Set<Integer> brokers) {
        return view.topics().values().stream().flatMap(topic -> topic.partitions().stream()
            .filter(partition -> !Collections.disjoint(partition.replicas(), brokers))
            .map(partition -> new TopicPartition(topic.name(), partition.index()))).toList();
    }

    /** Waits until no reassignment is left that removes a lost broker, and returns the cluster after that. */
    private static ClusterView awaitCopies(Invocation call, Set<Integer> lost, Set<TopicPartition> blocked)
            throws ExecutionException, InterruptedException, UsageException {
        long shown = 0;
        while (true) {
            ClusterReader.Snapshot now = Invocation.await(OUTAGE_MS, call::snapshot, any -> true);
            long left =
                on(now.view(), lost).stream().filter(id -> now.reassigning().contains(id) && !blocked.contains(id))
                    .count();
            if (left == 0) {
                return Invocation.await(Invocation.APPLIED_MS, call::read, view -> blocked.containsAll(on(view, lost)));
            }
            if (left != shown) {
                System.err.println("Copying " + Report.count(left, "partition") + ".");
                shown = left;
            }
            Thread.sleep(PAUSE_MS);
        }
    }

    /** Starts the reassignments, and returns the reason for each partition that does not move. */
    private static Map<TopicPartition, String> start(Invocation call, RackReplacement plan)
            throws InterruptedException {
        Map<TopicPartition, String> blocked = new HashMap<>(plan.blocked());
        for (List<TopicPartition> batch : AdminDrainCluster.batches(List.copyOf(plan.moves().keySet()))) {
            var responses = call.admin().alterPartitionReassignments(batch.stream().collect(Collectors.toMap(id -> id,
                id -> Optional.of(new NewPartitionReassignment(plan.moves().get(id)))))).values();
            for (TopicPartition id : batch) {
                try {
                    responses.get(id).get();
                } catch (ExecutionException e) {
                    blocked.put(id, "the reassignment failed: " + e.getCause().getMessage());
                }
            }
        }
        return blocked;
    }

    private static boolean isLeaderless(ClusterView view, TopicPartition id) {
        return view.topics().get(id.topic()).partitions().stream()
            .anyMatch(partition -> partition.index() == id.partition() && partition.leader() < 0);
    }

    private static int print(Invocation call, ClusterView view, Set<Integer> lost, RackReplacement plan,
                             Map<TopicPartition, String> blocked) {
        Output output = call.output();
        boolean dryRun = call.options().getBoolean("dry_run");
        Verdict answer = Verdict.of(blocked.isEmpty());
        long moved = plan.copying() + plan.moves().keySet().stream().filter(id -> !blocked.containsKey(id)).count();
        if (output.isJson()) {
            Map<String, Object> document = Output.document("replace-rack", answer);
            document.put("dryRun", dryRun);
            document.put("brokers", lost);
            document.put("partitions", moved);
            document.put("blocked", blocked.entrySet().stream().map(each -> Map.of("topic", each.getKey().topic(),
                "partition", each.getKey().partition(), "text", each.getValue())).toList());
            output.json(document);
            return answer.exitCode();
        }
        Report report = new Report(output, (dryRun ? "Dry run: would move " : "Moved ")
            + Report.count(moved, "partition") + " off " + Outage.nodes("broker", lost)
            + (!blocked.isEmpty() ? "; " + blocked.size() + " cannot move."
            : dryRun ? "." : ". The lost brokers are unregistered."));
        blocked.forEach((id, reason) -> report.finding("partition", reason, id.toString()));
        view.voters().stream().filter(voter -> !voter.alive()).forEach(voter -> report.next("Controller " + voter.id()
            + " is down. If it was lost too, start a new one with that node.id."));
        report.note("The lost brokers' copies of moved partitions are never used again, even if those brokers return.");
        if (blocked.keySet().stream().anyMatch(id -> isLeaderless(view, id))) {
            report.next("See what an election would lose in the partitions without a leader:",
                output.command("recover"));
        }
        if (!blocked.isEmpty()) {
            report.next("Resolve the causes and run this command again.");
        } else if (!dryRun) {
            report.next("End the degrades:", output.command("restore", "--all"));
            report.next("Check that their records have reached the new rack:", output.command("ledger"));
        }
        report.details(List.of("PARTITION", "REPLICAS"), plan.moves().entrySet().stream()
            .map(move -> List.<Object>of(move.getKey(), move.getValue())).toList()).print();
        return answer.exitCode();
    }
}
