// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.BlockingSend;
import kafka.server.BrokerBlockingSender;

import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.network.BrokerEndPoint;

import io.rackspan.flush.HeldFetches;
import io.rackspan.flush.PendingFlushes;
import io.rackspan.relay.FetcherClient;
import io.rackspan.relay.RelayClient;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * A fetcher's connection to its leader, which carries either Kafka's blocking requests or a stream. A blocking request
 * ends the stream, because it would discard the stream's responses. Either kind of fetch first waits in
 * {@link HeldFetches}, which to a stream's window is part of the round trip.
 */
public final class StreamConnection implements BlockingSend {

    /** The limit for the network client. Blocking requests still go one at a time. */
    public static final int MAX_IN_FLIGHT = StreamWindow.MAX_REQUESTS;

    private static final long POLL_MS = 1000;
    /** The interval between looks at a held fetch whose flush does not end. */
    private static final long HELD_POLL_MS = 100;

    /** A response, when its request was sent, and when it arrived. */
    record Arrival(FetchResponse response, long sentNanos, long arrivedNanos) {
    }

    private final BrokerBlockingSender sender;
    private final NetworkClient client;
    private final Node leader;
    private final String node;
    private final Time time;
    private final Deque<Long> sentNanos = new ArrayDeque<>();
    private final Deque<Arrival> arrived = new ArrayDeque<>();
    private final HeldFetches held;
    private Runnable askListener = () -> { };
    private boolean streaming;
    private RelayClient relays;

    public StreamConnection(BrokerBlockingSender sender, Time time) {
        this.sender = sender;
        this.client = sender.client();
        BrokerEndPoint endPoint = sender.brokerEndPoint();
        this.leader = new Node(endPoint.id(), endPoint.host(), endPoint.port());
        this.node = leader.idString();
        this.time = time;
        this.held = new HeldFetches(client::wakeup, time);
        sender.receipts().pauseWhile(held::isHolding);
    }

    /** Makes fetches wait for these flushes, and returns this. */
    public StreamConnection holdingFor(PendingFlushes flushes) {
        held.waitFor(flushes);
        return this;
    }

    HeldFetches held() {
        return held;
    }

    /** The listener runs whenever the fetcher begins to depend on the leader, so not while all fetches are held. */
    void onAsk(Runnable listener) {
        askListener = listener;
    }

    @Override
    public BrokerEndPoint brokerEndPoint() {
        return sender.brokerEndPoint();
    }

    @Override
    public ClientResponse sendRequest(AbstractRequest.Builder<? extends AbstractRequest> request) {
        endStream();
        if (!(request instanceof FetchRequest.Builder fetch)) {
            return sender.sendRequest(request);
        }
        if (held.holdsNext()) {
            held.hold(() -> { });
            while (held.isHolding()) {
                await();
            }
        }
        askListener.run();
        if (relays == null || !relays.hasRelays()) {
            return sender.sendRequest(request);
        }
        return sender.sendRequest(new AbstractRequest.Builder<FetchRequest>(ApiKeys.FETCH,
            fetch.oldestAllowedVersion(), fetch.latestAllowedVersion()) {
            @Override
            public FetchRequest build(short version) {
                FetchRequest built = fetch.build(version);
                relays.offer(built.data());
                return built;
            }
        });
    }

    @Override
    public void initiateClose() {
        sender.initiateClose();
    }

    @Override
    public void close() {
        sender.close();
        sender.buffers().close();
    }

    @Override
    public String toString() {
        return sender.toString();
    }

    public Receipts receipts() {
        return sender.receipts();
    }

    /** This connection's client for requests to relays. */
    FetcherClient forRelays(Supplier<FetchRequest> emptyFetch) {
        return new FetcherClient() {
            @Override
            public KafkaClient client() {
                return client;
            }

            @Override
            public void poll(long timeoutMs) {
                StreamConnection.this.poll(timeoutMs);
            }

            @Override
            public int partialBytes(String relay) {
                return receipts().partialBytes(relay);
            }

            @Override
            public void sendReceipt(boolean isSlow) {
                receipts().sendNow(client, isSlow);
            }

            @Override
            public void copied(int bytes) {
                receipts().observeBulk(bytes, time.hiResClockMs());
            }

            @Override
            public FetchRequest emptyFetch() {
                return emptyFetch.get();
            }
        };
    }

