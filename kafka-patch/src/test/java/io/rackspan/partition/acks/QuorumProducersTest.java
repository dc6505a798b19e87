// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.FeaturesImage;
import org.apache.kafka.server.common.MetadataVersion;

import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.level.BrokerUsage;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class QuorumProducersTest {

    private static final short VERSION = ApiKeys.PRODUCE.latestVersion();

    private final MockTime time = new MockTime();
    private RackRules rules = RackRules.NONE.updated(
        new FeaturesImage(Map.of("rackspan.version", (short) 1), MetadataVersion.latestProduction()),
        ConfigurationsImage.EMPTY);
    private int earlyHeartbeats;
    private final QuorumProducers producers = new QuorumProducers(() -> rules, () -> earlyHeartbeats++, time);

    private void write(String client) {
        producers.writes(new RequestContext(new RequestHeader(ApiKeys.PRODUCE, VERSION, client, 1), client,
            InetAddress.getLoopbackAddress(), KafkaPrincipal.ANONYMOUS, new ListenerName("PLAINTEXT"),
            SecurityProtocol.PLAINTEXT, ClientInformation.EMPTY, false));
    }

    private BrokerUsage reported() {
        BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData();
        producers.addTo(heartbeat);
        return BrokerUsage.in(heartbeat);
    }

    @Test
    void producerIsReportedUntilItDisconnectsOrIsIdle() {
        write("a");
        write("b");
        assertEquals(List.of("client 'a' at 127.0.0.1", "client 'b' at 127.0.0.1"), reported().producers());
        time.sleep(QuorumProducers.IDLE_MS);
        write("b");
        time.sleep(1);
        assertEquals(List.of("client 'b' at 127.0.0.1"), reported().producers());
        producers.disconnected("b");
        assertEquals(BrokerUsage.NONE, reported());
        assertEquals(2, earlyHeartbeats);
    }

    @Test
    void heartbeatNamesALimitedNumberOfProducers() {
        for (int i = 0; i < 100; i++) {
            write(i + "x".repeat(30_000));
        }
        assertEquals(QuorumProducers.MAX_NAMED, reported().producers().size());
        assertEquals(100, reported().producerCount());
    }

    @Test
    void producerThatLevel0RejectsIsNotReported() {
        rules = RackRules.NONE;
        write("a");
        assertEquals(BrokerUsage.NONE, reported());
    }
}
