// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.server.network.BrokerEndPoint;

import org.junit.jupiter.api.Test;

import io.rackspan.contact.Handshakes;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

import static io.rackspan.replication.LeaderDistance.Verdict.FAR;
import static io.rackspan.replication.LeaderDistance.Verdict.NEAR;
import static io.rackspan.replication.LeaderDistance.Verdict.UNDECIDED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Late answers of a near leader start no stream. A round trip of 4 is long. */
final class LeaderDistanceTest {

    private CompletableFuture<Boolean> longHandshakes = new CompletableFuture<>();
    private final LeaderDistance distance = new LeaderDistance(nanos -> longHandshakes);

    private List<LeaderDistance.Verdict> verdicts(long... roundTrips) {
        return LongStream.of(roundTrips).mapToObj(roundTrip -> distance.measured(roundTrip, 4)).toList();
    }

    @Test
    void aDistantLeaderIsFarHoweverBusyItIs() {
        assertEquals(List.of(UNDECIDED), verdicts(300));
        longHandshakes.complete(true);
        assertEquals(List.of(FAR, FAR), verdicts(20, 90));
    }

    @Test
    void aBusyLeaderNearbyIsNeverFar() {
        longHandshakes.complete(false);
        assertFalse(verdicts(81, 329, 63, 95, 49, 95, 75, 88, 99, 30, 12).contains(FAR));
    }

    @Test
    void aLeaderBehindAProxyIsFarIfItsRoundTripsAreAlike() {
        longHandshakes.complete(false);
        assertEquals(5, verdicts(21, 20, 23, 20, 22, 21).indexOf(FAR));
    }

    @Test
    void aShortRoundTripOutdatesTheHandshakes() {
        longHandshakes.complete(true);
        assertEquals(List.of(FAR, NEAR), verdicts(20, 3));
        longHandshakes = CompletableFuture.completedFuture(false);
        assertEquals(List.of(UNDECIDED, NEAR), verdicts(20, 50));
    }

    @Test
    void withoutAMinimumEveryLeaderIsFar() {
        assertEquals(FAR, distance.measured(1, 0));
    }

    @Test
    void incompleteHandshakesAreLong() throws Exception {
        // The kernel drops further handshakes once the backlog is full.
        try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            assertTrue(new Handshakes(new BrokerEndPoint(1, "127.0.0.1", full.getLocalPort())).takeAtLeast(1).join());
        }
    }

    @Test
    void handshakesNeedOnlyAnOpenPort() throws Exception {
        Handshakes handshakes;
        try (ServerSocket neverAccepts = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
            handshakes = new Handshakes(new BrokerEndPoint(1, "127.0.0.1", neverAccepts.getLocalPort()));
            assertTrue(handshakes.succeed().join());
            assertFalse(handshakes.takeAtLeast(1).join(), "only the thread was late");
            assertFalse(handshakes.takeAtLeast(TimeUnit.HOURS.toNanos(1)).join());
        }
        assertFalse(handshakes.succeed().join());
    }
}
