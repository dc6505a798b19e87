// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import io.rackspan.tools.racks.RacksCommand;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClientSettings;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Connection;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.connect.NoQuorumException;

import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

import net.sourceforge.argparse4j.inf.ArgumentParserException;
import net.sourceforge.argparse4j.inf.Namespace;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/** Asks the brokers for the chart's tools. Each question uses a new connection, because addresses change. */
final class KafkaQueries implements Roller.Kafka, RemovalCheck.Kafka {

    private final List<String> options;
    private final Namespace parsed;

    /** Takes the options of kafka-racks.sh ok-to-stop. */
    KafkaQueries(List<String> options) throws ArgumentParserException {
        this.options = options;
        parsed = RacksCommand.parser().parseArgs(command(0));
    }

    @Override
    public int activeController() throws IOException, InterruptedException {
        try (Connection connection = ClientSettings.connect(parsed)) {
            connection.route();
            return connection.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
        } catch (ExecutionException | KafkaException | UsageException e) {
            throw new IOException("Cannot find the active controller. " + Failures.describe(e), e);
        }
    }

    @Override
    public boolean isOkToStop(int nodeId) {
        return RacksCommand.run(command(nodeId)) == 0;
    }

    @Override
    public Map<Integer, List<TopicPartition>> replicas() throws IOException, InterruptedException {
        try (Connection connection = ClientSettings.connect(parsed)) {
            try {
                connection.route();
            } catch (NoQuorumException e) {
                connection.routeToAny(); // Without a quorum, no replica moves.
            }
            Set<String> names = connection.admin().listTopics(new ListTopicsOptions().listInternal(true)).names().get();
            Map<Integer, List<TopicPartition>> replicas = new HashMap<>();
            new TreeMap<>(ClusterReader.present(connection.admin().describeTopics(names).topicNameValues()))
                .forEach((name, topic) -> topic.partitions().forEach(partition -> partition.replicas().forEach(broker ->
                    replicas.computeIfAbsent(broker.id(), id -> new ArrayList<>())
                        .add(new TopicPartition(name, partition.partition())))));
            return replicas;
        } catch (ExecutionException | KafkaException | UsageException e) {
            throw new IOException("Cannot list the replicas. " + Failures.describe(e), e);
        }
    }

    private String[] command(int nodeId) {
        return Stream.concat(Stream.of("ok-to-stop", Integer.toString(nodeId), "--restart"), options.stream())
            .toArray(String[]::new);
    }
}
