// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.BrokerBlockingSender;
import kafka.server.KafkaConfig;

import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.server.network.BrokerEndPoint;

import io.rackspan.contact.Receipt;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** When a fetcher's real network client sends receipts. The test decides when bytes arrive and time passes. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ReceiptsTest {

    private static final int CHUNK = 8192;

    private final MockTime time = new MockTime();
    private final Metrics metrics = new Metrics();
    private final List<ClientResponse> responses = new ArrayList<>();
    private ScriptedLeader leader;
    private BrokerBlockingSender sender;
    private NetworkClient client;
    private ByteBuffer response;
    private int slowArrivals;

    private static FetchRequest emptyFetch() {
        return FetchRequest.Builder.forReplica(ApiKeys.FETCH.latestVersion(), 3, 1, 500, 1, Map.of()).build();
    }

    /** Waits for both connections. The second one must be open before the first response, which can be large. */
    private void connect(boolean isEncrypted) throws Exception {
        leader = new ScriptedLeader(isEncrypted);
        Map<String, String> settings = new HashMap<>(Map.of("process.roles", "broker", "node.id", "3",
            "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "100@127.0.0.1:9093"));
        settings.putAll(leader.followerSettings());
        Node node = new Node(1, "127.0.0.1", leader.port());
        sender = new BrokerBlockingSender(new BrokerEndPoint(1, node.host(), node.port()), new KafkaConfig(settings),
            metrics, time, 0, "broker-3-fetcher-0", new LogContext());
        sender.receipts().sendWith(ReceiptsTest::emptyFetch);
        sender.receipts().onSlowBytes(() -> slowArrivals++);
        client = sender.client();
        NetworkClientUtils.awaitReady(client, node, time, 1000);
        pollUntil(() -> leader.emptyFetches() == 1 && client.inFlightRequestCount() == 0);
    }

    @AfterEach
    void close() throws Exception {
        sender.close();
        leader.close();
        metrics.close();
    }

    private void pollUntil(BooleanSupplier isDone) {
        do {
            responses.addAll(client.poll(isDone.getAsBoolean() ? 0 : 1, time.milliseconds()));
        } while (!isDone.getAsBoolean());
    }

    private void fetch(int responseBytes) {
        responses.clear();
        StreamConnection.send(client, "1", emptyFetch(), time.milliseconds());
        pollUntil(leader::hasFetch);
        response = leader.responseOf(responseBytes);
    }

    private double incomingBytes() {
        return (Double) metrics.metrics().entrySet().stream()
            .filter(metric -> metric.getKey().name().equals("incoming-byte-total"))
            .findFirst().orElseThrow().getValue().metricValue();
    }

    private void deliverChunk() throws Exception {
        int bytes = Math.min(CHUNK, response.remaining());
        double expected = incomingBytes() + bytes;
        leader.write(response, bytes);
        pollUntil(() -> incomingBytes() >= expected);
    }

    private void deliverRest() throws Exception {
        while (response.hasRemaining()) {
            deliverChunk();
        }
        assertEquals(List.of("1"), responses.stream().map(ClientResponse::destination).toList());
    }

    /** Lets time pass while the fetcher waits, and returns the receipts that the leader has got since the last call. */
    private List<Receipt> pass(long ms) {
        for (long passed = 0; passed < ms; passed += Receipts.WAIT_MS) {
            time.sleep(Receipts.WAIT_MS);
            pollUntil(() -> client.inFlightRequestCount() == client.inFlightRequestCount("1"));
        }
        return leader.takeReceipts();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void slowResponseIsReportedUntilNothingArrives(boolean isEncrypted) throws Exception {
        connect(isEncrypted);
        fetch(100_000);
        assertEquals(List.of(), pass(400), "an idle fetch needs none");
        for (int second = 0; second < 5; second++) {
            deliverChunk();
            assertEquals(Receipts.WAIT_MS, sender.receipts().limit(Long.MAX_VALUE));
            List<Receipt> receipts = pass(1000);
            assertEquals(1000 / Receipts.PERIOD_MS, receipts.size());
            assertTrue(receipts.stream().allMatch(Receipt::isSlow));
            assertTrue(receipts.get(0).fetchedMsAgo() > 400 + 1000 * second);
        }
        assertEquals(5, slowArrivals);
        assertFalse(pass(Receipts.GAP_MS).isEmpty());
        assertEquals(List.of(), pass(1000), "the connection is stuck");
        assertEquals(Long.MAX_VALUE, sender.receipts().limit(Long.MAX_VALUE));
        deliverRest();
    }

    @Test
    void fastResponsesNeedNoReceipt() throws Exception {
        connect(false);
        fetch(100_000);
        deliverRest();
        fetch(10);
        assertEquals(List.of(), pass(500));
        assertEquals(0, slowArrivals);
    }

    @Test
    void gapInBulkLoadIsReportedButIsNotSlow() throws Exception {
        connect(false);
        fetch(Receipts.BULK_BYTES);
        deliverRest();
        assertEquals(List.of(), pass(200), "it has asked for nothing");
        fetch(10);
        List<Receipt> receipts = pass(Receipts.GAP_MS);
        assertFalse(receipts.isEmpty());
        assertTrue(receipts.stream().noneMatch(Receipt::isSlow));
        assertEquals(List.of(), pass(500));
    }

    @Test
    void secondConnectionIsKeptOpenUntilReceiptsAreTurnedOff() throws Exception {
        connect(false);
        time.sleep(Receipts.UPKEEP_MS);
        assertEquals(List.of(), pass(100));
        assertEquals(2, leader.emptyFetches());
        sender.receipts().sendWith(null);
        fetch(100_000);
        deliverChunk();
        assertEquals(List.of(), pass(500));
        pollUntil(() -> leader.openConnections() == 1);
    }
}
