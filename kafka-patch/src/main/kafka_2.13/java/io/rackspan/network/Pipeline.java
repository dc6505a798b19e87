// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel;

import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.protocol.ApiKeys;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The unanswered requests of one connection, all of the same type.
 *
 * <p>At most one of them is with a handler, so they take effect in order. Responses are sent in the same order. A
 * request of another type, which includes a SASL handshake, is held until the pipeline is empty. A request leaves the
 * pipeline only when its response is written, so a client that does not read stops at the limits below.
 *
 * <p>The connection stays unmuted while a request is handled, so the handler need not wake the network thread. Both
 * clear the request's {@code skipsReadAheadSignal}: the handler when it reads ahead, and this class when more input
 * arrives. If the input comes first, the connection is muted before it is read, and the handler signals as usual.
 */
final class Pipeline {

    static final int MAX_REQUESTS = 32;
    /** No further request is read above this size of the unanswered ones, which bounds the size of their responses. */
    static final long MAX_REQUEST_BYTES = 16L << 20;

    private static final class Slot {
        private final RequestChannel.Request request;
        private RequestChannel.Response response;

        private Slot(RequestChannel.Request request) {
            this.request = request;
        }
    }

    private final ReadAhead.Network network;
    private final String id;
    private final short apiKey;
    private final Deque<Slot> slots = new ArrayDeque<>();
    /** Null once the connection is closed. */
    private KafkaChannel channel;
    private long requestBytes;
    /** The request that has not had its effect yet, if any. */
    private RequestChannel.Request handling;
    /** Whether that request may have had its effect without a signal. */
    private boolean skipsSignal;
    private NetworkReceive held;
    /** Whether the held request waits only for the effect of the previous one. */
    private boolean heldContinues;
    private int throttles;
    private boolean sending;
    /** Whether the handler has read ahead of the latest request. */
    private boolean hasReadAhead;

    /** Starts an empty pipeline on a connection that is not muted. */
    Pipeline(ReadAhead.Network network, String id, ApiKeys type) {
        this.network = network;
        this.id = id;
        this.channel = network.channel(id);
        this.apiKey = type.id;
    }

    /** Takes over a connection that Kafka has muted for this request. */
    Pipeline(ReadAhead.Network network, String id, RequestChannel.Request first) {
        this(network, id, first.header().apiKey());
        if (channel != null) {
            // Kafka's mute states track a single request. From here on the channel is only muted or not muted.
            channel.handleChannelMuteEvent(KafkaChannel.ChannelMuteEvent.RESPONSE_SENT);
        }
        enqueue(first);
    }

    /** Call it before reading. Mutes the connection and returns false if the input has to wait for the handler. */
    boolean admitsInput() {
        if (!skipsSignal) {
            return true;
        }
        requireSignal();
        if (handling != null) {
            updateMuting();
        }
        return handling == null;
    }

    /** Finds out whether the handler has read ahead without a signal. If it has not, it will signal when it does. */
    private void requireSignal() {
        if (skipsSignal && !handling.skipsReadAheadSignal().getAndSet(false)) {
            handling = null;
            hasReadAhead = true;
        }
        skipsSignal = false;
    }

    /** Keeps a request that must wait for earlier ones or has lost its connection. Returns whether it did. */
    boolean hold(NetworkReceive receive, long nowNanos) {
        if (!isOpen()) {
            held = receive;
            return true;
        }
        ByteBuffer payload = receive.payload();
        boolean sameType = payload.remaining() >= Short.BYTES && payload.getShort(payload.position()) == apiKey;
        // Kafka closes the connection at the first request of an expired session.
        heldContinues = sameType && !channel.serverAuthenticationSessionExpired(nowNanos);
        requireSignal();
        if (heldContinues && handling == null) {
            return false;
        }
        held = receive;
        network.selector().mute(id);
        return true;
    }

    /** Returns the held request, with the connection in the state in which Kafka expects to receive one. */
    NetworkReceive release() {
        network.selector().unmute(id);
        NetworkReceive released = held;
        held = null;
        return released;
    }

    /** Adds a request before a handler gets it. */
    void add(RequestChannel.Request request) {
        enqueue(request);
        skipsSignal = true;
        request.skipsReadAheadSignal().set(true);
        updateMuting();
    }

    private void enqueue(RequestChannel.Request request) {
        slots.add(new Slot(request));
        requestBytes += request.sizeInBytes();
        handling = request;
        hasReadAhead = false;
    }

    void take(RequestChannel.Response response) {
        if (response instanceof RequestChannel.StartThrottlingResponse) {
            throttles++;
            return;
        }
        if (response instanceof RequestChannel.EndThrottlingResponse) {
            throttles--;
            return;
        }
        if (response.request() == handling) {
            requireSignal();
            hasReadAhead |= response instanceof RequestChannel.ReadAheadResponse;
        }
        // Nothing that follows a request that closes the connection may take effect.
        if (response.request() == handling && !(response instanceof RequestChannel.CloseConnectionResponse)) {
            handling = null;
        }
        if (!(response instanceof RequestChannel.ReadAheadResponse)) {
            for (Slot slot : slots) {
                if (slot.request == response.request()) {
                    slot.response = response;
                }
            }
        }
    }

    void sent() {
        sending = false;
        removeFirst();
    }

    void closed() {
        channel = null;
        if (sending) {
            sent(); // Kafka has updated the metrics of the response that it was sending.
        }
        if (held != null) {
            try {
                held.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                held = null;
            }
        }
    }

    /** Sends the next response if it is ready, and mutes or unmutes the connection. */
    void advance() {
        while (!sending && !slots.isEmpty() && slots.getFirst().response != null) {
            RequestChannel.Response response = slots.getFirst().response;
            if (isOpen() && response instanceof RequestChannel.SendResponse send) {
                sending = true;
                network.send().accept(send);
                network.unwritten().add(id);
            } else {
                removeFirst();
                network.updateMetrics().accept(response);
                if (response instanceof RequestChannel.CloseConnectionResponse) {
                    network.close().accept(id);
                }
            }
        }
        updateMuting();
    }

    private void updateMuting() {
        if (isOpen() && mayRead()) {
            network.selector().unmute(id);
        } else if (isOpen()) {
            network.selector().mute(id);
        }
    }

    boolean isEmpty() {
        return slots.isEmpty() && throttles == 0;
    }

    /**
     * True if the responses are still sent after the client has closed its half of the connection, as in stock Kafka.
     * The fetches of a stream can wait for long, and a follower never closes only one half.
     */
    boolean outlastsInput() {
        return apiKey == ApiKeys.PRODUCE.id;
    }

    /** True if the next produce request should start a pipeline at once, because the last one was read ahead. */
    boolean expectsReadAhead() {
        return hasReadAhead && apiKey == ApiKeys.PRODUCE.id && isOpen();
    }

    /** True if it holds a request whose turn has come. */
    boolean canRelease() {
        return held != null && (isEmpty() || heldContinues && handling == null && throttles == 0);
    }

    /** The selector drops a channel before it reports the disconnection. */
    boolean isOpen() {
        return channel != null && network.channel(id) != null;
    }

    private boolean mayRead() {
        return (handling == null || skipsSignal) && held == null && throttles == 0 &&
            slots.size() < MAX_REQUESTS && requestBytes < MAX_REQUEST_BYTES;
    }

    private void removeFirst() {
        requestBytes -= slots.removeFirst().request.sizeInBytes();
    }
}
