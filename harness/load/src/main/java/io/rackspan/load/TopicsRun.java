// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;

/**
 * Describes a cluster, creates topics on request, and deletes them when it ends: on a stop line, on SIGTERM, and when
 * its caller has died. A request is a line
 * {@code create ["NAME", "PARTITIONS", "REPLICAS", "NUMBER", "KEY=VALUE", ...]}, or
 * {@code leaders}. A step that fails has an {@code error} in its status line.
 */
final class TopicsRun {

    private static final long POLL_MS = 20;
    private static final long PRODUCERS_END_MS = 5_000;
    private static final long TERMINATION_SECONDS = 150;
    private static final String CREATE = "create ";

    private final String bootstrap;
    private final CommandConfig config;
    private final Caller caller;
    private final Control control;
    private Admin admin;
    private volatile OwnTopics topics;

    TopicsRun(Namespace options, Caller caller) throws IOException {
        this.bootstrap = options.getString("bootstrap");
        this.config = CommandConfig.of(options);
        this.caller = caller;
        this.control = new Control(caller, false);
    }

    static void addOptions(ArgumentParser parser) {
        parser.addArgument("--bootstrap").required(true).metavar("HOST:PORT").help("Bootstrap servers.");
        CommandConfig.addOption(parser);
    }

    int run() throws InterruptedException {
        try {
            if (!report("cluster", this::connect)) {
                return LoadMain.FAILED;
            }
            Runtime.getRuntime().addShutdownHook(new Thread(this::terminated, "terminated"));
            control.readLines(this::command);
            while (!control.stopped()) {
                Thread.sleep(POLL_MS);
            }
            if (!control.reason().equals("stop line")) {
                // The producers are ending too. A broker may create a topic again for one that still asks for it.
                Thread.sleep(PRODUCERS_END_MS);
            }
            report("summary", () -> Map.of("left", topics.deleteAll(config::describe)));
            return LoadMain.OK;
        } finally {
            if (admin != null) {
                admin.close(Duration.ZERO);
            }
        }
    }

    private Map<String, Object> connect() throws ExecutionException, InterruptedException {
        checkAsProducer();
        Properties properties = config.connection();
        properties.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
        admin = Admin.create(properties);
        topics = new OwnTopics(admin);
        DescribeClusterResult cluster = admin.describeCluster();
        Map<Integer, String> racks = new TreeMap<>();
        for (Node node : cluster.nodes().get()) {
            racks.put(node.id(), node.hasRack() ? node.rack() : "");
        }
        Map<String, Integer> features = new TreeMap<>();
        admin.describeFeatures().featureMetadata().get().finalizedFeatures()
            .forEach((name, range) -> features.put(name, (int) range.maxVersionLevel()));
        return Map.of("id", String.valueOf(cluster.clusterId().get()), "racks", racks, "features", features,
            "settings", config.producerSettings());
    }

    /** Throws here, where errors are cleared of secrets, what the file would make a producer throw. */
    private void checkAsProducer() {
        Properties properties = config.all();
        properties.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
        properties.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class.getName());
        properties.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class.getName());
        properties.remove(ProducerConfig.ACKS_CONFIG);
        new ProducerConfig(properties);
    }

    private boolean command(String line) {
        if (line.equals("leaders")) {
            report("leaders", () -> Map.of("leaders", topics.leaders()));
            return true;
        }
        if (!line.startsWith(CREATE)) {
            return false;
        }
        report("created", () -> create(Json.strings(line.substring(CREATE.length()))));
        return true;
    }

    private Map<String, Object> create(List<String> words) throws ExecutionException, InterruptedException {
        Map<String, String> settings = new LinkedHashMap<>();
        for (String setting : words.subList(4, words.size())) {
            String[] pair = setting.split("=", 2);
            settings.put(pair[0], pair[1]);
        }
        return topics.create(words.get(0), Integer.parseInt(words.get(1)), Short.parseShort(words.get(2)),
            Integer.parseInt(words.get(3)), settings);
    }

    /** Runs a step and prints its status line; returns whether it succeeded. */
    private boolean report(String event, Callable<Map<String, Object>> step) {
        Map<String, Object> line = new LinkedHashMap<>(Map.of("event", event));
        try {
            line.putAll(step.call());
        } catch (Exception e) {
            line.put("error", config.describe(e instanceof ExecutionException ? e.getCause() : e));
        }
        caller.status(line);
        return !line.containsKey("error");
    }

    /** Handles SIGTERM: delays the exit until the topics are deleted. The main thread then ends the process. */
    private void terminated() {
        control.stop("SIGTERM");
        try {
            caller.awaitEnd(TERMINATION_SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
