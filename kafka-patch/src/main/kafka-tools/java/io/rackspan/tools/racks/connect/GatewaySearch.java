// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import io.rackspan.controllers.QuorumHealth;
import io.rackspan.tools.racks.common.Report;

import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds the <i>gateway</i>: a broker that this host reaches, that reaches the active controller, and whose metadata is
 * current. It asks all brokers at once and takes the first that qualifies, so no timeout has to judge a slow broker.
 * Not thread-safe.
 */
public final class GatewaySearch implements AutoCloseable {

    /** Longer than a controller failover with Kafka's default timeouts usually takes. */
    public static final int SILENCE_MS = 5_000;

    /** The previous gateway is the only broker asked for this long, because a change restarts a reading. */
    private static final long HEAD_START_MS = 2_000;

    /** Brokers fetch metadata twice a second. */
    private static final long CURRENT_MS = 3_000;
    private static final long STEP_MS = 100;

    /** For the brokers that respond later than the first. */
    private static final long MARGIN_MS = 1_000;

    /** How long a search lasts while brokers have fetched the metadata, but not applied it. */
    private static final long APPLY_MS = 20_000;

    private final KafkaClient client;
    private final List<Node> bootstrap;
    private final long timeoutMs;
    private final Time time;
    private final Map<Integer, Node> brokers = new TreeMap<>();
    private Node gateway;
    private volatile QuorumHealth quorumHealth = QuorumHealth.UNKNOWN;

    /** @param timeoutMs how long to wait for the first response of any broker */
    public GatewaySearch(KafkaClient client, List<Node> bootstrap, long timeoutMs, Time time) {
        this.client = client;
        this.bootstrap = bootstrap;
        this.timeoutMs = timeoutMs;
        this.time = time;
    }

    /** The result of the last search. After a {@link NoQuorumException} it is a broker that responds. */
    public Node gateway() {
        return gateway;
    }

    /** The state of the quorum during the latest {@link #find}. */
    QuorumHealth quorumHealth() {
        return quorumHealth;
    }

    /**
     * Checks the gateway, and replaces it if necessary.
     *
     * @throws NoQuorumException if brokers respond, but no controller does through any of them
     * @throws TimeoutException  if no broker responds
     * @throws KafkaException    if no broker applies the metadata that it fetches
     */
    public Node find() throws InterruptedException {
        gateway = new Round().run(true);
        return gateway;
    }

    /** Takes the first broker that responds, whether or not it reaches a controller. */
    public Node findAny() throws InterruptedException {
        gateway = new Round().run(false);
        return gateway;
    }

    /** One search. Responses to the requests of earlier rounds do not count for it. */
    private final class Round {

        private final Set<Node> described = new HashSet<>();
        private final Map<Node, Long> askedMs = new HashMap<>();
        /** The metadata offsets that brokers have fetched, and must apply. A hung disk can block that. */
        private final Map<Node, Long> awaited = new HashMap<>();
        private Node current;
        private Node stale;
        private long elapsedMs;

        Node run(boolean needsController) throws InterruptedException {
            long withoutControllerMs = 0;
            boolean hasTriedPorts = false;
            while (current == null) {
                long stepMs = step();
                Optional<Node> responding = brokers.values().stream().filter(this::responds).findFirst();
                if (responding.isPresent()) {
                    if (!needsController) {
                        return responding.get();
                    }
                    withoutControllerMs += stepMs;
                } else if (elapsedMs >= timeoutMs) {
                    throw new TimeoutException("No response from " + addresses());
                } else if (elapsedMs >= HEAD_START_MS * 2 && !hasTriedPorts) {
                    hasTriedPorts = true;
                    if (Ports.unreachable(targets()).containsAll(targets())) {
                        throw new TimeoutException("This host cannot reach " + addresses());
                    }
                }
                awaited.keySet().removeIf(client::connectionFailed);
                if (current == null && withoutControllerMs > (awaited.isEmpty() ? SILENCE_MS + MARGIN_MS : APPLY_MS)) {
                    requireNoneBlocked();
                    if (stale != null) { // The reader decides whether its metadata is too old.
                        return stale;
                    }
                    gateway = responding.orElseThrow();
                    throw new NoQuorumException(brokers.values().stream().filter(node -> !responds(node)).toList());
                }
            }
            return current;
        }

        private void requireNoneBlocked() {
            if (!awaited.isEmpty()) {
                throw new KafkaException("Brokers " + awaited.keySet().stream().map(Node::id).sorted().toList()
                    + " have not applied the controller's metadata for " + APPLY_MS / 1000 + " s, so their view of the "
                    + "cluster is out of date. Check whether their disks hang");
            }
        }

