// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import kafka.server.KafkaConfig;

import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.logger.LoggingController;

import io.rackspan.common.StrayWords;
import io.rackspan.quorum.RescueMarks;
import io.rackspan.quorum.Survey;

import net.sourceforge.argparse4j.ArgumentParsers;
import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.ArgumentParserException;
import net.sourceforge.argparse4j.inf.Namespace;
import net.sourceforge.argparse4j.inf.Subparser;
import net.sourceforge.argparse4j.inf.Subparsers;
import net.sourceforge.argparse4j.internal.HelpScreenException;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ProviderNotFoundException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.zip.ZipException;

/** The entry point of kafka-metadata-rescue.sh. */
public final class RescueCommand {

    private static final int FAILED = 1;
    private static final int USAGE = 2;
    private static final String COPY = "a directory that contains " + RescueMarks.LOG + ", or a backup of this command";

    private final Consumer<String> out;
    private final Consumer<String> err;
    private final Function<KafkaConfig, RunningControllers.Surveyor> surveyor;
    private final List<FileSystem> archives = new ArrayList<>();

    RescueCommand(Consumer<String> out, Consumer<String> err,
                  Function<KafkaConfig, RunningControllers.Surveyor> surveyor) {
        this.out = out;
        this.err = err;
        this.surveyor = surveyor;
    }

    public static void main(String[] args) {
        // The controllers are expected to be down. Only a logger that exists can get another level.
        LoggingController.logLevel(LoggerFactory.getLogger(NetworkClient.class).getName(), "OFF");
        System.exit(new RescueCommand(System.out::println, System.err::println,
            config -> (cluster, addresses) -> Survey.take(config, cluster, addresses).join()).run(args));
    }

    int run(String... args) {
        ArgumentParser parser = parser();
        try {
            Namespace options = parser.parseArgs(args);
            if (options.getString("verb").equals("rebuild")) {
                rebuild(options);
            } else if (options.getString("config") == null && options.getList("copies").isEmpty()) {
                throw new ArgumentParserException("inspect needs --config or a COPY", parser);
            } else {
                inspect(options);
            }
            return 0;
        } catch (HelpScreenException e) {
            return 0;
        } catch (ArgumentParserException e) {
            parser.handleError(StrayWords.hide(e));
            return USAGE;
        } catch (RescueException e) {
            err.accept(RescueMarks.COMMAND + ": " + e.getMessage() + " Nothing was changed.");
            return FAILED;
        } catch (IOException e) {
            err.accept(RescueMarks.COMMAND + ": " + e + ". Correct that, and run the same command again.");
            return FAILED;
        } finally {
            archives.forEach(archive -> Utils.closeQuietly(archive, "backup"));
        }
    }

    private void inspect(Namespace options) throws IOException, RescueException {
        List<MetadataCopy> copies = new ArrayList<>();
        if (options.getString("config") != null) {
            copies.add(new NodeStorage(config(options)).read());
        }
        for (String name : options.<String>getList("copies")) {
            copies.add(open(name));
        }
        copies.forEach(copy -> out.accept(copy.describe()));
        if (copies.stream().flatMap(copy -> copy.clusterId().stream()).distinct().count() > 1) {
            throw new RescueException("The copies belong to different clusters. Compare those of one cluster.");
        }
        if (copies.size() > 1) {
            copies.stream().filter(MetadataCopy::hasMetadata)
                .max(Comparator.comparing(MetadataCopy::hasTopics).thenComparing(MetadataCopy::end, MetadataCopy.ORDER)
                    .thenComparing(copy -> copy.damage().isEmpty()))
                .ifPresent(newest -> out.accept("Newest: " + newest.name()));
        }
    }

    private void rebuild(Namespace options) throws IOException, RescueException {
        KafkaConfig config = config(options);
        String from = options.getString("from");
        Path own = Path.of(config.metadataLogDir());
        boolean isOwn = from == null || Files.exists(own) && Files.exists(directory(from))
            && Files.isSameFile(own, directory(from));
        new Rescue(config, new Rescue.Options(isOwn ? null : open(from), options.getString("cluster_id"),
            options.getInt("above_epoch"), options.getBoolean("force"), options.getBoolean("dry_run")),
            new RunningControllers(surveyor.apply(config), options.getList("assume_stopped")), Instant.now(), out)
            .run();
    }

    private static KafkaConfig config(Namespace options) throws RescueException {
        String file = options.getString("config");
        try {
            return KafkaConfig.fromProps(Utils.loadProps(file), false);
        } catch (IOException | KafkaException | IllegalArgumentException e) {
            throw new RescueException("Cannot use " + file + " as the properties file of a node: " + e + ".");
        }
    }

    /** Users may name the log itself instead of the directory that contains it. */
    private static Path directory(String name) {
        Path path = Path.of(name).toAbsolutePath().normalize();
        return path.endsWith(RescueMarks.LOG) ? path.getParent() : path;
    }

    private MetadataCopy open(String name) throws IOException, RescueException {
        Path directory = directory(name);
        try {
            if (Files.isRegularFile(directory)) {
                FileSystem archive = FileSystems.newFileSystem(directory);
                archives.add(archive);
                directory = archive.getPath("/");
            }
            if (Files.isDirectory(directory.resolve(RescueMarks.LOG)) || MetadataCopy.identity(directory).isPresent()) {
                return new MetadataCopy(name, directory.resolve(RescueMarks.LOG));
            }
        } catch (ProviderNotFoundException | ZipException e) {
            throw new RescueException(name + " is not a readable zip file. Name " + COPY + ".");
        }
        throw new RescueException(name + " has no metadata log. Name " + COPY + ".");
    }

    private static ArgumentParser parser() {
        ArgumentParser parser = ArgumentParsers.newArgumentParser(RescueMarks.COMMAND).defaultHelp(false)
            .description("Rebuilds the controller quorum from one copy of the metadata log. See " + RescueMarks.PAGE
                + ".")
            .epilog("Exit codes: 0 done; 1 rejected or failed; 2 usage error.");
        Subparsers verbs = parser.addSubparsers().dest("verb").metavar("VERB");
        Subparser inspect = verbs.addParser("inspect").help("Show the epoch and the end of copies, and the newest.");
        inspect.addArgument("--config").metavar("FILE").help("The properties file of a node, to show its copy.");
        inspect.addArgument("copies").metavar("COPY").nargs("*").help("Another copy: " + COPY + ".");
        Subparser rebuild = verbs.addParser("rebuild").help("Make a stopped controller the only voter.");
        rebuild.addArgument("--config").metavar("FILE").required(true)
            .help("The controller's properties file, which gives its id, address and directories.");
        rebuild.addArgument("--from").metavar("COPY").help("Use this copy instead of its own: " + COPY + ".");
        rebuild.addArgument("--dry-run").action(Arguments.storeTrue()).help("Check everything, but change nothing.");
        rebuild.addArgument("--force").action(Arguments.storeTrue())
            .help("Use a copy that is damaged or older than the controller's own, or a broker that has lost its data.");
        rebuild.addArgument("--assume-stopped").metavar("HOST:PORT").action(Arguments.append())
            .setDefault(new ArrayList<String>())
            .help("This address accepts connections, but no controller runs there.");
        rebuild.addArgument("--cluster-id").metavar("ID")
            .help("The expected cluster id. Required if the copy has no meta.properties.");
        rebuild.addArgument("--above-epoch").metavar("N").type(Integer.class).setDefault(0)
            .help("Exceed this epoch too, which another node has seen.");
        return parser;
    }
}
