// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

import io.rackspan.clients.LeaderCheckConfig;

import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Set;

import static org.apache.kafka.clients.SimulatedBrokers.PLAIN;
import static org.apache.kafka.clients.SimulatedBrokers.SPANNING;
import static org.apache.kafka.clients.SimulatedBrokers.node;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The leader stops responding. Tests that involve a random choice of brokers are repeated. */
final class UnreachableLeadersTest extends SimulatedClient {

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
    void degradeChangesNothingAboutWhichTopicsAreCovered() {
        brokers.isDegraded = true;
        startProducer();
        produce(1, PLAIN);
        run(5_000);
        assertUndisturbed();
        produce(1, SPANNING);
        brokers.elect(3);
        run(2_000);
        assertAllTimedOutInOrder();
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
