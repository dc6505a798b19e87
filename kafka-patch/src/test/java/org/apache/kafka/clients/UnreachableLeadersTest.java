// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

import io.rackspan.clients.LeaderCheckConfig;

import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.ClusterResourceListeners;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.apache.kafka.clients.SimulatedBrokers.PLAIN;
import static org.apache.kafka.clients.SimulatedBrokers.SPANNING;
import static org.apache.kafka.clients.SimulatedBrokers.node;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A real NetworkClient whose leader, broker 1 in rack a, stops responding. Tests that involve a random choice of
 * brokers are repeated.
 */
final class UnreachableLeadersTest {

    private static final int TIMEOUT_MS = 600_000;

    private final MockTime time = new MockTime();
    private final SimulatedBrokers brokers = new SimulatedBrokers(time);
    private final Metadata metadata =
        new Metadata(100, 1_000, 10 * TIMEOUT_MS, new LogContext(), new ClusterResourceListeners());
    private final List<ClientRequest> requests = new ArrayList<>();
    private final List<ClientResponse> responses = new ArrayList<>();
    private NetworkClient client;

    private static Map<String, Object> properties(String... settings) {
        Map<String, Object> properties = new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:9001",
            "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class,
            "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
        for (String setting : settings) {
            properties.put(setting.split("=")[0], setting.split("=")[1]);
        }
        return properties;
    }

    private void startProducer(String... settings) {
        start(new ProducerConfig(properties(settings)));
    }

    private void startConsumer(String... settings) {
        start(new ConsumerConfig(properties(settings)));
    }

    private void start(AbstractConfig config) {
        client = new NetworkClient(brokers, metadata, "client", 5, 50, 1_000, -1, -1, TIMEOUT_MS, TIMEOUT_MS,
            TIMEOUT_MS, time, true, new ApiVersions(), new LogContext(), MetadataRecoveryStrategy.REBOOTSTRAP)
            .checkingLeaders(config, metadata);
        metadata.bootstrap(List.of(InetSocketAddress.createUnresolved("127.0.0.1", node(1).port())));
        run(500);
        connect(node(1));
        brokers.connectedTo.clear();
        brokers.askedForMetadata.clear();
    }

    private void run(long ms) {
        long end = time.milliseconds() + ms;
        while (time.milliseconds() < end) {
            client.poll(end - time.milliseconds(), time.milliseconds());
        }
    }

    private void connect(Node node) {
        for (int i = 0; i < 10 && !client.ready(node, time.milliseconds()); i++) {
            run(1);
        }
    }

    private void send(Node node, AbstractRequest.Builder<?> builder) {
        connect(node);
        requests.add(client.newClientRequest(node.idString(), builder, time.milliseconds(), true, TIMEOUT_MS,
            responses::add));
        client.send(requests.get(requests.size() - 1), time.milliseconds());
    }

