// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.ArgumentParsers;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.ArgumentParserException;
import net.sourceforge.argparse4j.inf.Namespace;
import net.sourceforge.argparse4j.inf.Subparsers;
import net.sourceforge.argparse4j.internal.HelpScreenException;

import java.nio.file.Path;

/**
 * Entry point: {@code produce} sends on a fixed schedule, {@code read} reads a topic back for checking, {@code copy}
 * copies one in transactions, {@code streams} does so with Kafka Streams, {@code cycles} times transactions, {@code
 * consume} reads a topic in a group, {@code topics} keeps temporary topics, {@code serve} does these for many callers at
 * once. For profiles, {@code stacks} sums recordings, and {@code request-log} turns the brokers' request log on.
 */
public final class LoadMain {

    static final int OK = 0;
    static final int FAILED = 1;
    static final int USAGE = 2;
    static final int TIMED_OUT = 3;

    private LoadMain() {
    }

    /** Runs one command and ends the process with the project's exit codes. */
    public static void main(String[] args) {
        int code = run(args, Caller.parent());
        System.out.flush();
        // Not System.exit: a shutdown hook that waits for this thread would wait for ever.
        Runtime.getRuntime().halt(code);
    }

    /** Runs one command; returns its exit code. */
    static int run(String[] args, Caller caller) {
        try {
            return run(parser(), args, caller);
        } catch (HelpScreenException e) {
            return OK;
        } catch (ArgumentParserException e) {
            // Not the parser's own report, which breaks the text into justified lines below a long usage.
            System.err.println("rackspan-load: " + e.getMessage() + "; see --help of the command");
            return USAGE;
        } catch (Exception e) {
            System.err.println("load client failed: " + e + "; see the lines above for what the Kafka client logged");
            return FAILED;
        }
    }

    private static ArgumentParser parser() {
        // Width detection starts a shell.
        ArgumentParsers.setTerminalWidthDetection(false);
        ArgumentParser parser = ArgumentParsers.newArgumentParser("rackspan-load").defaultHelp(true);
        Subparsers commands = parser.addSubparsers().dest("command").metavar("COMMAND");
        ProduceSettings.addOptions(commands.addParser("produce").defaultHelp(true)
            .help("Sends records on a fixed schedule."));
        ReadSettings.addOptions(commands.addParser("read").defaultHelp(true)
            .help("Reads a topic to the end that it had at the start."));
        CopySettings.addOptions(commands.addParser("copy").defaultHelp(true)
            .help("Copies a topic in transactions until a line 'stop' on stdin."));
        addStreamsOptions(commands.addParser("streams").help("Copies a topic with Kafka Streams until a line 'stop' on stdin."));
        CyclesRun.addOptions(commands.addParser("cycles").defaultHelp(true)
            .help("Times exactly-once jobs after each line 'measure SECONDS' on stdin."));
        ConsumeRun.addOptions(commands.addParser("consume")
            .help("Reads a topic in a group and commits offsets until a line 'stop' on stdin."));
        TopicsRun.addOptions(commands.addParser("topics").help("Creates topics on request, and deletes them when stdin ends."));
        StacksRun.addOptions(commands.addParser("stacks").help("Sums the events of Flight Recorder files by stack."));
        RequestLogRun.addOptions(commands.addParser("request-log").help("Makes all brokers log each request."));
        commands.addParser("serve").help("Does what each connection to a socket says, until stdin ends.")
            .addArgument("--socket").required(true).type(OptionTypes.path()).metavar("FILE")
            .help("Socket to listen on, in a folder that only its owner can enter.");
        return parser;
    }

    private static void addStreamsOptions(ArgumentParser parser) {
        parser.addArgument("--bootstrap").required(true).metavar("HOST:PORT").help("Bootstrap servers.");
        parser.addArgument("--job").required(true).metavar("NAME").help("The application's id.");
        parser.addArgument("--from").required(true).metavar("TOPIC").help("Topic to read.");
        parser.addArgument("--to").required(true).metavar("TOPIC").help("Topic to write.");
        OptionTypes.addProperty(parser);
    }

    private static int run(ArgumentParser parser, String[] args, Caller caller) throws Exception {
        Namespace options = parser.parseArgs(args);
        return switch (options.getString("command")) {
            case "produce" -> new ProduceRun(ProduceSettings.of(options, parser), caller).run();
            case "read" -> new ReadRun(ReadSettings.of(options), caller).run();
            case "copy" -> new CopyRun(CopySettings.of(options), caller).run();
            case "streams" -> StreamsRun.run(options, caller);
            case "cycles" -> new CyclesRun(options, caller).run();
            case "consume" -> new ConsumeRun(options, caller).run();
            case "topics" -> topics(options, parser, caller);
            case "stacks" -> StacksRun.run(options, caller);
            case "request-log" -> RequestLogRun.run(options);
            default -> serve(options.get("socket"), parser, caller);
        };
    }

    private static int topics(Namespace options, ArgumentParser parser, Caller caller) throws Exception {
        if (caller.connected()) {
            throw new ArgumentParserException("observed topics from a connection; give produce, read or copy", parser);
        }
        return new TopicsRun(options, caller).run();
    }

    private static int serve(Path socket, ArgumentParser parser, Caller caller) throws Exception {
        if (caller.connected()) {
            throw new ArgumentParserException("observed serve from a connection; give produce, read or copy", parser);
        }
        return Server.serve(socket);
    }
}
