// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.move.Mover.Outcome;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.ExecutionException;

/**
 * replace-rack: copies the replicas of a lost rack to a new one, and unregisters the lost brokers. It keeps no state,
 * so an interrupted run can be repeated.
 */
public final class ReplaceRackVerb implements Verb {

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
        Pace.addOptions(parser, true);
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Namespace options = call.options();
        Pace pace = Pace.of(options);
        Inventory inventory = InventoryReader.read(call);
        ClusterView view = inventory.view();
        Goal.Emptied goal = goal(view, options.getString("rack"), options.getString("with"));
        Plan plan = plan(inventory, goal);
        Preview preview = new Preview(inventory, plan.all(), goal.topics());
        if (options.getBoolean("dry_run")) {
            return print(call, goal.brokers(), Outcome.planned(inventory, plan), preview, false);
        }
        if (!Collections.disjoint(view.brokersIn(List.of(goal.rack())), call.output().reach().silent())) {
            throw new KafkaException(call.output().reach().describe() + " Run this where the new brokers respond");
        }
        preview.sentences(pace.rate()).forEach(System.err::println);
        Outcome outcome = pace.move(call, inventory, goal, plan);
        boolean unregisters = outcome.blocked().isEmpty() && call.output().access().isComplete()
            && goal.brokers().stream().noneMatch(outcome.last().view()::isAlive);
        if (unregisters) {
            for (int broker : goal.brokers()) {
                unregister(call, broker);
            }
        }
        return print(call, goal.brokers(), outcome, preview, unregisters);
    }

    /** The lost rack protects nothing, so a partition has to keep only the racks that its topic requires. */
    static Goal.Emptied goal(ClusterView view, String rack, String with) throws UsageException {
        String target = RackNames.rack(view, with);
        SortedSet<Integer> fresh = view.brokersIn(List.of(target));
        fresh.removeIf(broker -> !view.isAlive(broker));
        SortedSet<Integer> lost = view.brokersIn(List.of(RackNames.rack(view, rack)));
        lost.removeAll(fresh);
        if (lost.isEmpty() || lost.stream().anyMatch(view::isAlive)) {
            throw new UsageException("Rack '" + rack + "' has running brokers. Stop them for good first, or move "
                + "their replicas with rebalance --empty.");
        }
        if (fresh.isEmpty()) {
            throw new UsageException("Rack '" + with + "' has no running brokers. Start the new brokers first.");
        }
        return new Goal.Emptied(topic -> true, lost, target, true);
    }

    /** In an outage every copy helps, so the request fails only if no partition could ever move. */
    static Plan plan(Inventory inventory, Goal.Emptied goal) throws UsageException {
        Plan plan = Planner.plan(inventory, goal);
        if (plan.all().isEmpty() && !plan.postponed().isEmpty() && plan.impossible().equals(plan.postponed())) {
            throw MoveReport.impossible(inventory, goal, plan.impossible(),
                "Start more brokers in the new rack, or name a rack that has none of these replicas.");
        }
        return plan;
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

    private static int print(Invocation call, Set<Integer> lost, Outcome outcome, Preview preview,
                             boolean isUnregistered) {
        Output output = call.output();
        ClusterView view = outcome.last().view();
        boolean dryRun = call.options().getBoolean("dry_run");
        List<Integer> returned = lost.stream().filter(view::isAlive).toList();
        Verdict answer = output.restricted(Verdict.of(outcome.blocked().isEmpty() && returned.isEmpty()));
        if (output.isJson()) {
            Map<String, Object> document = MoveReport.document("replace-rack", answer, dryRun, lost, outcome);
            document.put("unregistered", isUnregistered);
            preview.addTo(document);
            output.json(document);
            return answer.exitCode();
        }
        Report report = new Report(output, (dryRun ? "Dry run: would move " : "Moved ")
            + Report.count(outcome.moved().size(), "partition") + " off " + Outage.nodes("broker", lost)
            + (outcome.blocked().isEmpty() ? "." : "; " + outcome.blocked().size() + " cannot move.")
            + (dryRun ? "" : " The lost brokers " + (isUnregistered ? "are unregistered." : "stay registered.")));
        if (!returned.isEmpty()) {
            report.cause("The rack runs again (" + Outage.nodes("broker", returned) + ").");
        }
        if (dryRun) {
            preview.sentences(call.options().getLong("throttle")).forEach(report::note);
        }
        view.voters().stream().filter(voter -> !voter.alive()).forEach(voter -> report.next("Controller " + voter.id()
            + " is down. If it was lost too, start a new one with that node.id."));
        report.note("The lost brokers' copies of moved partitions are never used again, even if those brokers return.");
        MoveReport.addOutcome(report, outcome, output);
        if (!output.access().isComplete()) {
            report.next("Run this command again as a user who may read and change all topics.");
        } else if (isUnregistered) {
            report.next("End the degrades:", output.command("restore", "--all"));
            report.next("Check that their records have reached the new rack:", output.command("ledger"));
        }
        report.print();
        return answer.exitCode();
    }
}
