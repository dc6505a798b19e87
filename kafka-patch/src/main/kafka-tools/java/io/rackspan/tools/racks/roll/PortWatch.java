// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.common.utils.Utils;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.concurrent.CountDownLatch;

/**
 * Keeps an idle connection to a node, to see its process end. Kafka reports neither the start time nor the incarnation
 * of a node, and a paused or cut-off node is fenced like a restarted one. Only a process that ends closes its port.
 */
final class PortWatch implements RollCluster.Port {

    /** Each connection is replaced after this time, because a machine that loses power does not close it. */
    private static final int HOLD_MS = 1_000;
    private static final int CONNECT_MS = 2_000;
    private static final long RETRY_MS = 100;

    /** A proxy accepts a connection while the node is down, and then ends it. */
    private enum Attempt { HELD, ENDED, REFUSED, UNANSWERED }

    private final String host;
    private final int port;
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private volatile boolean isWatching = true;
    private volatile boolean wasOpen;
    private volatile boolean hasDisconnected;
    private volatile boolean hasClosed;
    private volatile boolean isOpen;

    private PortWatch(String host, int port) {
        this.host = host;
        this.port = port;
    }

    static PortWatch start(String host, int port) {
        PortWatch watch = new PortWatch(host, port);
        KafkaThread.daemon("port-watch", watch::watch).start();
        return watch;
    }

    void awaitFirstAttempt() throws InterruptedException {
        firstAttempt.await();
    }

    private void watch() {
        Attempt previous = host.isEmpty() ? Attempt.UNANSWERED : attempt();
        wasOpen = previous == Attempt.HELD;
        isOpen = wasOpen;
        firstAttempt.countDown();
        while (wasOpen && isWatching) {
            Attempt attempt = attempt();
            isOpen = attempt == Attempt.HELD;
            hasDisconnected |= attempt == Attempt.ENDED;
            // A single connection can also be ended by a proxy, or for being idle.
            hasClosed |= attempt == Attempt.REFUSED || previous == Attempt.ENDED && !isOpen;
            previous = attempt;
            if (!isOpen) {
                Utils.sleep(RETRY_MS);
            }
        }
    }

    private Attempt attempt() {
        Socket socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(host, port), CONNECT_MS);
            socket.setSoTimeout(HOLD_MS);
            socket.getInputStream().read(); // Kafka sends nothing before a request.
            return Attempt.ENDED;
        } catch (SocketTimeoutException e) {
            return socket.isConnected() ? Attempt.HELD : Attempt.UNANSWERED;
        } catch (ConnectException e) {
            return Attempt.REFUSED;
        } catch (IOException e) {
            return socket.isConnected() ? Attempt.ENDED : Attempt.UNANSWERED;
        } finally {
            Utils.closeQuietly(socket, "port watch");
        }
    }

    @Override
    public boolean wasOpen() {
        return wasOpen;
    }

    @Override
    public boolean hasDisconnected() {
        return hasDisconnected;
    }

    @Override
    public boolean hasClosed() {
        return hasClosed;
    }

    @Override
    public boolean isOpen() {
        return isOpen;
    }

    @Override
    public void close() {
        isWatching = false;
    }
}
