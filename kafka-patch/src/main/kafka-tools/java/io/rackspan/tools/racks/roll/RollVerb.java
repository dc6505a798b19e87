// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;

import org.apache.kafka.common.utils.Time;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;

/** roll: restarts all nodes with the operator's command, as fast as the topics and the controller quorum allow. */
public final class RollVerb implements Verb {

    @Override
    public String name() {
        return "roll";
    }

    @Override
    public String help() {
        return "Restart all nodes with your command: a rack at a time where that is safe, the active controller last.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("--exec").metavar("COMMAND").help("The shell command that restarts one node. It finds the "
            + "node in the variables ROLL_NODE, ROLL_ROLES, ROLL_HOST and ROLL_RACK. Required, except in a dry run.");
        parser.addArgument("--per-host").action(Arguments.storeTrue())
            .help("The command restarts all nodes of a host, as a reboot or a package upgrade does.");
        parser.addArgument("--one-at-a-time").action(Arguments.storeTrue())
            .help("Never restart a whole rack at once.");
        parser.addArgument("--controllers-first").action(Arguments.storeTrue())
            .help("Restart the dedicated controllers before the brokers, as some upgrades require.");
        parser.addArgument("--skip").metavar("ID[,...]").action(Arguments.append())
            .help("Do not restart this node, and accept that it is down. Can be repeated.");
        parser.addArgument("--accept-topic").metavar("TOPIC[,...]").action(Arguments.append())
            .help("Accept that this topic is unavailable during a restart. Can be repeated.");
        parser.addArgument("--dry-run").action(Arguments.storeTrue()).help("Show the steps without running a command.");
        parser.addArgument("--resume").action(Arguments.storeTrue())
            .help("Continue a roll that has failed or was interrupted.");
        parser.addArgument(RollState.OPTION).metavar("FILE").help("The file that records the progress for --resume "
            + "(default: roll-CLUSTER_ID.json in the current directory).");
        parser.addArgument("--command-timeout").metavar("SECONDS").type(Integer.class).setDefault(900)
            .help("Terminate a command after this long (default: 900).");
        parser.addArgument("--stop-timeout").metavar("SECONDS").type(Integer.class).setDefault(120)
            .help("Wait up to this long after the command for its node to stop (default: 120).");
        parser.addArgument("--wait").metavar("SECONDS").type(Integer.class).setDefault(1800)
            .help("Wait up to this long for a node to catch up, or until the next can be stopped (default: 1800).");
        parser.addArgument("--force").action(Arguments.storeTrue())
            .help("Proceed at rackspan.version 1, where a restart can lose records that were acknowledged with "
                + "acks=min.insync.replicas.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, IOException, UsageException {
        RollOptions options = options(call.options());
        String command = call.options().getString("exec");
        if (command == null ? !options.dryRun() : command.isBlank()) {
            throw new UsageException("Give the command that restarts a node, such as "
                + "--exec 'ssh -- \"$ROLL_HOST\" sudo systemctl restart kafka'.");
        }
        RollCluster cluster = new AdminRollCluster(call);
        Observation first = cluster.read();
        List<Integer> observers = call.connection().quorumHealth().observers();
        if (!observers.isEmpty()) {
            call.output().warn("observer", "Only voters are restarted, and not " + Outage.nodes("controller", observers)
                + ".");
        }
        String clusterId = call.admin().describeCluster().clusterId().get();
        String given = call.options().getString("state_file");
        Path file = Path.of(given == null ? "roll-" + clusterId.replaceAll("[^\\w-]", "_") + ".json" : given);
        try (RollState state = RollState.read(file, clusterId, call.options().getBoolean("resume"))) {
            ShellCommand shell = new ShellCommand(command);
            Roll roll = new Roll(cluster, shell, state, options, new Progress(System.err, Time.SYSTEM), Time.SYSTEM);
            Thread onSignal = new Thread(() -> {
                shell.close();
                System.err.println("Interrupted. " + (state.hasBegun() ? RollReport.RESUME : "No node was restarted."));
            });
            Runtime.getRuntime().addShutdownHook(onSignal);
            try {
                return run(roll, first, state, options, call.output());
            } finally {
                remove(onSignal);
                shell.close();
            }
        }
    }

    private static void remove(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // Ctrl-C has ended the command too, and the hook is running.
        }
    }

    static int run(Roll roll, Observation first, RollState state, RollOptions options, Output output)
            throws InterruptedException, IOException, UsageException {
        check(first, options);
        if (!options.dryRun()) {
            state.lock();
        }
        RollFailure failure = null;
        try {
            roll.run(first);
        } catch (RollFailure e) {
            failure = e;
        }
        return new RollReport(options, state, roll.steps(), roll.remaining(), roll.leadersNotReturned(), failure)
            .print(output);
    }

    static RollOptions options(Namespace given) throws UsageException {
        SortedSet<Integer> skipped = new TreeSet<>();
        for (String id : items(given, "skip")) {
            if (!id.matches("\\d{1,9}")) {
                throw new UsageException("--skip: '" + id + "' is not the id of a node.");
            }
            skipped.add(Integer.valueOf(id));
        }
        return new RollOptions(skipped, items(given, "accept_topic"), given.getBoolean("per_host"),
            given.getBoolean("one_at_a_time"), given.getBoolean("controllers_first"), given.getBoolean("dry_run"),
            given.getBoolean("force"), seconds(given, "command-timeout"), seconds(given, "stop-timeout"),
            seconds(given, "wait"));
    }

    private static List<String> items(Namespace given, String option) {
        return Invocation.<String>list(given, option).stream().flatMap(value -> Arrays.stream(value.split(",", -1)))
            .map(String::trim).toList();
    }

    private static Duration seconds(Namespace given, String option) throws UsageException {
        int seconds = given.getInt(option.replace('-', '_'));
        if (seconds < 1) {
            throw new UsageException("--" + option + " must be 1 or more seconds, but is " + seconds + ".");
        }
        return Duration.ofSeconds(seconds);
    }

    private static void check(Observation first, RollOptions options) throws UsageException {
        for (int id : options.skipped()) {
            if (!first.members().containsKey(id)) {
                throw new UsageException("--skip: node " + id + " is neither a registered broker nor a voter. Nodes: "
                    + first.members().keySet() + ".");
            }
        }
        if (options.skipped().containsAll(first.members().keySet())) {
            throw new UsageException("--skip leaves no node to restart.");
        }
        if (first.access().isComplete()) { // Otherwise the roll is refused, and a topic may only be hidden.
            Invocation.topics(first.view(), options.acceptedTopics());
        }
        for (Member member : first.members().values()) {
            // Quotes do not keep ssh and other programs from taking such a name for an option.
            boolean isUsable = !member.host().isEmpty() && !member.host().startsWith("-");
            if (!isUsable && !options.skipped().contains(member.id())) {
                throw new UsageException("The host of " + member + " is '" + member.host() + "', which is not a host "
                    + "name. Correct its advertised.listeners, or add --skip " + member.id() + ".");
            }
        }
        if (options.controllersFirst()
                && new RollPlan(first, options).pending(Set.of()).stream().allMatch(Target::hasBroker)) {
            throw new UsageException("--controllers-first has no effect, because every controller is skipped or "
                + "restarts together with a broker. Omit it.");
        }
        if (first.view().level() == 1 && !options.force()) {
            throw new UsageException("At rackspan.version 1, a restart can lose records that were acknowledged with "
                + "acks=min.insync.replicas or acks.all.scope. Raise the level to 2, or add --force if no producer "
                + "uses them.");
        }
    }
}
