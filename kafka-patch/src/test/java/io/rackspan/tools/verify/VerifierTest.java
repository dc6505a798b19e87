// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.MockTime;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Brokers that are silent, throttle or reject the reads. */
final class VerifierTest {

    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.ONE_UUID, 0, "orders");

    private final MockTime time = new MockTime(0, 0);

    private static Node nodeAt(ServerSocket socket) {
        return new Node(1, socket.getInetAddress().getHostAddress(), socket.getLocalPort());
    }

    private static Verifier verifierOf(Node node, int timeoutMs) {
        var config = new AdminClientConfig(Map.of("bootstrap.servers", node.host() + ":" + node.port()));
        return new Verifier(Map.of(node.id(), node),
            () -> ClientUtils.createChannelBuilder(config, Time.SYSTEM, new LogContext()), timeoutMs, Long.MAX_VALUE,
            1000);
    }

    /** A wait for each partition would take 500 s. */
    @Test
    @Timeout(120)
    void silentAndStoppedBrokersLeaveTheirReplicasUnchecked() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Verifier verifier = verifierOf(nodeAt(silent), 500);
            Target target = new Target(ORDERS, 1, List.of(1, 2), List.of(1, 2), ThreeReplicas.COMPACTED, 1000);
            List<Result> results = verifier.verify(Collections.nCopies(2000, target), __ -> { });
            assertEquals(Collections.nCopies(2000, Set.of(1, 2)),
                results.stream().map(result -> result.unchecked().keySet()).toList());
        }
    }

    @Test
    @Timeout(60)
    void anUnreachableBrokerIsNotWaitedFor() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Verifier verifier = verifierOf(nodeAt(silent), 600_000);
            verifier.skip(Set.of(nodeAt(silent)));
            Target target = new Target(ORDERS, 1, List.of(1), List.of(1), ThreeReplicas.COMPACTED, 1000);
            assertEquals(Set.of(1), verifier.verify(List.of(target), __ -> { }).get(0).unchecked().keySet());
        }
    }

    private PartitionData fetchAfterThrottle(PartitionData data) throws IOException {
        var responses = List.of(new FetchResponseData().setThrottleTimeMs(700), new FetchResponseData()
            .setResponses(List.of(new FetchableTopicResponse().setPartitions(List.of(data))))).iterator();
        return new RemoteReplica(ORDERS, __ -> responses.next(), __ -> { }, time)
            .fetch(0, 100, IsolationLevel.READ_COMMITTED);
    }

    @Test
    void throttledResponseIsNotTheEndOfTheLog() throws IOException {
        assertEquals(5, fetchAfterThrottle(new PartitionData().setHighWatermark(5)).highWatermark());
        assertEquals(700, time.milliseconds());
    }

    @Test
    void rejectionIsNoDamage() {
        for (Errors error : List.of(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.KAFKA_STORAGE_ERROR,
            Errors.NOT_LEADER_OR_FOLLOWER, Errors.UNKNOWN_TOPIC_ID)) {
            assertThrows(IOException.class, () -> fetchAfterThrottle(new PartitionData().setErrorCode(error.code())));
        }
        assertThrows(IOException.class, () -> fetchAfterThrottle(new PartitionData().setPreferredReadReplica(2)));
    }
}
