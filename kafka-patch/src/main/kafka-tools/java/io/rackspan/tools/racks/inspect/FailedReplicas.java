// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;

import io.rackspan.common.BlockingClient;
import io.rackspan.common.FailedReplica;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.ClientSettings;
import io.rackspan.tools.racks.connect.Invocation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;

/** By broker, the replicas that are out of sync because their fetcher has given them up. They never catch up. */
record FailedReplicas(SortedMap<Integer, List<FailedReplica>> byBroker) {

    private static final String KIND = "failed-replica";
    private static final int TIMEOUT_MS = 3000;

    /** Asks only the running brokers that have a replica out of sync. */
    static FailedReplicas read(Invocation call, ClusterView view, Collection<Topic> topics)
            throws ExecutionException, InterruptedException, UsageException {
        Map<Integer, Set<TopicPartition>> lagging = new HashMap<>();
        topics.forEach(topic -> topic.partitions().stream().filter(partition -> partition.leader() >= 0)
            .forEach(partition -> view.ableToStore(partition.replicas()).stream()
                .filter(id -> !partition.isr().contains(id) && !call.output().reach().silent().contains(id))
                .forEach(id -> lagging.computeIfAbsent(id, __ -> new HashSet<>())
                    .add(new TopicPartition(topic.name(), partition.index())))));
        SortedMap<Integer, List<FailedReplica>> found = new TreeMap<>();
        if (lagging.isEmpty()) {
            return new FailedReplicas(found);
        }
        ChannelBuilder channels =
            ClientUtils.createChannelBuilder(ClientSettings.config(call.options()), Time.SYSTEM, new LogContext());
        try (BlockingClient client = new BlockingClient(channels, TIMEOUT_MS)) {
            for (Node broker : call.admin().describeCluster().nodes().get()) {
                Set<TopicPartition> own = lagging.get(broker.id());
                if (own != null) {
                    found.put(broker.id(), ask(client, broker).stream()
                        .filter(each -> own.contains(new TopicPartition(each.topic(), each.partition()))).toList());
                }
            }
        }
        return new FailedReplicas(found);
    }

    private static List<FailedReplica> ask(BlockingClient client, Node broker) {
        try {
            return FailedReplica.in(client.send(InetSocketAddress.createUnresolved(broker.host(), broker.port()),
                new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData())));
        } catch (IOException e) {
            return List.of(); // The report still says that the broker is not in sync.
        }
    }

    void addTo(Output output) {
        byBroker.forEach((broker, replicas) -> {
            if (!replicas.isEmpty()) {
                List<String> names = replicas.stream().map(each -> each.topic() + "-" + each.partition()).toList();
                output.warn(KIND, "Broker " + broker + " has stopped copying " + Report.some(names) + ". The error of "
                    + names.get(0) + " is " + replicas.get(0).error().replaceAll("\\.?$", "") + ". Correct the cause, "
                    + "which the broker's log shows in full, and restart the broker.");
            }
        });
    }

    /** NO if {@link #addTo} has warned. */
    static Verdict answer(Output output) {
        return Verdict.of(output.warnings().stream().noneMatch(warning -> warning.kind().equals(KIND)));
    }
}
