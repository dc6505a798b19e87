// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Refreshes a client's metadata while some of its connections are stalled.
 *
 * <p>The regular refresh cannot do this. It sends one request at a time and prefers idle connections, which may lead
 * into the unreachable rack. On a busy connection it waits behind fetches and writes. Probes therefore have their own
 * connections, avoid the racks of stalled brokers, and do not wait for each other. They alternate between racks,
 * because a rack that has lost the controller serves old metadata.
 *
 * <p>Not thread-safe, like the {@link NetworkClient} that it uses.
 */
final class MetadataProbes {

    /** The interval between probes is a fifth of the length of the stall, within these bounds. */
    static final long MIN_INTERVAL_MS = 200;
    static final long MAX_INTERVAL_MS = 1_000;

    /** Unused connections stay open for this time, so that repeated stalls do not repeat their handshakes. */
    static final long IDLE_MS = 10_000;

    /** The interval between checks of a feature level that was too low. */
    static final long LEVEL_CHECK_INTERVAL_MS = 60_000;

    private static final int MAX_PENDING_PER_RACK = 2;
    private static final String FEATURE_NAME = "rackspan.version";
    private static final short FIRST_LEVEL = 3;

    private enum State { CONNECTING, SENT, ANSWERED, FAILED }

    private final NetworkClient client;
    private final Selectable selector;
    private final ClusterConnectionStates connectionStates;
    private final ApiVersions apiVersions;
    private final Metadata metadata;
    private final int requestTimeoutMs;

    /** The latest probe of each broker, by broker id. */
    private final Map<Integer, Probe> probes = new HashMap<>();
    private long nextProbeMs = 0;

    MetadataProbes(NetworkClient client, Selectable selector, ClusterConnectionStates connectionStates,
                   ApiVersions apiVersions, Metadata metadata, int requestTimeoutMs) {
        this.client = client;
        this.selector = selector;
        this.connectionStates = connectionStates;
        this.apiVersions = apiVersions;
        this.metadata = metadata;
        this.requestTimeoutMs = requestTimeoutMs;
    }

    /** True if the cluster was at level 3 or above when the client last opened a connection. */
    boolean isLevelReached() {
        Map<String, Short> features = apiVersions.getFinalizedFeaturesInfo().finalizedFeatures;
        return features != null && features.getOrDefault(FEATURE_NAME, (short) 0) >= FIRST_LEVEL;
    }

    boolean hasConnections() {
        return !probes.isEmpty();
    }

    /** Starts a probe if one is due. */
    void maybeStart(Set<Integer> stalledBrokers, long stallMs, long now) {
        if (now < nextProbeMs) {
            return;
        }
        Node broker = chooseBroker(stalledBrokers);
        if (broker == null) {
            return;
        }
        nextProbeMs = now + Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, stallMs / 5));
        Probe probe = new Probe(broker, now);
        probes.put(broker.id(), probe);
        client.ready(probe.connection, now);
        sendIfReady(probe, now);
    }

    /** Sends the requests of the probes whose connections have become ready. */
    void sendOnReadyConnections(long now) {
        if (probes.isEmpty()) {
            return;
        }
        for (Probe probe : List.copyOf(probes.values())) {
            if (probe.state == State.CONNECTING) {
                sendIfReady(probe, now);
            }
        }
    }

    /** Cancels the unanswered probes and closes the connections that have been unused for long. */
    void stop(long now) {
        for (Probe probe : List.copyOf(probes.values())) {
            if (!probe.isAnswered() || now - probe.startedMs >= IDLE_MS) {
                close(probe);
            }
        }
    }

    private void close(Probe probe) {
        probes.remove(probe.broker.id());
        client.close(probe.connection.idString());
    }

    /** Returns null if every broker or rack has its share of pending probes. */
    private Node chooseBroker(Set<Integer> stalledBrokers) {
        List<Node> brokers = new ArrayList<>(metadata.fetch().nodes());
        Set<String> stalledRacks = brokers.stream().filter(node -> stalledBrokers.contains(node.id())).map(Node::rack)
            .collect(Collectors.toSet());
        if (stalledBrokers.size() == 1 && brokers.size() > 1) {
            // It is unreachable or overloaded. Of several, one may only be waiting for another.
            brokers.removeIf(node -> stalledBrokers.contains(node.id()));
        }
        // Among equal candidates, different clients choose different brokers.
        Collections.shuffle(brokers);
        return brokers.stream()
            .filter(node -> !probes.containsKey(node.id()) || !probes.get(node.id()).isPending())
            .filter(node -> probesInRack(node).filter(Probe::isPending).count() < MAX_PENDING_PER_RACK)
            .min(Comparator.comparing((Node node) -> !probesInRack(node).allMatch(Probe::isAnswered))
                .thenComparing(node -> stalledRacks.contains(node.rack()))
                .thenComparingLong(node -> probesInRack(node).mapToLong(probe -> probe.startedMs).max().orElse(0))
                .thenComparing(node -> !probes.containsKey(node.id()) || !probes.get(node.id()).isAnswered())
                .thenComparingLong(node -> probes.containsKey(node.id()) ? probes.get(node.id()).startedMs : 0)
                .thenComparing(node -> stalledBrokers.contains(node.id())))
            .orElse(null);
    }

    private Stream<Probe> probesInRack(Node node) {
        return probes.values().stream().filter(probe -> Objects.equals(probe.broker.rack(), node.rack()));
    }

    private void sendIfReady(Probe probe, long now) {
        String id = probe.connection.idString();
        if (connectionStates.isDisconnected(id)) {
            probe.state = State.FAILED;
            return;
        }
        // NetworkClient.isReady is false whenever a regular refresh is due, even if that refresh cannot proceed.
        if (!connectionStates.isReady(id, now) || !selector.isChannelReady(id)) {
            return;
        }
        if (isLevelReached()) {
            send(probe, now);
        } else {
            // A client learns the level only when it connects, so this connection served to notice a raised level.
            nextProbeMs = now + LEVEL_CHECK_INTERVAL_MS;
            close(probe);
        }
    }

    private void send(Probe probe, long now) {
        MetadataRequest.Builder request;
        int requestVersion;
        int updateVersion;
        synchronized (metadata) {
            request = metadata.newMetadataRequestBuilder();
            requestVersion = metadata.newMetadataRequestAndVersion(now).requestVersion;
            updateVersion = metadata.updateVersion();
        }
        probe.state = State.SENT;
        String id = probe.connection.idString();
        client.send(client.newClientRequest(id, request, now, true, requestTimeoutMs, response -> {
            MetadataResponse body = (MetadataResponse) response.responseBody();
            boolean usable = body != null && body.topLevelError() == Errors.NONE && !body.brokers().isEmpty();
            probe.state = usable ? State.ANSWERED : State.FAILED;
            // An update that arrived in the meantime may be newer than this response.
            if (usable && metadata.updateVersion() == updateVersion) {
                metadata.update(requestVersion, body, false, response.receivedTimeMs());
            }
        }), now);
    }

    private static final class Probe {
        final Node broker;
        /** The same address under an id that brokers, coordinators and bootstrap servers do not use. */
        final Node connection;
        final long startedMs;
        State state = State.CONNECTING;

        Probe(Node broker, long startedMs) {
            this.broker = broker;
            this.connection = new Node(Integer.MIN_VALUE + broker.id(), broker.host(), broker.port());
            this.startedMs = startedMs;
        }

        boolean isAnswered() {
            return state == State.ANSWERED;
        }

        boolean isPending() {
            return state == State.CONNECTING || state == State.SENT;
        }
    }
}