        /** Returns the time that has passed, without pauses of this process. */
        private long step() throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            long beganMs = time.hiResClockMs();
            boolean isAlone = gateway != null && elapsedMs < HEAD_START_MS && !client.connectionFailed(gateway);
            (isAlone ? List.of(gateway) : all()).forEach(this::ask);
            client.poll(STEP_MS, time.milliseconds());
            long stepMs = Math.min(2 * STEP_MS, time.hiResClockMs() - beganMs);
            elapsedMs += stepMs;
            return stepMs;
        }

        private boolean responds(Node broker) {
            return described.contains(broker) && !client.connectionFailed(broker);
        }

        private void ask(Node node) {
            AuthenticationException rejection = client.authenticationException(node);
            if (!client.ready(node, time.milliseconds())) {
                if (rejection != null) {
                    throw rejection;
                }
            } else if (awaited.containsKey(node)) {
                if (isDue(node)) {
                    send(node, new ApiVersionsRequest.Builder(), body -> judge(node, (ApiVersionsResponse) body));
                }
            } else if (node.id() >= 0 && described.contains(node)) {
                if (isDue(node)) {
                    send(node, new DescribeQuorumRequest.Builder(DescribeQuorumRequest.singletonRequest(
                        Topic.CLUSTER_METADATA_TOPIC_PARTITION)), body -> judge(node, (DescribeQuorumResponse) body));
                }
            } else if (node.id() >= 0 || isDue(node)) {
                send(node, new MetadataRequest.Builder(List.of(), true), body -> {
                    described.add(node);
                    ((MetadataResponse) body).brokers().forEach(broker -> brokers.put(broker.id(), broker));
                });
            }
        }

        private boolean isDue(Node node) {
            boolean isDue = !askedMs.containsKey(node) || elapsedMs - askedMs.get(node) >= 2 * STEP_MS;
            if (isDue) {
                askedMs.put(node, elapsedMs);
            }
            return isDue;
        }

        private void judge(Node broker, DescribeQuorumResponse response) {
            Set<Errors> errors = response.errorCounts().keySet();
            if (current != null || errors.stream().anyMatch(error -> error.exception() instanceof RetriableException)) {
                return;
            }
            quorumHealth = QuorumHealth.of(response.data());
            // The verb reports any other error, such as a missing permission, if it matters.
            if (errors.stream().anyMatch(error -> error != Errors.NONE)) {
                current = broker;
            } else if (hasFetched(broker, response)) {
                awaited.putIfAbsent(broker, response.data().topics().get(0).partitions().get(0).highWatermark() - 1);
                askedMs.remove(broker);
            } else {
                stale = broker;
            }
        }

        /** The epoch of the features is the offset of the metadata from which the broker responds. */
        private void judge(Node broker, ApiVersionsResponse response) {
            Long offset = awaited.get(broker);
            if (current == null && offset != null && response.data().finalizedFeaturesEpoch() >= offset) {
                current = broker;
            }
        }
    }

    private static boolean hasFetched(Node broker, DescribeQuorumResponse response) {
        var quorum = response.data().topics().get(0).partitions().get(0);
        Map<Integer, Long> caughtUp = new HashMap<>();
        Stream.concat(quorum.currentVoters().stream(), quorum.observers().stream())
            .forEach(replica -> caughtUp.merge(replica.replicaId(), replica.lastCaughtUpTimestamp(), Math::max));
        return caughtUp.getOrDefault(quorum.leaderId(), 0L) - caughtUp.getOrDefault(broker.id(), 0L) < CURRENT_MS;
    }

    private void send(Node node, AbstractRequest.Builder<?> request, Consumer<AbstractResponse> handler) {
        long nowMs = time.milliseconds();
        // The timeout frees the connection for a later round if a broker holds the request for lack of a controller.
        client.send(client.newClientRequest(node.idString(), request, nowMs, true, 2 * SILENCE_MS, response -> {
            if (response.hasResponse()) {
                handler.accept(response.responseBody());
            }
        }), nowMs);
    }

    private List<Node> all() {
        return Stream.concat(brokers.values().stream(), bootstrap.stream()).toList();
    }

    private Collection<Node> targets() {
        return brokers.isEmpty() ? bootstrap : brokers.values();
    }

    private String addresses() {
        return Report.some(targets().stream().map(node -> node.host() + ":" + node.port()).toList());
    }

    @Override
    public void close() {
        Utils.closeQuietly(client, "gateway search");
    }
}
