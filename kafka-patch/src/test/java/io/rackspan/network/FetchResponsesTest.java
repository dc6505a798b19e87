// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel.Request;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import scala.Option;
import scala.runtime.BoxedUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The response to a fetch on a connection without a pipeline. */
class FetchResponsesTest {

    private final FetchRequest fetch = FetchRequest.Builder.forConsumer((short) 17, 500, 1, Map.of()).build();
    private ServerFixture server;
    private ServerFixture.Client client;
    private Request request;

    @BeforeEach
    void start() throws Exception {
        server = new ServerFixture();
        client = server.new Client();
        client.send(1, fetch);
        request = server.expect(1);
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        server.close();
    }

    @Test
    void itIsWrittenWithoutAPollAndTheNextRequestFollows() throws Exception {
        client.send(2, fetch);
        server.expectNoRequest();
        AtomicLong before = new AtomicLong();
        CompletableFuture<Long> after = new CompletableFuture<>();
        server.betweenPolls(() -> {
            before.set(server.polls());
            server.handlers().sendResponse(request, fetch.getErrorResponse(Errors.REQUEST_TIMED_OUT.exception()),
                Option.apply(send -> {
                    after.complete(server.polls());
                    return BoxedUnit.UNIT;
                }));
        });
        assertEquals(1, client.receive());
        assertEquals(before.get(), after.get(1, TimeUnit.MINUTES));
        server.expect(2);
    }

    @Test
    void aFailedWriteFreesTheConnection() throws Exception {
        server.betweenPolls(() -> {
            client.reset();
            server.respond(request);
        });
        TestUtils.waitForCondition(() -> server.connections() == 1, "the connection still counts");
        server.expectNoRequest();
    }
}
