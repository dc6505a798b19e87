// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.server.network.BrokerEndPoint;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;

/** Times TCP handshakes with a broker, on a thread of its own. The connections carry no data. */
public record Handshakes(BrokerEndPoint broker) {

    /** This thread can itself be late on a busy machine, but rarely so often. */
    private static final int SAMPLES = 6;
    private static final int TIMEOUT_MS = 1000;

    /** Whether each of several handshakes succeeds and takes at least this long. */
    public CompletableFuture<Boolean> takeAtLeast(long nanos) {
        return start(SAMPLES, nanos);
    }

    /** Whether one handshake succeeds. */
    public CompletableFuture<Boolean> succeed() {
        return start(1, 0);
    }

    private CompletableFuture<Boolean> start(int samples, long nanos) {
        return CompletableFuture.supplyAsync(() -> areAllLong(samples, nanos),
            task -> KafkaThread.daemon("handshakes-" + broker.id(), task).start());
    }

    private boolean areAllLong(int samples, long nanos) {
        InetSocketAddress address = new InetSocketAddress(broker.host(), broker.port());
        for (int sample = 0; sample < samples; sample++) {
            try (SocketChannel channel = SocketChannel.open()) {
                long start = System.nanoTime();
                channel.socket().connect(address, TIMEOUT_MS);
                if (System.nanoTime() - start < nanos) {
                    return false;
                }
            } catch (IOException e) {
                return false;
            }
        }
        return true;
    }
}
