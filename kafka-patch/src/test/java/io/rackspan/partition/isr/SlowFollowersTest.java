// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.rackspan.config.FailoverTimes;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** Follower 2 keeps fetching, but never reaches the log end of its previous fetch. */
final class SlowFollowersTest extends StalledFollowerTest {

    /** Writes a record each second, for longer than Kafka's lag time, and checks the ISR. */
    private void trailBy(int seconds) {
        for (int passed = 0; passed < 35 && proposed().isEmpty(); passed++) {
            broker.produce(1);
            broker.time.sleep(1_000);
            broker.fetch(2, Math.max(1, broker.logEnd() - seconds));
        }
        broker.partition().maybeShrinkIsr();
    }

    private CompletableFuture<PartitionResponse> writeAndShrink(int level, int acks) {
        lead(TWO_RACKS, 1, 2);
        broker.publish(LeaderFixture.level(level));
        trailBy(10);
        CompletableFuture<PartitionResponse> response = broker.produce(acks);
        accept(1);
        assertFalse(response.isDone());
        return response;
    }

    @ParameterizedTest
    @CsvSource({"3, 2, 3, true", "3, 2, 10, false", "2, 2, 3, false", "3, 1, 3, false"})
    void memberThatTrailsByMomentsIsCaughtUp(int level, String racks, int seconds, boolean stays) {
        lead(Map.of("min.insync.racks", racks), 1, 2);
        broker.publish(LeaderFixture.level(level));
        trailBy(seconds);
        assertEquals(stays ? List.of() : List.of(1), proposed());
    }

    @Test
    void highWatermarkDoesNotWaitForTrailingFollowerOutsideIsr() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.controllerChangesIsr(List.of(1, 3));
        broker.time.sleep(LeaderFixture.REPLICA_LAG_MS + 1);
        for (int round = 0; round < 20; round++) {
            broker.produce(-1);
            pass(ROUND_MS, 3);
            assertEquals(broker.logEnd(), broker.highWatermark());
            broker.fetch(2, Math.max(1, broker.logEnd() - 3));
        }
    }

    @ParameterizedTest
    @CsvSource({"1, -1", "1, -2", "2, -1", "3, -1"})
    void appendedWriteWaitsForFollowerThatStillFetches(int level, int acks) {
        CompletableFuture<PartitionResponse> response = writeAndShrink(level, acks);
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, error(broker.produce(acks)));
        pass(200, 2);
        assertFalse(response.isDone(), "the follower is not in the ISR yet");
        accept(1, 2);
        assertEquals(Errors.NONE, error(response));
    }

    @ParameterizedTest
    @ValueSource(strings = {"stops", "is fenced", "stays behind"})
    void appendedWriteFailsIfFollower(String fate) {
        CompletableFuture<PartitionResponse> response = writeAndShrink(2, -1);
        switch (fate) {
            case "stops" -> pass(FailoverTimes.STOPPED_MS);
            case "is fenced" -> fence(2);
            default -> {
                for (long passed = 0; passed < SlowFollowers.TOLERANCE_MS; passed += 1_000) {
                    assertFalse(response.isDone());
                    broker.fetch(2, 1);
                    pass(1_000);
                }
            }
        }
        pass(ROUND_MS);
        assertEquals(Errors.NOT_ENOUGH_RACKS_AFTER_APPEND, error(response));
    }
}