    private void produce(int broker, String topic) {
        ProduceRequestData data = new ProduceRequestData().setAcks((short) -1);
        data.topicData().add(new ProduceRequestData.TopicProduceData().setName(topic)
            .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData().setRecords(null))));
        send(node(broker), new AbstractRequest.Builder<ProduceRequest>(ApiKeys.PRODUCE) {
            @Override
            public ProduceRequest build(short version) {
                return new ProduceRequest(data, version);
            }
        });
    }

    /** An incremental fetch, which names no partition. */
    private void fetch(int broker, int maxWaitMs) {
        send(node(broker), FetchRequest.Builder.forConsumer(ApiKeys.FETCH.latestVersion(), maxWaitMs, 1, Map.of()));
    }

    private static Node coordinator(int broker) {
        return new Node(Integer.MAX_VALUE - broker, node(broker).host(), node(broker).port());
    }

    /** Rack a goes dark, and the controller reacts after 1.3 s. Returns 2 s after the fault. */
    private void loseRackA() {
        brokers.dark.addAll(Set.of(1, 2));
        run(1_300);
        assertEquals(List.of(), responses);
        brokers.fenced.addAll(brokers.dark);
        brokers.elect(3);
        run(700);
    }

    private int knownLeader() {
        return metadata.fetch().leaderFor(new TopicPartition(SPANNING, 0)).id();
    }

    private void assertAllTimedOutInOrder() {
        assertEquals(requests.stream().map(ClientRequest::correlationId).toList(),
            responses.stream().filter(ClientResponse::wasTimedOut)
                .map(response -> response.requestHeader().correlationId()).toList());
    }

    private void assertUndisturbed() {
        assertEquals(List.of(List.of(), List.of(), List.of()),
            List.of(responses, brokers.connectedTo, brokers.askedForMetadata));
    }

    @RepeatedTest(10)
    void producerLeavesDarkLeaderWithoutAskingItsRack() {
        startProducer();
        connect(node(2));
        produce(1, SPANNING);
        run(1);
        produce(1, PLAIN);
        loseRackA();
        assertAllTimedOutInOrder();
        assertEquals(3, knownLeader());
        assertTrue(brokers.askedForMetadata.stream().allMatch(broker -> broker > 2),
            brokers.askedForMetadata::toString);
    }

    @Test
    void silenceAloneClosesNothingAndProbesSlowDown() {
        startProducer();
        produce(1, SPANNING);
        run(990);
        assertUndisturbed();
        run(29_000);
        int before = brokers.askedForMetadata.size();
        run(30_000);
        assertEquals(List.of(), responses);
        assertEquals(30, brokers.askedForMetadata.size() - before, 3);
        assertEquals(2, brokers.connectedTo.size());
    }

    @Test
    void newEpochOfSameLeaderClosesNothing() {
        startProducer();
        produce(1, SPANNING);
        brokers.elect(1);
        run(5_000);
        assertEquals(List.of(), responses);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replacedLeaderIsLeftAlthoughNotFenced(boolean producing) {
        if (producing) {
            startProducer();
            produce(1, SPANNING);
        } else {
            startConsumer();
            fetch(1, 500);
        }
        brokers.elect(3);
        run(2_000);
        assertAllTimedOutInOrder();
    }

    @ParameterizedTest
    @ValueSource(strings = {"enable.idempotence=false", "retries=0", "acks=1", "acks=0"})
    void producerWithoutIdempotenceLearnsLeaderButKeepsItsRequests(String setting) {
        startProducer(setting);
        produce(1, SPANNING);
        loseRackA();
        assertEquals(3, knownLeader());
        run(60_000);
        assertEquals(List.of(), responses);
    }

    @ParameterizedTest
    @ValueSource(strings = {"enable.idempotence=true", "enable.idempotence=false"})
    void connectionAttemptIsAbandoned(String setting) {
        startProducer(setting);
        client.close("1");
        client.ready(node(1), time.milliseconds());
        loseRackA();
        assertTrue(client.connectionFailed(node(1)));
        assertEquals(3, knownLeader());
    }

    @RepeatedTest(10)
    void probesPassBrokersThatAreDarkToo() {
        startProducer();
        produce(1, SPANNING);
        brokers.dark.addAll(Set.of(3, 4, 5));
        brokers.elect(6);
        run(2_500);
        assertAllTimedOutInOrder();
    }

    @RepeatedTest(10)
    void probesPassRackWithOldMetadata() {
        startProducer();
        produce(1, SPANNING);
        brokers.freezeMetadata(5, 6);
        loseRackA();
        assertAllTimedOutInOrder();
    }

    @RepeatedTest(10)
    void probesDoNotWaitBehindRequestsToLiveBrokers() {
        startProducer();
        for (int broker = 1; broker <= 6; broker++) {
            produce(broker, SPANNING);
        }
        brokers.dark.addAll(Set.of(1, 2));
        brokers.elect(3);
        run(1_600);
        assertEquals(3, knownLeader());
    }

    @Test
    void regularRefreshThatHangsOnDarkBrokerIsAbandoned() {
        startProducer();
        metadata.requestUpdate(true);
        loseRackA();
        assertEquals(List.of(1, 3), List.of(brokers.askedForMetadata.get(0), knownLeader()));
        assertTrue(client.connectionFailed(node(1)));
    }

    @Test
    void fetchIsStalledOnlyAfterItsOwnWait() {
        startConsumer();
        fetch(1, 5_000);
        loseRackA();
        run(3_900);
        assertUndisturbed();
        run(400);
        assertAllTimedOutInOrder();
    }

    @Test
    void fencedFollowerAndCoordinatorsAreLeft() {
        brokers.elect(5);
        startConsumer();
        fetch(2, 500);
        send(coordinator(2), new HeartbeatRequest.Builder(new HeartbeatRequestData()));
        send(node(1), new EndTxnRequest.Builder(new EndTxnRequestData(), true));
        loseRackA();
        assertEquals(3, responses.stream().filter(ClientResponse::wasTimedOut).count());
    }

    @Test
    void liveCoordinatorIsKeptWhenItLosesAPartition() {
        startConsumer();
        send(coordinator(1), new SyncGroupRequest.Builder(new SyncGroupRequestData()));
        run(5_000);
        assertEquals(List.of(), brokers.askedForMetadata);
        brokers.elect(3);
        run(5_000);
        assertEquals(3, knownLeader());
        assertEquals(List.of(), responses);
    }

    @RepeatedTest(10)
    void probeConnectionsCloseAfterTheStall() {
        startProducer();
        produce(1, SPANNING);
        brokers.dark.addAll(Set.of(5, 6));
        loseRackA();
        assertTrue(brokers.connectedTo.stream().anyMatch(broker -> broker > 4));
        assertEquals(0, client.inFlightRequestCount(), "a producer would wait for these when it closes");
        run(MetadataProbes.IDLE_MS + 1_000);
        assertEquals(List.of(), brokers.open.keySet().stream().filter(id -> Integer.parseInt(id) < -1).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"setting off", "stock brokers", "one rack required"})
    void behavesAsStock(String why) {
        brokers.reportsMinimums = !why.equals("stock brokers");
        startProducer(LeaderCheckConfig.ENABLE_CONFIG + "=" + !why.equals("setting off"));
        produce(1, why.equals("one rack required") ? PLAIN : SPANNING);
        loseRackA();
        run(60_000);
        assertUndisturbed();
    }

    @Test
    void lowerLevelOnlyRechecksTheLevel() {
        brokers.level = 2;
        startProducer();
        produce(1, SPANNING);
        loseRackA();
        run(30_000);
        assertEquals(List.of(List.of(), List.of()), List.of(responses, brokers.askedForMetadata));
        assertEquals(1, brokers.connectedTo.size());
    }

    @Test
    void levelRaisedAfterConnectingIsNoticed() {
        brokers.level = 2;
        startProducer();
        brokers.level = 3;
        produce(1, SPANNING);
        loseRackA();
        assertAllTimedOutInOrder();
    }

    @Test
    void producersAndConsumersHaveTheCheckByDefault() {
        assertTrue(hasCheck(new ProducerConfig(properties())));
        assertTrue(hasCheck(new ConsumerConfig(properties())));
        assertFalse(hasCheck(new ConsumerConfig(properties(LeaderCheckConfig.ENABLE_CONFIG + "=false"))));
        assertFalse(hasCheck(new AdminClientConfig(properties())));
    }

    private boolean hasCheck(AbstractConfig config) {
        try (Metrics metrics = new Metrics();
             NetworkClient created = ClientUtils.createNetworkClient(config, metrics, "test", new LogContext(),
                 new ApiVersions(), time, 5, metadata, null, null)) {
            return TestUtils.fieldValue(created, NetworkClient.class, "unreachableLeaders") != null;
        }
    }
}
