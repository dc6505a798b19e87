// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.server.network.BrokerEndPoint;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Times TCP handshakes with a broker, on a thread of its own. The connections carry no data. */
public record Handshakes(BrokerEndPoint broker) {

    private static final int SAMPLES = 6;
    private static final int TIMEOUT_MS = 1000;

    /**
     * Whether none of several handshakes is faster than this, and half are still incomplete then. One that is found
     * complete later proves nothing, because this thread may have waited for a core.
     */
    public CompletableFuture<Boolean> takeAtLeast(long nanos) {
        return start(() -> areLong(nanos));
    }

    /** Whether one handshake succeeds. */
    public CompletableFuture<Boolean> succeed() {
        return start(() -> attempt() == null);
    }

    /** Waits for one handshake, and returns its failure or null. */
    public IOException attempt() {
        try {
            connect(TIMEOUT_MS);
            return null;
        } catch (IOException e) {
            return e;
        }
    }

    private CompletableFuture<Boolean> start(Supplier<Boolean> probe) {
        return CompletableFuture.supplyAsync(probe,
            task -> KafkaThread.daemon("handshakes-" + broker.id(), task).start());
    }

    private boolean areLong(long nanos) {
        int timeoutMs = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos));
        int incomplete = 0;
        for (int sample = 0; sample < SAMPLES; sample++) {
            try {
                if (connect(timeoutMs) < nanos) {
                    return false;
                }
            } catch (SocketTimeoutException e) {
                incomplete++;
            } catch (IOException e) {
                return false;
            }
        }
        return incomplete >= SAMPLES / 2;
    }

    /** Returns the nanoseconds until this thread saw the connection. */
    private long connect(int timeoutMs) throws IOException {
        InetSocketAddress address = new InetSocketAddress(broker.host(), broker.port());
        try (SocketChannel channel = SocketChannel.open()) {
            long start = System.nanoTime();
            channel.socket().connect(address, timeoutMs);
            return System.nanoTime() - start;
        }
    }
}
