// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.RequestCompletionHandler;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;

import java.lang.reflect.Proxy;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A simulated fetcher's connections to its relays. Messages arrive when it polls, and each poll lets its time pass. */
final class SimulatedLinks implements FetcherClient {

    private static final class Connection {
        private final SimulatedRelay relay;
        private ClientRequest request;
        private boolean hasArrived;
        private FetchResponse response;

        private Connection(SimulatedRelay relay) {
            this.relay = relay;
        }
    }

    private final int broker;
    private final SimulatedRelay.Host host;
    private final Time time;
    private final Map<Integer, Connection> connections = new TreeMap<>();
    private final Set<Integer> failed = new HashSet<>();

    SimulatedLinks(int broker, SimulatedRelay.Host host, Time time) {
        this.broker = broker;
        this.host = host;
        this.time = time;
    }

    @Override
    public KafkaClient client() {
        return (KafkaClient) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {KafkaClient.class},
            (proxy, method, arguments) -> call(method.getName(), arguments));
    }

    private Object call(String method, Object[] arguments) {
        return switch (method) {
            case "ready" -> connect(((Node) arguments[0]).id());
            case "isReady" -> connections.containsKey(((Node) arguments[0]).id());
            case "connectionFailed" -> failed.contains(((Node) arguments[0]).id());
            case "close" -> connections.remove(Integer.valueOf((String) arguments[0]));
            case "newClientRequest" -> new ClientRequest((String) arguments[0],
                (AbstractRequest.Builder<?>) arguments[1], 0, "", 0, true, 0, (RequestCompletionHandler) arguments[5]);
            case "send" -> send((ClientRequest) arguments[0]);
            default -> throw new UnsupportedOperationException(method);
        };
    }

    private boolean connect(int relay) {
        SimulatedRelay process = host.reach(relay);
        if (process == null) {
            failed.add(relay);
        } else {
            failed.remove(relay);
            connections.putIfAbsent(relay, new Connection(process));
        }
        return connections.containsKey(relay);
    }

    private Connection send(ClientRequest request) {
        Connection connection = connections.get(Integer.valueOf(request.destination()));
        if (connection.request != null) {
            throw new IllegalStateException("A second request to relay " + request.destination());
        }
        connection.request = request;
        connection.hasArrived = false;
        connection.response = null;
        return connection;
    }

    @Override
    public void poll(long timeoutMs) {
        time.sleep(timeoutMs);
        for (int relay : List.copyOf(connections.keySet())) {
            Connection connection = connections.get(relay);
            if (host.reach(relay) != connection.relay) {
                connections.remove(relay);
                failed.add(relay);
                complete(connection, null);
            } else if (connection.request != null && !connection.relay.hangs()) {
                advance(relay, connection);
            }
        }
    }

    private void advance(int relay, Connection connection) {
        if (!connection.hasArrived) {
            connection.hasArrived = true;
            FetchRequest request = (FetchRequest) connection.request.requestBuilder().build();
            if (!connection.relay.serve(request.data(), response -> connection.response = response)) {
                connection.response = FetchResponse.of(Errors.NONE, 0, 0, new LinkedHashMap<>(), List.of());
            }
            if (connection.response == null) {
                host.awaits(relay);
            }
        }
        connection.relay.runTimer();
        if (connection.response != null) {
            complete(connection, connection.response);
        }
    }

    private static void complete(Connection connection, FetchResponse response) {
        ClientRequest request = connection.request;
        connection.request = null;
        if (request != null) {
            new ClientResponse(null, request.callback(), request.destination(), 0, 0, response == null, null, null,
                response).onComplete();
        }
    }

    @Override
    public int partialBytes(String node) {
        return 0;
    }

    /** The simulated leaders take no receipts, so they may remove a waiting mate early. */
    @Override
    public void sendReceipt(boolean isSlow) {
    }

    @Override
    public void copied(int bytes) {
    }

    @Override
    public FetchRequest emptyFetch() {
        return FetchRequest.Builder.forReplica(ApiKeys.FETCH.latestVersion(), broker, 0, 0, 1, Map.of()).build();
    }
}
