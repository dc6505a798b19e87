// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel;

import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Time;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Lets a network thread read the next request of a connection while earlier requests wait for their responses.
 *
 * <p>Kafka mutes a connection from a request until its response is sent. A handler can end that early with a
 * {@code ReadAheadResponse}, once the request has had its effect and only waits. The connection then gets a
 * {@link Pipeline}, which decides about muting until the last response is sent. Other connections keep Kafka's logic.
 *
 * <p>A pipeline also saves system calls. It needs no signal for most requests, and writes responses without waiting for
 * a poll. A producer that was read ahead therefore gets its next pipeline as soon as its next request arrives.
 *
 * <p>Each network thread has one instance, and only that thread uses it.
 */
public final class ReadAhead {

    /**
     * The operations of the network thread that a pipeline needs.
     *
     * @param unwritten the connections with a send that has not been tried yet
     */
    record Network(Selector selector, Consumer<RequestChannel.SendResponse> send,
                   Consumer<RequestChannel.Response> updateMetrics, Consumer<String> close, Queue<String> unwritten) {

        /** The open or closing channel of a connection, or null. */
        KafkaChannel channel(String id) {
            KafkaChannel open = selector.channel(id);
            return open != null ? open : selector.closingChannel(id);
        }
    }

    private final Network network;
    private final Time time;
    private final Map<String, Pipeline> pipelines = new HashMap<>();
    /** Connections with a held request whose turn has come. */
    private final List<String> releasable = new ArrayList<>();
    /** Connections with a pipeline that were closed since the last poll. */
    private final Set<String> justClosed = new HashSet<>();
    /** Connections without a pipeline whose last produce request was read ahead. */
    private final Set<String> resting = new HashSet<>();

    public ReadAhead(Selector selector, Time time, Consumer<RequestChannel.SendResponse> send,
                     Consumer<RequestChannel.Response> updateMetrics, Consumer<String> close) {
        this.network = new Network(selector, send, updateMetrics, close, new ArrayDeque<>());
        this.time = time;
        selector.deferEndOfInput(id -> pipelines.containsKey(id) && pipelines.get(id).outlastsInput());
        selector.guardInput(this::admitsInput);
    }

    private boolean admitsInput(String id) {
        Pipeline pipeline = pipelines.get(id);
        return pipeline == null || pipeline.admitsInput();
    }

    /** Call it after Kafka has queued a response. That of a fetch is written without a poll too. */
    public void queued(RequestChannel.Request request) {
        if (request.header().apiKey() == ApiKeys.FETCH) {
            network.unwritten().add(request.context().connectionId);
        }
    }

    /** Writes the new responses. If it returns true, process the completed sends and call it again. */
    public boolean write() {
        boolean hasCompleted = false;
        while (!network.unwritten().isEmpty()) {
            hasCompleted |= network.selector().writeNow(network.unwritten().remove());
        }
        return hasCompleted;
    }

    /** The requests to process now: held ones whose turn has come, and the received ones that need not be held. */
    public Collection<NetworkReceive> admit(Collection<NetworkReceive> received) {
        justClosed.clear();
        if (pipelines.isEmpty()) {
            return received;
        }
        List<NetworkReceive> admitted = new ArrayList<>();
        for (NetworkReceive receive : received) {
            Pipeline pipeline = pipelines.get(receive.source());
            if (pipeline == null || !pipeline.hold(receive, time.nanoseconds())) {
                admitted.add(receive);
            }
        }
        for (String id : releasable) {
            Pipeline pipeline = pipelines.get(id);
            if (pipeline != null && pipeline.isOpen() && pipeline.canRelease()) {
                admitted.add(pipeline.release());
                if (pipeline.isEmpty()) {
                    pipelines.remove(id);
                }
            }
        }
        releasable.clear();
        return admitted;
    }

    /** Notes a request before it is passed to the handlers. Returns false if its connection has no pipeline. */
    public boolean received(RequestChannel.Request request) {
        String id = request.context().connectionId;
        Pipeline pipeline = pipelines.get(id);
        if (pipeline == null && request.header().apiKey() == ApiKeys.PRODUCE && resting.remove(id)) {
            pipeline = new Pipeline(network, id, ApiKeys.PRODUCE);
            pipelines.put(id, pipeline);
        }
        if (pipeline != null) {
            pipeline.add(request);
        }
        return pipeline != null;
    }

    /** Takes a response or a signal from a handler. Returns false if Kafka has to process it as usual. */
    public boolean take(RequestChannel.Response response) {
        String id = response.request().context().connectionId;
        Pipeline pipeline = pipelines.get(id);
        if (pipeline == null) {
            if (!(response instanceof RequestChannel.ReadAheadResponse)) {
                return false;
            }
            pipeline = new Pipeline(network, id, response.request());
            pipelines.put(id, pipeline);
        }
        pipeline.take(response);
        advance(id, pipeline);
        return true;
    }

    /** The completed sends, without those of connections that a request from the same poll has closed. */
    public List<NetworkSend> stillOpen(List<NetworkSend> completed) {
        return justClosed.isEmpty() ? completed
            : completed.stream().filter(send -> !justClosed.contains(send.destinationId())).toList();
    }

    /** Notes that a response was sent completely. Returns false if the connection has no pipeline. */
    public boolean sent(String id) {
        Pipeline pipeline = pipelines.get(id);
        if (pipeline != null) {
            pipeline.sent();
            advance(id, pipeline);
        }
        return pipeline != null;
    }

    /** Notes that a connection is closed. Its pipeline stays until it has discarded the outstanding responses. */
    public void closed(String id) {
        resting.remove(id);
        Pipeline pipeline = pipelines.get(id);
        if (pipeline != null) {
            justClosed.add(id);
            pipeline.closed();
            advance(id, pipeline);
        }
    }

    private void advance(String id, Pipeline pipeline) {
        pipeline.advance();
        if (pipeline.canRelease()) {
            releasable.add(id);
            network.selector().wakeup();
        } else if (pipeline.isEmpty()) {
            pipelines.remove(id);
            if (pipeline.expectsReadAhead()) {
                resting.add(id);
            }
        }
    }
}
