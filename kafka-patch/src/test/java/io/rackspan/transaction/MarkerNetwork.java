// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.coordinator.transaction.TransactionMarkerRequestCompletionHandler;

import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.RequestCompletionHandler;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest.TxnMarkerEntry;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;
import org.apache.kafka.server.util.RequestAndCompletionHandler;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The marker requests of one coordinator. Each is delivered or not, and then answered or disconnected. */
final class MarkerNetwork {

    private static final class Request {
        private final int broker;
        private final List<TxnMarkerEntry> markers;
        private final RequestCompletionHandler handler;
        private WriteTxnMarkersResponse response;

        private Request(RequestAndCompletionHandler generated) {
            this.broker = generated.destination.id();
            this.markers = ((WriteTxnMarkersRequest) generated.request.build()).markers();
            this.handler = generated.handler;
        }

        private boolean isCollecting() {
            return !(handler instanceof TransactionMarkerRequestCompletionHandler);
        }
    }

    private final History history;
    private final Coordinator coordinator;
    private final List<Request> inFlight = new ArrayList<>();

    MarkerNetwork(History history, Coordinator coordinator) {
        this.history = history;
        this.coordinator = coordinator;
    }

    /** One round of the sender thread. */
    void generate() {
        generateRequests();
    }

    private List<Request> generateRequests() {
        List<Request> requests = coordinator.markers.generateRequests().stream().map(Request::new).toList();
        for (Request request : requests) {
            history.require(inFlight.stream().noneMatch(sent -> sent.broker == request.broker && sent.isCollecting()),
                "a second marker request to broker " + request.broker);
            inFlight.add(request);
        }
        return requests;
    }

    /** Delivers a request or its response. Returns false if nothing is in flight. */
    boolean advance() {
        if (inFlight.isEmpty()) {
            return false;
        }
        Request request = history.pick(inFlight);
        if (request.response == null) {
            request.response = deliver(request);
        } else {
            complete(request, request.response);
        }
        generate();
        return true;
    }

    void disconnect() {
        if (inFlight.isEmpty()) {
            return;
        }
        Request lost = history.pick(inFlight);
        history.note("disconnected from broker " + lost.broker);
        complete(lost, null);
        for (Request next : generateRequests()) {
            boolean isLeader = next.markers.stream().flatMap(marker -> marker.partitions().stream())
                .allMatch(partition -> history.metadata.leader(partition) == next.broker);
            history.require(isLeader || next.broker != lost.broker || !lost.isCollecting(),
                "markers went to a former leader after a disconnection");
        }
    }

    private WriteTxnMarkersResponse deliver(Request request) {
        Map<Long, Map<TopicPartition, Errors>> results = new HashMap<>();
        for (TxnMarkerEntry marker : request.markers) {
            for (TopicPartition partition : marker.partitions()) {
                Errors result = history.metadata.leader(partition) == request.broker
                    ? history.data(partition).append(marker) : Errors.NOT_LEADER_OR_FOLLOWER;
                results.computeIfAbsent(marker.producerId(), id -> new HashMap<>()).put(partition, result);
                history.note(marker.transactionResult() + " marker of " + marker.producerId() + "/"
                    + marker.producerEpoch() + " in " + partition + ": " + result);
            }
        }
        return new WriteTxnMarkersResponse(results);
    }

    private void complete(Request request, WriteTxnMarkersResponse response) {
        inFlight.remove(request);
        RequestHeader header = new RequestHeader(ApiKeys.WRITE_TXN_MARKERS, (short) 1, "test", 1);
        request.handler.onComplete(new ClientResponse(header, null, String.valueOf(request.broker), 0, 0,
            response == null, null, null, response));
    }
}
