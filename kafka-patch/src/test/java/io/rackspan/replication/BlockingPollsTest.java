// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.BrokerBlockingSender;
import kafka.server.KafkaConfig;

import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.server.network.BrokerEndPoint;

import org.junit.jupiter.api.Test;

import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

class BlockingPollsTest {

    private final MockTime time = new MockTime();

    @Test
    void onlyARequestAfterAPauseLooksForADisconnectionFirst() throws Exception {
        try (Metrics metrics = new Metrics(); ScriptedLeader leader = new ScriptedLeader(false);
             Socket scripted = new Socket("127.0.0.1", leader.port())) {
            assertTrue(scripted.isConnected()); // The leader answers the fetcher's connection by itself.
            Map<String, String> settings = new HashMap<>(Map.of("process.roles", "broker", "node.id", "3",
                "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "100@127.0.0.1:9093"));
            settings.putAll(leader.followerSettings());
            BrokerBlockingSender sender = new BrokerBlockingSender(new BrokerEndPoint(1, "127.0.0.1", leader.port()),
                new KafkaConfig(settings), metrics, time, 0, "broker-3-fetcher-0", new LogContext());
            try {
                assertEquals(2, fewestPolls(sender, metrics, 0));
                assertEquals(3, fewestPolls(sender, metrics, 10));
            } finally {
                sender.close();
            }
        }
    }

    private long fewestPolls(BrokerBlockingSender sender, Metrics metrics, int pauseMs) {
        return IntStream.range(0, 20).mapToLong(round -> {
            time.sleep(pauseMs);
            long before = polls(metrics);
            sender.sendRequest(FetchRequest.Builder.forReplica(ApiKeys.FETCH.latestVersion(), 3, 1, 500, 1, Map.of()));
            return polls(metrics) - before;
        }).min().orElseThrow();
    }

    private static long polls(Metrics metrics) {
        return metrics.metrics().entrySet().stream().filter(metric -> metric.getKey().name().equals("select-total"))
            .mapToLong(metric -> ((Number) metric.getValue().metricValue()).longValue()).sum();
    }
}
