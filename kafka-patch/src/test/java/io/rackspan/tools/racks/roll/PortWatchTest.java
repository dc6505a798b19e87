// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

class PortWatchTest {

    private static ServerSocket listen() throws Exception {
        return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    private static PortWatch watch(ServerSocket server) {
        return PortWatch.start(server.getInetAddress().getHostAddress(), server.getLocalPort());
    }

    @Test
    void anEndedConnectionIsNoStopButAClosedPortIs() throws Exception {
        try (ServerSocket server = listen(); PortWatch watch = watch(server); Socket first = server.accept()) {
            watch.awaitFirstAttempt();
            assertTrue(watch.wasOpen());
            server.accept().close();
            try (Socket held = server.accept(); Socket next = server.accept()) {
                assertFalse(watch.hasClosed());
                server.close();
            }
            TestUtils.waitForCondition(watch::hasClosed, "The closed port was not seen");
            assertFalse(watch.isOpen());
        }
    }

    @Test
    void aPortThatIsClosedFromTheStartProvesNothing() throws Exception {
        try (Socket bound = new Socket()) {
            bound.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (PortWatch watch = PortWatch.start(bound.getLocalAddress().getHostAddress(), bound.getLocalPort())) {
                watch.awaitFirstAttempt();
                assertFalse(watch.wasOpen() || watch.hasClosed());
            }
        }
    }
}
