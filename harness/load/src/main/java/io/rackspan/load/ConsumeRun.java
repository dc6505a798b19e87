// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.ArgumentParser;
import net.sourceforge.argparse4j.inf.Namespace;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/**
 * Consumes a topic as a member of a group and commits offsets continuously, until it is stopped. Each poll that returns
 * records and each successful commit prints a status line. Commits are asynchronous, so that a stalled commit does not
 * stall the reads.
 */
final class ConsumeRun {

    private static final Duration POLL = Duration.ofMillis(20);
    private static final long COMMIT_PAUSE_NS = 20_000_000L;

    private final String topic;
    private final Properties properties = new Properties();
    private final Clock clock = Clock.anchor();
    private final Caller caller;
    private final Control control;
    private long consumed;
    private long commits;
    private long failedCommits;
    private boolean committing;
    private long lastCommitNs = System.nanoTime();

    ConsumeRun(Namespace options, Caller caller) {
        this.topic = options.getString("topic");
        this.caller = caller;
        this.control = new Control(caller, false);
        properties.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, options.getString("bootstrap"));
        properties.put(ConsumerConfig.GROUP_ID_CONFIG, options.getString("group"));
        properties.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
        properties.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
        properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
        properties.putAll(OptionTypes.properties(options));
    }

    static void addOptions(ArgumentParser parser) {
        parser.addArgument("--bootstrap").required(true).metavar("HOST:PORT").help("Bootstrap servers.");
        parser.addArgument("--group").required(true).metavar("NAME").help("Consumer group.");
        parser.addArgument("--topic").required(true).metavar("TOPIC").help("Topic to read.");
        OptionTypes.addProperty(parser);
    }

    int run() {
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties)) {
            control.readLines();
            consumer.subscribe(List.of(topic));
            status("started");
            while (!control.stopped()) {
                int records = consumer.poll(POLL).count();
                if (records > 0) {
                    consumed += records;
                    status("polled");
                }
                maybeCommit(consumer);
            }
        }
        status("summary");
        return LoadMain.OK;
    }

    private void maybeCommit(KafkaConsumer<byte[], byte[]> consumer) {
        if (committing || consumed == 0 || System.nanoTime() - lastCommitNs < COMMIT_PAUSE_NS) {
            return;
        }
        committing = true;
        consumer.commitAsync((offsets, error) -> {
            committing = false;
            lastCommitNs = System.nanoTime();
            if (error != null) {
                failedCommits++;
            } else if (offsets != null && !offsets.isEmpty()) {
                commits++;
                status("committed");
            }
        });
    }

    private void status(String event) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("event", event);
        line.put("t_ns", clock.epoch(System.nanoTime()));
        line.put("consumed", consumed);
        line.put("commits", commits);
        line.put("failed_commits", failedCommits);
        caller.status(line);
    }
}
