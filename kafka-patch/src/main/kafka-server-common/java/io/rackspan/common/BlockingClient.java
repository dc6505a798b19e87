// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;

/** Sends single requests that the admin client does not offer, and waits for each response. Not thread-safe. */
public final class BlockingClient implements AutoCloseable {

    public static final int MAX_RESPONSE_BYTES = 32 << 20;

    private static final String NAME = "rackspan-probe";

    private final Metrics metrics = new Metrics();
    private final Map<InetSocketAddress, Node> nodes = new HashMap<>();
    private final NetworkClient client;
    private final int timeoutMs;

    /** @param timeoutMs the limit for a connection, and for a response */
    public BlockingClient(ChannelBuilder channels, int timeoutMs) {
        this.timeoutMs = timeoutMs;
        LogContext context = new LogContext("[" + NAME + "] ");
        Selector selector = new Selector(MAX_RESPONSE_BYTES, Selector.NO_IDLE_TIMEOUT_MS, metrics, Time.SYSTEM, NAME,
            Map.of(), false, channels, context);
        client = new NetworkClient(selector, new ManualMetadataUpdater(), NAME, 1, 0, 0,
            Selectable.USE_DEFAULT_BUFFER_SIZE, Selectable.USE_DEFAULT_BUFFER_SIZE, timeoutMs, timeoutMs, timeoutMs,
            Time.SYSTEM, true, new ApiVersions(), context, MetadataRecoveryStrategy.NONE);
    }

    /** @throws IOException if the server cannot be reached, rejects the connection or does not respond in time */
    public ApiMessage send(InetSocketAddress server, AbstractRequest.Builder<?> request) throws IOException {
        Node node = nodes.computeIfAbsent(server, at -> new Node(nodes.size(), at.getHostString(), at.getPort()));
        try {
            if (!NetworkClientUtils.awaitReady(client, node, Time.SYSTEM, timeoutMs)) {
                throw new IOException("No connection to " + node.host() + ":" + node.port()
                    + " in " + timeoutMs + " ms");
            }
            var sent = client.newClientRequest(node.idString(), request, Time.SYSTEM.milliseconds(), true);
            return NetworkClientUtils.sendAndReceive(client, sent, Time.SYSTEM).responseBody().data();
        } catch (KafkaException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        client.close();
        metrics.close();
    }
}