    /** Adds the offers of this client to the blocking fetches. */
    void offerWith(RelayClient offering) {
        relays = offering;
    }

    /** Receives the leader's responses in the buffers of that pool, or on the heap if it is null. */
    void reuseBuffers(BufferPool pool) {
        sender.buffers().reuseFrom(pool);
    }

    /** Removes the records from all responses that the fetcher has taken, and lets others use their buffers. */
    void recycleBuffers() {
        sender.buffers().recycle(response -> arrived.stream().anyMatch(queued -> queued.response() == response));
    }

    /** Lets the kernel size the receive buffer from now on. A fixed size cannot be undone, so it reconnects once. */
    void leaveBufferToKernel() {
        if (!sender.kernelSizesBuffer().getAndSet(true)) {
            endStream();
            client.close(node);
        }
    }

    /** Times a trivial request on the open connection. */
    long measureRoundTripNanos() {
        long start = System.nanoTime();
        sendRequest(new ApiVersionsRequest.Builder());
        return System.nanoTime() - start;
    }

    /** Begins a stream on the open connection. */
    void beginStream() {
        streaming = true;
    }

    boolean isStreaming() {
        return streaming;
    }

    /** Ends the stream, and disconnects if responses are outstanding. */
    void endStream() {
        if (!sentNanos.isEmpty()) {
            client.close(node);
        }
        streaming = false;
        held.drop();
        sentNanos.clear();
        arrived.clear();
    }

    /** The number of requests whose responses have not been taken. */
    int outstanding() {
        return sentNanos.size() + arrived.size();
    }

    /** Sends a request of the stream, now or from a later poll. The fetcher keeps appending while it is held. */
    void send(FetchRequest request, int timeoutMs) {
        sentNanos.add(System.nanoTime());
        if (held.holdsNext()) {
            held.hold(() -> transmit(request, timeoutMs));
            held.release();
        } else {
            transmit(request, timeoutMs);
        }
    }

    private void transmit(FetchRequest request, int timeoutMs) {
        askListener.run();
        long deadline = time.milliseconds() + timeoutMs;
        // The client is not ready while it writes the previous request or re-authenticates.
        while (!client.isReady(leader, time.milliseconds())) {
            if (client.connectionFailed(leader) || time.milliseconds() > deadline) {
                throw lost("was lost or did not accept a request within " + timeoutMs + " ms");
            }
            receive(POLL_MS);
        }
        send(client, node, request, time.milliseconds());
        receive(0); // The request is the follower's acknowledgement, so it must not wait for the next append.
    }

    /** Queues a request as it is, with its tagged fields, on a connection that is ready. */
    static void send(KafkaClient client, String node, FetchRequest request, long nowMs) {
        var builder = new AbstractRequest.Builder<FetchRequest>(ApiKeys.FETCH, request.version()) {
            @Override
            public FetchRequest build(short version) {
                return request;
            }
        };
        client.send(client.newClientRequest(node, builder, nowMs, true), nowMs);
    }

    /** Waits for the next response. The client's request timeout bounds the wait. */
    Arrival take() {
        if (sentNanos.size() > held.size()) {
            askListener.run();
        }
        while (arrived.isEmpty()) {
            await();
        }
        return arrived.removeFirst();
    }

    private void await() {
        held.check();
        poll(held.isHolding() ? HELD_POLL_MS : POLL_MS);
    }

    void poll(long timeoutMs) {
        if (!held.release()) {
            receive(timeoutMs);
        }
    }

    private void receive(long timeoutMs) {
        for (ClientResponse response : client.poll(timeoutMs, time.milliseconds())) {
            if (!(response.responseBody() instanceof FetchResponse body)) {
                throw lost("was disconnected before the response was read");
            }
            arrived.add(new Arrival(body, sentNanos.removeFirst(), System.nanoTime()));
        }
    }

    private UncheckedIOException lost(String how) {
        return new UncheckedIOException(new IOException("Connection to " + node + " " + how));
    }
}
