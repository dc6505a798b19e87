// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.apache.kafka.common.utils.MockTime;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.prediction.Loss;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.inspect.OkToStopVerb;
import io.rackspan.tools.racks.inspect.StatusVerb;
import io.rackspan.tools.racks.inspect.WhatIfVerb;
import io.rackspan.tools.racks.preflight.PreflightReport;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** A broker that does not respond at once may be slow, dead or behind a cut link. */
final class BrokerSettingsTest {

    private static final Node BROKER = new Node(3, "three", 9092);

    private final MockTime time = new MockTime(0, 0, 0);
    private final KafkaFutureImpl<Config> response = new KafkaFutureImpl<>();
    private long fencedAtMs = Long.MAX_VALUE;

    private static ReplicaState node(int id, long fetchedMs) {
        ReplicaState state = mock(ReplicaState.class);
        when(state.replicaId()).thenReturn(id);
        when(state.lastCaughtUpTimestamp()).thenReturn(OptionalLong.of(fetchedMs));
        when(state.lastFetchTimestamp()).thenReturn(OptionalLong.of(fetchedMs));
        return state;
    }

    private BrokerSettings.Result read(long unheardMs, BrokerSettings.Network network) throws Exception {
        List<ReplicaState> nodes = List.of(node(0, unheardMs), node(BROKER.id(), 0));
        QuorumInfo quorum = mock(QuorumInfo.class);
        when(quorum.voters()).thenReturn(nodes);
        Admin admin = mock(Admin.class, RETURNS_DEEP_STUBS);
        when(admin.describeConfigs(any()).values())
            .thenReturn(Map.of(new ConfigResource(ConfigResource.Type.BROKER, BROKER.idString()), response));
        when(admin.describeMetadataQuorum().quorumInfo()).thenReturn(KafkaFuture.completedFuture(quorum));
        when(admin.describeCluster().nodes()).thenAnswer(
            call -> KafkaFuture.completedFuture(time.milliseconds() < fencedAtMs ? List.of(BROKER) : List.of()));
        return new BrokerSettings(admin, network, time).read(List.of(BROKER));
    }

    @Test
    void aSlowBrokerIsAwaited() throws Exception {
        Config config = new Config(List.of());
        assertEquals(new BrokerSettings.Result(List.of(config), List.of(), List.of()), read(0, nodes -> {
            if (time.milliseconds() > 15_000) {
                response.complete(config);
            }
            return Set.of();
        }));
    }

    @Test
    void aBrokerBehindACutIsNot() throws Exception {
        assertEquals(List.of(BROKER), read(400, Set::copyOf).cutOff());
        assertTrue(time.milliseconds() < 1000);
    }

    @Test
    void aDeadBrokerRestartsTheReadingWhenItIsFenced() {
        fencedAtMs = 9000;
        assertThrows(NetworkException.class, () -> read(Ports.TIMEOUT_MS, Set::copyOf));
    }

    @Test
    void aBrokerThatStaysSilentIsNotCalledCutOff() throws Exception {
        assertEquals(new BrokerSettings.Result(List.of(), List.of(BROKER), List.of()), read(0, nodes -> Set.of()));
    }

    @Test
    void aHungOrDeadProcessIsNoBrokenNetwork() throws Exception {
        List<Node> nodes;
        try (ServerSocket hung = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            nodes = List.of(new Node(1, hung.getInetAddress().getHostAddress(), hung.getLocalPort()));
            assertEquals(Set.of(), Ports.unreachable(nodes));
        }
        assertEquals(Set.of(), Ports.unreachable(nodes));
    }

    @Test
    void statusNamesACutLinkAndSuggestsOneSiteForTheLeaders() throws Exception {
        Map<String, String> own = Map.of(Views.MIN_RACKS, "2");
        ClusterView view = Views.of(3, true, "ab", List.of(new Voter(9, "w", true)),
            Views.topic("here", own, Views.partition(List.of(1, 2), 1)),
            Views.topic("there", own, Views.partition(List.of(2, 1), 2)));
        CapturedOutput.of(false, output -> {
            output.reached(new Reach(List.of(2), List.of(2)));
            return StatusVerb.run(view, view.topics().values(), output);
        }).assertContains("link from here to rack b is cut", "drain --rack b", "degrade --affected");
    }

    @Test
    void noCheckSaysYesWhileItCountsOnASilentBroker() throws Exception {
        ClusterView view = Views.of("abc", Views.topic("t", Map.of(), Views.partition(List.of(1, 2, 3))));
        OkToStopVerb.Request stop = new OkToStopVerb.Request(List.of(1), null, List.of());
        Collection<Topic> topics = view.topics().values();
        for (CapturedOutput.Command check : List.<CapturedOutput.Command>of(
                output -> StatusVerb.run(view, topics, output),
                output -> WhatIfVerb.run(view, topics, Loss.ofEach(view, 1, false), output),
                output -> new PreflightReport(view, view, topics, output).printSettings(),
                output -> OkToStopVerb.print(stop, OkToStopVerb.check(view, stop), output))) {
            assertEquals(0, CapturedOutput.of(false, check).exitCode());
            CapturedOutput partial = CapturedOutput.of(false, output -> {
                output.reached(new Reach(List.of(3), List.of(3)));
                return check.run(output);
            });
            assertEquals(3, partial.exitCode());
            partial.assertContains("unknown", "broker 3");
        }
    }
}
