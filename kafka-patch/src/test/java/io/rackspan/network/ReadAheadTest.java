// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel;
import kafka.network.RequestChannel.Request;

import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.utils.LogCaptureAppender;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import scala.Option;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;

/** The order of requests and responses on a connection of a real socket server that reads ahead. */
final class ReadAheadTest {

    private ServerFixture server;
    private RequestChannel handlers;
    private ServerFixture.Client client;

    static MetadataRequest metadata() {
        return MetadataRequest.Builder.allTopics().build();
    }

    private static ProduceRequest produce() {
        return new ProduceRequest(new ProduceRequestData().setAcks((short) -1), (short) 9);
    }

    private static FetchRequest fetch() {
        return FetchRequest.Builder.forReplica((short) 17, 2, 1, 500, 1, Map.of()).build();
    }

    @BeforeEach
    void start() throws Exception {
        server = new ServerFixture();
        handlers = server.handlers();
        client = server.new Client();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void sendProduces(int from, int to) throws IOException {
        for (int id = from; id <= to; id++) {
            client.send(id, produce());
        }
    }

    /** Takes requests in order and lets the server read ahead of each. */
    private List<Request> append(int from, int to) {
        List<Request> requests = new ArrayList<>();
        for (int id = from; id <= to; id++) {
            Request request = server.expect(id);
            requests.add(request);
            handlers.readAhead(request);
        }
        return requests;
    }

    private void expectResponses(int... ids) throws IOException {
        for (int id : ids) {
            assertEquals(id, client.receive());
        }
    }

    @Test
    void theNextRequestWaitsForTheAppendAndNotForTheResponse() throws IOException {
        sendProduces(1, 3);
        Request first = server.expect(1);
        server.expectNoRequest();
        handlers.readAhead(first);
        Request second = server.expect(2);
        server.respond(first);
        expectResponses(1);
        server.expectNoRequest();
        handlers.readAhead(second);
        server.expect(3);
    }

    /** Completes a request that was read ahead, which leaves the connection without a pipeline. */
    private void rest() throws IOException {
        sendProduces(0, 0);
        server.respond(append(0, 0).get(0));
        expectResponses(0);
    }

    @Test
    void aProducerNeedsNoSignalUntilARequestIsNotReadAhead() throws IOException {
        rest();
        client.send(1, metadata());
        server.respond(server.expect(1));
        expectResponses(1);
        for (int id = 2; id <= 5; id++) {
            sendProduces(id, id);
            Request request = server.expect(id);
            assertEquals(id < 5, request.skipsReadAheadSignal().get(), "request " + id);
            if (id < 4) {
                handlers.readAhead(request);
            }
            server.respond(request);
            expectResponses(id);
        }
    }

    @Test
    void inputStaysInTheSocketUntilTheHandlerReadsAheadOrResponds() throws IOException {
        rest();
        long before = server.readRequests();
        sendProduces(1, 3);
        Request first = server.expect(1);
        server.expectNoRequest();
        assertEquals(before + 1 + 4, server.readRequests(), "only the first request and those of expectNoRequest");
        handlers.readAhead(first);
        Request second = server.expect(2);
        server.respond(first);
        server.expectNoRequest();
        server.respond(second);
        server.respond(server.expect(3));
        expectResponses(1, 2, 3);
    }

    @Test
    void producesKeepTheirOrderWhenTheyRaceWithTheHandler() throws IOException {
        rest();
        sendProduces(1, 1);
        for (int id = 1; id <= 1000; id++) {
            Request request = server.expect(id);
            if (id % 3 != 0) {
                sendProduces(id + 1, id + 1);
            }
            if (id % 7 != 0) {
                handlers.readAhead(request);
            }
            server.respond(request);
            expectResponses(id);
            if (id % 3 == 0) {
                sendProduces(id + 1, id + 1);
            }
        }
    }

    @Test
    void aThrottleStopsAProducerThatNeedsNoSignal() throws IOException {
        rest();
        sendProduces(1, 1);
        Request first = append(1, 1).get(0);
        handlers.startThrottling(first);
        server.respond(first);
        expectResponses(1);
        sendProduces(2, 2);
        server.expectNoRequest();
        handlers.endThrottling(first);
        server.expect(2);
    }

    @Test
    void aFailedWriteClosesTheConnectionAndCountsItsRequests() throws Exception {
        rest();
        sendProduces(1, 3);
        List<Request> requests = List.of(append(1, 1).get(0), server.expect(2));
        server.expectNoRequest();
        var answered = handlers.metrics().apply("Produce").totalTimeHist;
        long before = answered.count();
        client.reset();
        requests.forEach(server::respond);
        TestUtils.waitForCondition(() -> answered.count() == before + 2 && server.connections() == 1, 60_000,
            "The connection or its requests were not accounted for");
    }

    /** Only a response that exceeds the socket's buffer is completed by a poll. */
    @Test
    void aSendIsDroppedIfARequestOfTheSamePollClosedItsConnection() throws IOException {
        sendProduces(1, 1);
        Request request = server.expect(1);
        String id = request.context().connectionId;
        ReadAhead readAhead = new ReadAhead(mock(Selector.class), Time.SYSTEM, send -> { }, sent -> { }, closed -> { });
        readAhead.take(new RequestChannel.ReadAheadResponse(request));
        readAhead.closed(id);
        NetworkSend other = new NetworkSend("other", null);
        assertEquals(List.of(other), readAhead.stillOpen(List.of(new NetworkSend(id, null), other)));
    }

    @Test
    void aFetchNeedsNoSignalUnlessTheNextOneArrivesFirst() throws IOException {
        client.send(1, fetch());
        List<Request> requests = append(1, 1);
        client.send(2, fetch());
        requests.add(server.expect(2));
        assertTrue(requests.get(1).skipsReadAheadSignal().get());
        handlers.readAhead(requests.get(1));
        for (int id = 3; id <= 6; id++) {
            client.send(id, id < 6 ? fetch() : metadata());
        }
        for (int id = 3; id <= 5; id++) {
            requests.add(server.expect(id));
            server.expectNoRequest();
            handlers.readAhead(requests.get(id - 1));
        }
        server.expectNoRequest();
        requests.forEach(server::respond);
        server.respond(server.expect(6));
        expectResponses(1, 2, 3, 4, 5, 6);
    }

    @Test
    void fetchesKeepTheirOrderAndLimitWhenTheyRaceWithTheHandler() throws IOException {
        int last = Pipeline.MAX_REQUESTS;
        client.send(1, fetch());
        List<Request> requests = new ArrayList<>();
        for (int id = 1; id <= last; id++) {
            requests.add(server.expect(id));
            client.send(id + 1, fetch());
            handlers.readAhead(requests.get(id - 1));
        }
        server.expectNoRequest();
        server.respond(requests.get(0));
        server.expect(last + 1);
    }

    @Test
    void aHeldFetchFollowsAnOrdinaryResponseButNotAClosing() throws IOException {
        for (int id = 1; id <= 4; id++) {
            client.send(id, fetch());
        }
        append(1, 1);
        Request ordinary = server.expect(2);
        server.expectNoRequest();
        server.respond(ordinary);
        handlers.closeConnection(server.expect(3), Map.of());
        server.expectNoRequest();
    }

    @Test
    void aMalformedRequestDoesNotFailASendOfTheSamePoll() throws IOException {
        sendProduces(1, 1);
        Request first = append(1, 1).get(0);
        try (LogCaptureAppender log = LogCaptureAppender.createAndRegister()) {
            server.betweenPolls(() -> {
                client.sendMalformed();
                server.respond(first);
            });
            expectResponses(1);
            assertThrows(IOException.class, client::receive);
            server.expectNoRequest();
            assertEquals(List.of(), log.getMessages().stream().filter(line -> line.contains("send")).toList());
        }
    }

    @Test
    void aClientThatClosesItsOutputGetsAllResponses() throws IOException {
        sendProduces(1, 3);
        client.closeOutput();
        for (Request request : append(1, 3)) {
            server.expectNoRequest();
            server.respond(request);
        }
        expectResponses(1, 2, 3);
        assertThrows(EOFException.class, client::receive);
    }

    @Test
    void responsesKeepTheOrderOfRequests() throws IOException {
        sendProduces(1, 4);
        List<Request> requests = append(1, 4);
        List.of(3, 1, 2, 0).forEach(index -> server.respond(requests.get(index)));
        expectResponses(1, 2, 3, 4);
        sendProduces(5, 6);
        Request ordinary = server.expect(5);
        server.expectNoRequest();
        server.respond(ordinary);
        server.expect(6);
    }

    @Test
    void anotherTypeOfRequestWaitsForAllResponses() throws IOException {
        sendProduces(1, 2);
        client.send(3, metadata());
        sendProduces(4, 4);
        List<Request> requests = append(1, 2);
        server.respond(requests.get(0));
        server.expectNoRequest();
        server.respond(requests.get(1));
        Request other = server.expect(3);
        server.expectNoRequest();
        server.respond(other);
        server.respond(server.expect(4));
        expectResponses(1, 2, 3, 4);
    }

    @Test
    void aRequestWithoutResponseAndAClosingKeepTheirPlace() throws IOException {
        sendProduces(1, 5);
        Request first = append(1, 1).get(0);
        handlers.sendNoOpResponse(server.expect(2));
        server.respond(server.expect(3));
        handlers.closeConnection(server.expect(4), Map.of());
        server.expectNoRequest();
        server.respond(first);
        // The kernel may discard unread responses when the server closes a socket that has unread requests.
        assertThrows(IOException.class, () -> expectResponses(1, 3, 5));
        server.expectNoRequest();
    }

    @Test
    void nothingIsReadUntilTheLastThrottleEnds() throws IOException {
        sendProduces(1, 2);
        List<Request> requests = append(1, 2);
        for (Request request : requests) {
            handlers.startThrottling(request);
            server.respond(request);
        }
        expectResponses(1, 2);
        sendProduces(3, 3);
        handlers.endThrottling(requests.get(1));
        server.expectNoRequest();
        handlers.endThrottling(requests.get(0));
        server.respond(server.expect(3));
        expectResponses(3);
    }

    @Test
    void aClientThatDoesNotReadStopsAtTheLimit() throws IOException {
        sendProduces(1, Pipeline.MAX_REQUESTS + 1);
        List<Request> requests = append(1, Pipeline.MAX_REQUESTS);
        ProduceResponseData large = new ProduceResponseData();
        for (int topic = 0; topic < 50; topic++) {
            large.responses().add(new ProduceResponseData.TopicProduceResponse().setName("t".repeat(20_000) + topic));
        }
        handlers.sendResponse(requests.get(0), new ProduceResponse(large), Option.empty());
        requests.subList(1, requests.size()).forEach(server::respond);
        server.expectNoRequest();
        expectResponses(1);
        server.expect(Pipeline.MAX_REQUESTS + 1);
    }

    @Test
    void everyRequestOfAClosedConnectionIsAccountedFor() throws Exception {
        var answered = handlers.metrics().apply("Produce").totalTimeHist;
        long before = answered.count();
        sendProduces(1, 3);
        List<Request> requests = append(1, 3);
        server.respond(requests.get(1));
        client.close();
        server.expectNoRequest();
        handlers.startThrottling(requests.get(0));
        server.respond(requests.get(0));
        handlers.endThrottling(requests.get(0));
        server.respond(requests.get(2));
        TestUtils.waitForCondition(() -> answered.count() == before + 3, 60_000, "Not all requests were counted");
        server.expectNoRequest();
    }
}
