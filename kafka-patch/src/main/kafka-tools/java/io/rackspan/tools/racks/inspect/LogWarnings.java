// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;

import io.rackspan.common.BlockingClient;
import io.rackspan.common.LogNotice;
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
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/** By broker, the damaged logs, the records that are gone and the kept tombstones. */
record LogWarnings(SortedMap<Integer, List<LogNotice>> byBroker) {

    private static final int TIMEOUT_MS = 3000;

    /** Asks every running broker that responds, because a damaged replica can be in sync. */
    static LogWarnings read(Invocation call, Collection<Topic> topics)
            throws ExecutionException, InterruptedException, UsageException {
        Set<String> names = topics.stream().map(Topic::name).collect(Collectors.toSet());
        SortedMap<Integer, List<LogNotice>> found = new TreeMap<>();
        ChannelBuilder channels =
            ClientUtils.createChannelBuilder(ClientSettings.config(call.options()), Time.SYSTEM, new LogContext());
        try (BlockingClient client = new BlockingClient(channels, TIMEOUT_MS)) {
            for (Node broker : call.admin().describeCluster().nodes().get()) {
                if (!call.output().reach().silent().contains(broker.id())) {
                    found.put(broker.id(),
                        ask(client, broker).stream().filter(notice -> names.contains(notice.topic())).toList());
                }
            }
        }
        return new LogWarnings(found);
    }

    private static List<LogNotice> ask(BlockingClient client, Node broker) {
        try {
            var response = (DescribeLogDirsResponseData) client.send(
                InetSocketAddress.createUnresolved(broker.host(), broker.port()),
                new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData()));
            return response.results().stream().flatMap(directory -> LogNotice.in(directory).stream()).toList();
        } catch (IOException e) {
            return List.of(); // Other warnings name silent brokers and hung disks.
        }
    }

    void addTo(Output output) {
        warnOfOffsets(output, LogNotice.DAMAGED, "has missing or corrupt records in", "It copies them from other "
            + "replicas. If this lasts, start the brokers that are down, and see this broker's log.");
        warnOfOffsets(output, LogNotice.GONE, "has lost records in", "They are gone, because no other replica had "
            + "them.");
        List<LogNotice> kept = byBroker.values().stream().flatMap(List::stream)
            .filter(notice -> notice.kind().equals(LogNotice.KEPT)).toList();
        if (!kept.isEmpty()) {
            output.warn(LogNotice.KEPT, "Expired tombstones and transaction markers are kept for replicas that are "
                + "out of sync: " + describe(kept, "for broker") + ". They use disk space until those have caught up. "
                + "If a broker will not return, move its replicas.");
        }
    }

    private void warnOfOffsets(Output output, String kind, String state, String advice) {
        byBroker.forEach((broker, notices) -> {
            List<LogNotice> found = notices.stream().filter(notice -> notice.kind().equals(kind)).toList();
            if (!found.isEmpty()) {
                output.warn(kind, "Broker " + broker + " " + state + " " + describe(found, "offsets") + ". " + advice);
            }
        });
    }

    private static String describe(List<LogNotice> notices, String label) {
        return Report.some(notices.stream()
            .map(notice -> notice.topic() + "-" + notice.partition() + " (" + label + " " + notice.detail() + ")")
            .distinct().sorted().toList());
    }

    /** NO while a log is damaged. Nothing can be done about records that are gone. */
    static Verdict answer(Output output) {
        return Verdict.of(output.warnings().stream().noneMatch(warning -> warning.kind().equals(LogNotice.DAMAGED)));
    }
}
