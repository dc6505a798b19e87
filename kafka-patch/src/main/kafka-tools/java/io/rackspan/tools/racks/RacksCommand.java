// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks;

import io.rackspan.common.StrayWords;
import io.rackspan.tools.racks.autopilot.AutopilotVerb;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Shell;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClientSettings;
import io.rackspan.tools.racks.connect.Connection;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.NoQuorumException;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.degrade.DegradeVerb;
import io.rackspan.tools.racks.degrade.RestoreVerb;
import io.rackspan.tools.racks.drain.DrainVerb;
import io.rackspan.tools.racks.inspect.AuditVerb;
import io.rackspan.tools.racks.inspect.LedgerVerb;
import io.rackspan.tools.racks.inspect.OkToStopVerb;
import io.rackspan.tools.racks.inspect.StatusVerb;
import io.rackspan.tools.racks.inspect.WhatIfVerb;
import io.rackspan.tools.racks.move.RebalanceVerb;
import io.rackspan.tools.racks.move.ReplaceRackVerb;
import io.rackspan.tools.racks.preflight.PreflightVerb;
import io.rackspan.tools.racks.recover.RecoverVerb;
import io.rackspan.tools.racks.roll.RollVerb;
import io.rackspan.tools.racks.traffic.TrafficVerb;
import io.rackspan.tools.racks.verify.VerifyVerb;

import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.server.logger.LoggingController;

import net.sourceforge.argparse4j.ArgumentParsers;
import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.Argument;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.ArgumentParserException;
import net.sourceforge.argparse4j.inf.FeatureControl;
import net.sourceforge.argparse4j.inf.Namespace;
import net.sourceforge.argparse4j.inf.Subparser;
import net.sourceforge.argparse4j.inf.Subparsers;
import net.sourceforge.argparse4j.internal.HelpScreenException;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** The entry point of kafka-racks.sh: parses the shared options, runs a {@link Verb} and reports errors. */
public final class RacksCommand {

    private static final String NAME = Shell.SCRIPT;
    private static final int USAGE = 2;
    private static final int UNKNOWN = 3;

    private static final List<Verb> VERBS = List.of(
        new StatusVerb(),
        new WhatIfVerb(),
        new OkToStopVerb(),
        new RollVerb(),
        new DrainVerb(),
        new AutopilotVerb(),
        new RebalanceVerb(),
        new ReplaceRackVerb(),
        new AuditVerb(),
        new TrafficVerb(),
        new VerifyVerb(),
        new PreflightVerb(),
        new DegradeVerb(),
        new RestoreVerb(),
        new LedgerVerb(),
        new RecoverVerb.Command());

    private RacksCommand() {
    }

    public static void main(String[] args) {
        // In the C locale the JVM would print every non-ASCII character of a rack name as a question mark.
        if (List.of("ANSI_X3.4-1968", "US-ASCII").contains(System.getProperty("native.encoding", ""))) {
            System.setOut(new PrintStream(System.out, true, StandardCharsets.UTF_8));
            System.setErr(new PrintStream(System.err, true, StandardCharsets.UTF_8));
        }
        System.exit(run(Shell.decoded(args)));
    }

    public static int run(String[] args) {
        ArgumentParser parser = parser();
        try {
            Namespace options = parser.parseArgs(Shell.arguments(args));
            if (options.getString("bootstrap_server") == null) {
                throw new ArgumentParserException("--bootstrap-server is required", parser);
            }
            return run(options);
        } catch (HelpScreenException e) {
            return 0;
        } catch (ArgumentParserException e) {
            parser.handleError(StrayWords.hide(e));
            return USAGE;
        } catch (UsageException e) {
            System.err.println(NAME + ": " + e.getMessage());
            return USAGE;
        } catch (ExecutionException | KafkaException | IOException | InterruptedException e) {
            System.err.println(NAME + ": The result is unknown. " + Failures.describe(e));
            return UNKNOWN;
        }
    }

    private static int run(Namespace options)
            throws ExecutionException, InterruptedException, IOException, UsageException {
        Verb verb = VERBS.stream().filter(each -> each.name().equals(options.getString("verb"))).findFirst()
            .orElseThrow();
        // In an outage, a warning for each broker that is down would come before the verdict.
        if (!options.getBoolean("verbose") && !LoggerFactory.getLogger(NetworkClient.class).isInfoEnabled()) {
            LoggingController.logLevel(NetworkClient.class.getName(), "ERROR");
        }
        Output output = Output.of(System.out, options);
        try (Connection connection = ClientSettings.connect(options)) {
            int exitCode = verb.run(new Invocation(connection, options, output));
            return exitCode == 0 && !output.access().isComplete() ? UNKNOWN : exitCode;
        } catch (NoQuorumException e) {
            Failures.noQuorum(output.isJson() ? Output.of(System.err, options) : output, e.silent()).print();
            return UNKNOWN;
        }
    }

    public static ArgumentParser parser() {
        ArgumentParser parser = ArgumentParsers.newArgumentParser(NAME).defaultHelp(false)
            .description("Inspects rack placement, predicts the effect of outages and helps to recover from them.")
            .epilog("Exit codes: 0 yes, or nothing is wrong; 1 no; 2 usage error; 3 the result is unknown.");
        addSharedOptions(parser);
        Subparsers verbs = parser.addSubparsers().dest("verb").metavar("VERB");
        for (Verb verb : VERBS) {
            Subparser own = verbs.addParser(verb.name()).description(verb.help()).help(verb.help());
            // A default after the verb would overwrite a value given before it.
            addSharedOptions(own).forEach(option -> option.setDefault(FeatureControl.SUPPRESS));
            verb.addOptions(own);
        }
        return parser;
    }

    private static List<Argument> addSharedOptions(ArgumentParser parser) {
        return List.of(
            parser.addArgument("--bootstrap-server").metavar("HOST:PORT").help("The brokers to connect to (required)."),
            parser.addArgument("--command-config").metavar("FILE").help("A properties file for the admin client."),
            parser.addArgument("-o", "--output").choices("table", "json").help("The output format (default: table)."),
            parser.addArgument("--verbose").action(Arguments.storeTrue())
                .help("Print every finding and the full tables instead of a summary."),
            parser.addArgument("--controller-racks").metavar("ID=RACK[,...]").action(Arguments.append())
                .help("The racks of controllers that do not report their broker.rack. Can be repeated."));
    }
}
