// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.BrokerBlockingSender;
import kafka.server.KafkaConfig;

import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.server.network.BrokerEndPoint;

import io.rackspan.flush.PendingFlushes;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** A fetcher that waits for its own disk neither blames its leader nor excuses itself. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class HeldFetchesTest {

    private final MockTime time = new MockTime();
    private final Metrics metrics = new Metrics();
    private final CompletableFuture<Void> flush = new CompletableFuture<>();
    private ScriptedLeader leader;
    private BrokerBlockingSender sender;
    private StreamConnection connection;
    private int asks;

    private static FetchRequest emptyFetch() {
        return FetchRequest.Builder.forReplica(ApiKeys.FETCH.latestVersion(), 3, 1, 500, 1, Map.of()).build();
    }

    @BeforeEach
    void connect() throws Exception {
        leader = new ScriptedLeader(false);
        Map<String, String> settings = new HashMap<>(Map.of("process.roles", "broker", "node.id", "3",
            "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "100@127.0.0.1:9093"));
        settings.putAll(leader.followerSettings());
        Node node = new Node(1, "127.0.0.1", leader.port());
        sender = new BrokerBlockingSender(new BrokerEndPoint(1, node.host(), node.port()), new KafkaConfig(settings),
            metrics, time, 0, "broker-3-fetcher-0", new LogContext());
        PendingFlushes flushes = mock(PendingFlushes.class);
        when(flushes.isOn()).thenReturn(true);
        when(flushes.before(any(), anyLong())).thenReturn(new PendingFlushes.Flush("/data", flush));
        connection = new StreamConnection(sender, time).holdingFor(flushes);
        connection.onAsk(() -> asks++);
        connection.receipts().sendWith(HeldFetchesTest::emptyFetch);
        NetworkClientUtils.awaitReady(sender.client(), node, time, 1000);
        pollUntil(() -> leader.emptyFetches() == 1 && sender.client().inFlightRequestCount() == 0);
    }

    @AfterEach
    void close() throws Exception {
        connection.close();
        leader.close();
        metrics.close();
    }

    private void pollUntil(BooleanSupplier isDone) {
        do {
            connection.poll(1);
        } while (!isDone.getAsBoolean());
    }

    private void sendHeld() {
        connection.held().report(Map.of(new TopicPartition("orders", 0),
            new FetchRequest.PartitionData(Uuid.ONE_UUID, 1, 0, 1, Optional.empty())));
        connection.send(emptyFetch(), 1000);
    }

    /** The number of receipts while a busy link delivers nothing, and a relay is late. */
    private int receipts() {
        connection.receipts().observeBulk(Receipts.BULK_BYTES, time.hiResClockMs());
        time.sleep(Receipts.PERIOD_MS);
        connection.poll(0);
        pollUntil(() -> sender.client().inFlightRequestCount() == sender.client().inFlightRequestCount("1"));
        connection.receipts().sendNow(sender.client(), false);
        pollUntil(() -> sender.client().inFlightRequestCount() == sender.client().inFlightRequestCount("1"));
        return leader.takeReceipts().size();
    }

    @Test
    void waitForTheLeaderBeginsWhenTheFetchLeaves() {
        sendHeld();
        connection.send(emptyFetch(), 1000);
        connection.poll(10);
        assertFalse(leader.hasFetch(), "a later fetch has overtaken the held one");
        assertEquals(List.of(0, 2), List.of(asks, connection.outstanding()));
        flush.complete(null);
        pollUntil(leader::hasFetch);
        assertEquals(2, asks);
    }

    @Test
    void noReceiptIsSentWhileAFetchIsHeld() {
        connection.send(emptyFetch(), 1000);
        sendHeld();
        assertEquals(0, receipts());
        flush.complete(null);
        pollUntil(() -> !connection.held().isHolding());
        assertTrue(receipts() >= 2);
    }
}
