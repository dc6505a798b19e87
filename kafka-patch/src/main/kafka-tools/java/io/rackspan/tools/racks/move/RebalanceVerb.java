// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.ReassignmentFile;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.move.Mover.Outcome;
import io.rackspan.tools.racks.move.SimilarRacks.Similar;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** rebalance: relieves full brokers and fills new ones, or empties brokers or a rack. */
public final class RebalanceVerb implements Verb {

    private static final int DEFAULT_TOLERANCE = 5;
    private static final String PLAN_FILE = "--plan-file";

    @Override
    public String name() {
        return "rebalance";
    }

    @Override
    public String help() {
        return "Move replicas to relieve full brokers and fill new ones, or to empty brokers or a rack.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        Pace.addOptions(parser, false);
        parser.addArgument(PLAN_FILE).metavar("FILE")
            .help("Write the plan for kafka-reassign-partitions.sh, and change nothing.");
        Invocation.addTopicOption(parser);
        parser.addArgument("--tolerance").metavar("PERCENT").type(Integer.class).help("The difference between brokers "
            + "that needs no move, in percent of their mean load (default: " + DEFAULT_TOLERANCE + ").");
        parser.addArgument("--across-racks").action(Arguments.storeTrue())
            .help("Also balance between racks, which fills a new rack.");
        parser.addArgument("--empty").metavar("BROKER|RACK[,...]").action(Arguments.append())
            .help("Move all replicas off these brokers or racks, and no others. Can be repeated.");
        parser.addArgument("--with").metavar("RACK").help("With --empty: the rack that takes the replicas.");
        parser.addArgument("--allow-weaker").action(Arguments.storeTrue())
            .help("With --empty: let a partition survive fewer outages, if it keeps its min.insync.racks.");
        parser.addArgument("--partial").action(Arguments.storeTrue())
            .help("With --empty: move the other partitions if some never can.");
        parser.addArgument("--distinct-racks").action(Arguments.storeTrue())
            .help("Confirm that racks with similar names, and brokers without a rack, are separate fault domains.");
        parser.addArgument("--finish").action(Arguments.storeTrue())
            .help("Start nothing, wait for the moves of an interrupted run, and remove its throttles.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Namespace options = call.options();
        Pace pace = Pace.of(options);
        check(options);
        Inventory inventory = InventoryReader.read(call);
        Set<String> named = call.selectedTopics(inventory.view()).stream().map(Topic::name).collect(Collectors.toSet());
        Goal goal = goal(inventory.view(), options, call.list("topic").isEmpty() ? topic -> true : named::contains);
        Plan plan = plan(inventory, goal, options);
        Preview preview = new Preview(inventory, plan.all(), goal.topics());
        Outcome outcome = Outcome.planned(inventory, plan);
        if (inventory.view().level() == 1 && !plan.moves().isEmpty()) {
            System.err.println("Warning: At rackspan.version 1, the leader changes of these moves can lose records "
                + "that were acknowledged with acks=min.insync.replicas or acks.all.scope.");
        }
        String file = options.getString("plan_file");
        if (file != null && !plan.moves().isEmpty()) {
            ReassignmentFile.write(PLAN_FILE, Path.of(file), plan.document());
        } else if (!isDryRun(options)) {
            if (!plan.all().isEmpty()) {
                preview.sentences(pace.rate()).forEach(System.err::println);
            }
            outcome = pace.move(call, inventory, goal, plan);
        }
        return new RebalanceReport(options, goal, plan, outcome, preview, call.output()).print();
    }

    static boolean isDryRun(Namespace options) {
        return options.getBoolean("dry_run") || options.get("plan_file") != null;
    }

    /** Rejects options that contradict each other or would have no effect. */
    static void check(Namespace options) throws UsageException {
        if (!isDryRun(options) && options.get("throttle") == null) {
            throw new UsageException("--throttle BYTES is required to move replicas. --dry-run shows the plan.");
        }
        if (options.getBoolean("dry_run") && options.get("plan_file") != null) {
            throw new UsageException("--dry-run and " + PLAN_FILE + " exclude each other. Neither moves anything.");
        }
        if (options.getBoolean("finish")) {
            reject(options, "has no effect with --finish", "empty", "topic", "tolerance", "across-racks", "dry-run",
                "plan-file", "distinct-racks");
        }
        if (options.get("empty") == null) {
            reject(options, "needs --empty", "with", "allow-weaker", "partial");
        } else {
            reject(options, "has no effect with --empty", "tolerance", "across-racks");
        }
        Integer tolerance = options.getInt("tolerance");
        if (tolerance != null && (tolerance < 0 || tolerance > 100)) {
            throw new UsageException("--tolerance must be between 0 and 100, but is " + tolerance + ".");
        }
    }

    private static void reject(Namespace options, String reason, String... names) throws UsageException {
        for (String name : names) {
            Object value = options.get(name.replace('-', '_'));
            if (value != null && !value.equals(false)) {
                throw new UsageException("--" + name + " " + reason + ".");
            }
        }
    }

    static Goal goal(ClusterView view, Namespace options, Predicate<String> topics) throws UsageException {
        if (options.getBoolean("finish")) {
            return new Goal.Repaired(topic -> false, Goal.MIN_RACKS, 1, 0);
        }
        if (options.get("empty") == null) {
            int tolerance = Objects.requireNonNullElse(options.getInt("tolerance"), DEFAULT_TOLERANCE);
            return new Goal.Balanced(topics, tolerance / 100.0, options.getBoolean("across_racks"));
        }
        SortedSet<Integer> brokers = RackNames.loss(view, Invocation.list(options, "empty"), false).brokers();
        if (brokers.isEmpty()) {
            throw new UsageException("--empty names a rack without brokers.");
        }
        String with = options.get("with") == null ? null : RackNames.rack(view, options.getString("with"));
        if (with != null && brokers.containsAll(view.brokersIn(List.of(with)))) {
            throw new UsageException("--with: rack '" + with + "' has no broker that stays.");
        }
        return new Goal.Emptied(topics, brokers, with, options.getBoolean("allow_weaker"));
    }

    /** Rejects a plan that can never empty the brokers, or that trusts a doubtful rack, unless the options allow it. */
    static Plan plan(Inventory inventory, Goal goal, Namespace options) throws UsageException {
        Plan plan = Planner.plan(inventory, goal);
        boolean isPartial = options.getBoolean("partial");
        if (goal instanceof Goal.Emptied emptied && !plan.impossible().isEmpty() && !isPartial) {
            Goal weaker = new Goal.Emptied(goal.topics(), emptied.brokers(), emptied.rack(), true);
            throw MoveReport.impossible(inventory, emptied, plan.impossible(), "Add brokers"
                + (plan.moves().isEmpty() ? "." : ", or move only the other partitions with --partial.")
                + (Planner.plan(inventory, weaker).impossible().isEmpty()
                ? " --allow-weaker accepts that these partitions survive fewer outages." : ""));
        }
        if (!options.getBoolean("distinct_racks")) {
            requireDistinctRacks(inventory.view(), goal, plan);
        }
        return plan;
    }

    /** A mislabelled broker looks like a further rack, for which a plan would delete replicas in the real ones. */
    private static void requireDistinctRacks(ClusterView view, Goal goal, Plan plan) throws UsageException {
        Set<Integer> staying = new HashSet<>(view.brokers().keySet());
        if (goal instanceof Goal.Emptied emptied) {
            staying.removeAll(emptied.brokers());
        }
        Set<Integer> receiving = plan.moves().stream().filter(move -> move.copiesBetweenRacks(view) > 0)
            .flatMap(move -> move.added().stream()).collect(Collectors.toSet());
        for (Similar similar : SimilarRacks.mislabelled(view.racksOf(staying))) {
            SortedSet<Integer> doubtful = view.brokersIn(similar.racks());
            doubtful.retainAll(receiving);
            if (!doubtful.isEmpty()) {
                throw new UsageException("Nothing was moved, because " + Outage.nodes("broker", doubtful)
                    + " would get replicas from other racks, and " + similar.text() + ". Correct broker.rack, or "
                    + "confirm with --distinct-racks that these are separate fault domains.");
            }
        }
    }
}
