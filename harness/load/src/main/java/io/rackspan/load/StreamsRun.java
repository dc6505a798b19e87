// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import net.sourceforge.argparse4j.inf.Namespace;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;

/**
 * A Kafka Streams application with exactly_once_v2 that copies one topic into another until it is stopped. Its
 * options are in {@link LoadMain}, so that the other commands work without the Streams library.
 */
final class StreamsRun {

    private static final Duration CLOSE = Duration.ofSeconds(20);

    private StreamsRun() {
    }

    static int run(Namespace options, Caller caller) throws IOException {
        Properties settings = new Properties();
        settings.putAll(OptionTypes.properties(options));
        settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, options.getString("bootstrap"));
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, options.getString("job"));
        settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        settings.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.ByteArraySerde.class);
        settings.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.ByteArraySerde.class);
        StreamsBuilder topology = new StreamsBuilder();
        topology.stream(options.getString("from")).to(options.getString("to"));
        KafkaStreams streams = new KafkaStreams(topology.build(), settings);
        streams.setStateListener((now, before) -> {
            if (now == KafkaStreams.State.RUNNING) {
                caller.status(Map.of("event", "started"));
            }
        });
        try {
            streams.start();
            BufferedReader in = caller.in();
            for (String line = in.readLine(); line != null && !line.equals("stop"); line = in.readLine()) {
                System.err.println("unknown control line: observed '" + line + "'; write stop");
            }
            caller.status(Map.of("event", "summary"));
            return streams.state().isRunningOrRebalancing() ? LoadMain.OK : LoadMain.FAILED;
        } finally {
            streams.close(CLOSE);
        }
    }
}
