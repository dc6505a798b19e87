// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceResponse;

import org.junit.jupiter.api.Test;

import java.util.Set;

import static org.apache.kafka.clients.SimulatedBrokers.SPANNING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The leader responds late. The client adds little load, and still leaves it when it fails. */
final class SlowLeadersTest extends SimulatedClient {

    /** Broker 1 answers its oldest write after each gap, and gets another. */
    private void answerWrites(int count, long gapMs) {
        for (int i = 0; i < count; i++) {
            run(gapMs);
            answer(new ProduceResponse(new ProduceResponseData()));
            produce(1, SPANNING);
        }
    }

    private void answer(AbstractResponse response) {
        brokers.answerOldest(1, response);
        run(1);
        assertTrue(responses.remove(0).hasResponse());
        requests.remove(0);
    }

    @Test
    void leaderThatWorksThroughAQueueCausesNoProbes() {
        startProducer();
        for (int i = 0; i < 5; i++) {
            produce(1, SPANNING);
        }
        answerWrites(30, 400);
        assertUndisturbed();
        loseRackA();
        assertAllTimedOutInOrder();
    }

    @Test
    void slowLeaderCausesProbesOnlyOnceAndIsStillLeft() {
        startProducer();
        produce(1, SPANNING);
        answerWrites(1, 2_000);
        brokers.connectedTo.clear();
        brokers.askedForMetadata.clear();
        for (int burst = 0; burst < 10; burst++) {
            answerWrites(4, 150);
            answerWrites(1, burst == 0 ? 3_000 : 2_000);
        }
        assertUndisturbed();
        loseRackA();
        run(2_500);
        assertAllTimedOutInOrder();
    }

    @Test
    void slowProbesDoNotTurnToTheStalledLeader() {
        startProducer();
        produce(1, SPANNING);
        brokers.dark.addAll(Set.of(2, 3, 4, 5, 6));
        run(5_000);
        assertEquals(Set.of(2, 3, 4, 5, 6), Set.copyOf(brokers.connectedTo));
    }

    @Test
    void slowResponseIsForgotten() {
        startProducer();
        produce(1, SPANNING);
        answerWrites(1, 4_000);
        answerWrites(80, 200);
        loseRackA();
        assertAllTimedOutInOrder();
    }

    @Test
    void longOutageDelaysTheNextProbesByAtMostFiveSeconds() {
        startProducer();
        produce(1, SPANNING);
        answerWrites(1, 25_000);
        loseRackA();
        run(3_500);
        assertAllTimedOutInOrder();
    }

    @Test
    void closedConnectionIsNoSlowResponse() {
        startProducer();
        produce(1, SPANNING);
        run(4_000);
        client.close("1");
        requests.clear();
        produce(1, SPANNING);
        loseRackA();
        assertAllTimedOutInOrder();
    }

    @Test
    void fetchThatWaitedForRecordsIsNoSlowResponse() {
        startConsumer();
        fetch(1, 5_000);
        run(5_000);
        answer(FetchResponse.of(new FetchResponseData()));
        fetch(1, 500);
        loseRackA();
        assertAllTimedOutInOrder();
    }
}
