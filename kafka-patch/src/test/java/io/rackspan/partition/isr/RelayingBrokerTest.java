// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.LogCaptureAppender;
import org.apache.kafka.server.storage.log.FetchIsolation;

import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.contact.FollowerPace;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;
import io.rackspan.relay.Mates;
import io.rackspan.relay.Range;
import io.rackspan.relay.Reference;
import io.rackspan.relay.Relay;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A real broker as a leader and as a relay. Follower 2 precedes its rack-mate 5. */
final class RelayingBrokerTest extends StalledFollowerTest {

    RelayingBrokerTest() {
        super(Map.of("broker.rack", "a"));
    }

    private void enable(boolean isEnabled) {
        configure("", PipeliningConfigs.RELAY_ENABLE, String.valueOf(isEnabled));
    }

    private boolean refers(FetchRequest request) throws IOException {
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData().setRecords(
            broker.partition().localLogOrException().read(0, 1000, FetchIsolation.LOG_END, true).records);
        TopicIdPartition id = new TopicIdPartition(broker.cache.getTopicId(LeaderFixture.TOPIC), LeaderFixture.TP);
        FetchResponse response = FetchResponse.of(Errors.NONE, 0, 0, new LinkedHashMap<>(Map.of(id, data)), List.of());
        List<Boolean> sent = new ArrayList<>();
        broker.replicas.relay().respond(request, response, () -> sent.add(Reference.in(data) != null));
        assertEquals(1, sent.size());
        return sent.get(0);
    }

    private boolean refers() throws IOException {
        return refers(Mates.offering(5, 2));
    }

    private boolean serves(FetchRequest request, boolean isInterBroker, boolean hasClusterAction) {
        RequestContext context = new RequestContext(null, "connection", InetAddress.getLoopbackAddress(),
            KafkaPrincipal.ANONYMOUS, new ListenerName("ANY"), SecurityProtocol.PLAINTEXT, ClientInformation.EMPTY,
            isInterBroker);
        List<FetchResponse> responses = new ArrayList<>();
        boolean isServed = broker.replicas.relay().serve(context, request, () -> hasClusterAction, responses::add);
        assertEquals(isServed ? 1 : 0, responses.size());
        return isServed;
    }

    @Test
    void leaderRefersOnlyOnOfferWhileSettingAndRuleApply() throws IOException {
        lead(TWO_RACKS, 1, 2, 5);
        assertFalse(refers());
        enable(true);
        assertTrue(refers());
        assertFalse(refers(Mates.emptyFetch(5)));
        configure("1", PipeliningConfigs.RELAY_ENABLE, "false");
        assertFalse(refers());
        configure("1", PipeliningConfigs.RELAY_ENABLE, null);
        assertTrue(refers());
        broker.topicConfig("min.insync.racks", "1");
        assertFalse(refers());
    }

    @Test
    void relayMustKeepUpBeInSyncAndHaveFetchedInThisEpoch() throws IOException {
        lead(TWO_RACKS, 1, 2, 5);
        enable(true);
        stallAllBut();
        assertFalse(refers());
        pass(ROUND_MS, 2, 5);
        assertTrue(refers());
        broker.publish(broker.electing(1));
        assertFalse(refers());
        fetch(2);
        assertTrue(refers());
        broker.controllerChangesIsr(List.of(1, 5));
        assertFalse(refers());
    }

    @Test
    void raisedThresholdOfFlappingRelayDoesNotHoldUpItsMate() throws IOException {
        lead(TWO_RACKS, 1, 2, 5);
        enable(true);
        FollowerPace pace = broker.replicas.peerContacts().peer(2).pace;
        while (pace.thresholdMs() < 4_000) {
            pace.stalled(0, false);
            broker.produce(-1);
            pass(ROUND_MS, 2, 5);
        }
        assertTrue(refers());
        stallAllBut(5);
        assertEquals(List.of(), proposed());
        assertFalse(refers());
        fetch(2);
        assertTrue(refers());
    }

    @Test
    void copiesNeedSettingInterBrokerListenerAndClusterAction() {
        lead(TWO_RACKS, 1, 2, 5);
        FetchRequest copy = Mates.copying(broker.cache.getTopicId(LeaderFixture.TOPIC), new Range(0, 1, 69));
        assertFalse(serves(copy, true, true));
        enable(true);
        assertTrue(serves(copy, true, true));
        assertFalse(serves(copy, false, true));
        assertFalse(serves(copy, true, false));
        assertFalse(serves(Mates.offering(5, 2), true, true));
        FetchRequest invalid = Mates.copying(broker.cache.getTopicId(LeaderFixture.TOPIC), new Range(0, 1, -1));
        assertFalse(serves(invalid, true, false), "an unauthorized request is not even found invalid");
    }

    @Test
    void warnsOnceOfEachReasonWhySettingHasNoEffect() {
        try (LogCaptureAppender log = LogCaptureAppender.createAndRegister(Relay.class)) {
            enable(true);
            enable(true);
            broker.publish(LeaderFixture.level(3));
            lead(TWO_RACKS, 1, 2, 5);
            configure("", EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE, "false");
            List<String> warnings = log.getMessages().stream().filter(line -> line.contains("has no effect")).toList();
            assertEquals(3, warnings.size(), warnings::toString);
            assertTrue(warnings.get(0).contains("below level 3"));
            assertTrue(warnings.get(1).contains("no topic has min.insync.racks above 1"));
            assertTrue(warnings.get(2).contains(EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE + " is false"));
        }
    }
}
