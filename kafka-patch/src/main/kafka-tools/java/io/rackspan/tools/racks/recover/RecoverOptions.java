// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import io.rackspan.tools.racks.common.Shell;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;

import java.util.ArrayList;
import java.util.List;

/**
 * The options of the recover command.
 *
 * @param connection the options that connect to the cluster, as they are repeated in suggested commands
 * @param topics     the selected topics; empty for all
 * @param partitions the selected partitions of each topic; empty for all
 */
record RecoverOptions(String connection, List<String> topics, List<Integer> partitions, boolean verbose, boolean elect,
                      boolean dryRun, boolean acceptDataLoss, boolean allowEmptyDisk) {

    /** Adds the options other than --topic, which several commands share. */
    static void addTo(ArgumentParser parser) {
        parser.addArgument("--partition").metavar("N").type(Integer.class).action(Arguments.append())
            .help("This partition of the topics named by --topic only; may be repeated.");
        flag(parser, "--elect", "Elect the running replica with the longest log. Needs --accept-data-loss.");
        flag(parser, "--dry-run", "Show what --elect would do, and change nothing.");
        flag(parser, "--accept-data-loss", "Confirm that the election may discard acknowledged records.");
        flag(parser, "--allow-empty-disk",
            "Also elect an empty replica while one that may have records is absent. This discards all records.");
    }

    private static void flag(ArgumentParser parser, String name, String help) {
        parser.addArgument(name).action(Arguments.storeTrue()).help(help);
    }

    static RecoverOptions of(Namespace arguments) throws UsageException {
        String config = arguments.getString("command_config");
        String connection = "--bootstrap-server " + Shell.quote(arguments.getString("bootstrap_server"))
            + (config == null ? "" : " --command-config " + Shell.quote(config));
        boolean dryRun = arguments.getBoolean("dry_run");
        RecoverOptions options = new RecoverOptions(connection,
            Invocation.list(arguments, "topic"), Invocation.list(arguments, "partition"),
            arguments.getBoolean("verbose"), dryRun || arguments.getBoolean("elect"), dryRun,
            arguments.getBoolean("accept_data_loss"), arguments.getBoolean("allow_empty_disk"));
        if (options.topics.isEmpty() && !options.partitions.isEmpty()) {
            throw new UsageException("--partition needs --topic.");
        }
        if (!options.elect && (options.acceptDataLoss || options.allowEmptyDisk)) {
            throw new UsageException("--accept-data-loss and --allow-empty-disk need --elect or --dry-run.");
        }
        return options;
    }

    /** True if elections are requested from the controller. */
    boolean changesCluster() {
        return elect && acceptDataLoss && !dryRun;
    }

    /** The recover command for the same cluster and partitions, with these flags. */
    String command(String... flags) {
        List<String> words = new ArrayList<>(List.of("kafka-racks.sh", connection, "recover"));
        topics.forEach(topic -> words.add("--topic " + topic));
        partitions.forEach(partition -> words.add("--partition " + partition));
        words.addAll(List.of(flags));
        return String.join(" ", words);
    }
}
