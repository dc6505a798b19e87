// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.server.partition.PartitionState;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What happens after follower 3 was removed early from the ISR 1, 2, 3. */
final class EarlyRejoinTest extends StalledFollowerTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);

    @BeforeEach
    void removeFollower() {
        lead(TWO_RACKS, 1, 2, 3);
        stallAllBut(2);
        accept(1, 2);
    }

    private void catchUp() {
        pass(2 * ROUND_MS, 2, 3);
        assertEquals(List.of(), proposed());
    }

    /** Returns the whole seconds for which both followers fetch until the removed one is back. */
    private long secondsUntilRejoin() {
        long passed = 0;
        for (; proposed().isEmpty() && passed < 2 * RejoinBackoff.MAX_MS; passed += ROUND_MS) {
            pass(ROUND_MS, 2, 3);
        }
        accept(1, 2, 3);
        return passed / 1_000;
    }

    private void removeAgain() {
        broker.produce(-1);
        pass(5_000, 2);
        accept(1, 2);
    }

    @Test
    void backoffDoublesUpToLimitAndIsForgotten() {
        List<Long> seconds = new ArrayList<>();
        for (int removal = 0; removal < 5; removal++) {
            seconds.add(secondsUntilRejoin());
            pass(removal == 4 ? RejoinBackoff.CALM_MS : ROUND_MS, 2, 3);
            removeAgain();
        }
        seconds.add(secondsUntilRejoin());
        assertEquals(List.of(5L, 10L, 20L, 40L, 40L, 5L), seconds);
    }

    @Test
    void anotherStallRestartsBackoffWithoutDelayingWrites() {
        pass(4_000, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2);
        assertEquals(Errors.NONE, error(response));
        pass(3 * STALL_MS, 2);
        assertEquals(5, secondsUntilRejoin());
    }

    @Test
    void highWatermarkWaitsForRejoinOnlyUntilFollowerStallsAgain() {
        catchUp();
        pass(RejoinBackoff.FIRST_MS, 2);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2);
        assertFalse(response.isDone(), "a slower follower could never reach the high watermark");
        pass(2 * STALL_MS, 2);
        assertEquals(Errors.NONE, error(response));
    }

    @Test
    void followerReplacesAnotherThatStalls() {
        catchUp();
        CompletableFuture<PartitionResponse> response = stallAllBut(3);
        accept(1, 2, 3);
        pass(ROUND_MS, 3);
        accept(1, 3);
        assertEquals(Errors.NONE, error(response));
    }

    @Test
    void followerReturnsWithoutFetchWhenIsrBecomesInsufficient() {
        catchUp();
        broker.controllerChangesIsr(List.of(1));
        pass(ROUND_MS);
        assertEquals(List.of(1, 3), proposed());
    }

    @Test
    void followerReturnsWhenMinimumIsRaised() {
        catchUp();
        broker.topicConfig("min.insync.racks", "3");
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2, 3);
        accept(1, 2, 3);
        assertEquals(Errors.NONE, error(response));
    }

    @Test
    void followerReturnsForReassignment() {
        catchUp();
        broker.publish(assignment(1, 3, 4, 2).setAddingReplicas(List.of(4)).setRemovingReplicas(List.of(2)));
        fetch(3);
        assertEquals(ALL, proposed());
    }

    @Test
    void followerReturnsWhenLevelIsLowered() {
        catchUp();
        broker.publish(LeaderFixture.level(2));
        fetch(3);
        assertEquals(ALL, proposed());
    }

    @Test
    void restartedFollowerHasNoBackoff() {
        broker.publish(LeaderFixture.broker(3, "c", 2));
        broker.partition().updateFollowerFetchState(broker.partition().getReplica(3).get(),
            new LogOffsetMetadata(broker.logEnd()), 0, broker.time.milliseconds(), broker.logEnd(), 2);
        assertEquals(ALL, proposed());
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, ProduceAcks.MIN_INSYNC_REPLICAS})
    void writesWaitInsteadOfFailingWhenRemainingFollowerShutsDown(int acks) {
        CompletableFuture<PartitionResponse> before = broker.produce(acks);
        broker.controllerAnswers(false);
        fence(2);
        broker.controllerChangesIsr(List.of(1));
        CompletableFuture<PartitionResponse> during = broker.produce(acks);
        pass(1_000);
        assertFalse(before.isDone() || during.isDone(), "only the leader has them");
        fetch(3);
        assertFalse(before.isDone() || during.isDone(), "follower 3 is not in the ISR yet");
        accept(1, 3);
        assertEquals(List.of(Errors.NONE, Errors.NONE), List.of(error(before), error(during)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void writesFailOnceKafkaWouldHaveRemovedFollowerToo(boolean isFenced) {
        broker.controllerChangesIsr(List.of(1));
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        pass(1_000);
        assertFalse(response.isDone());
        if (isFenced) {
            fence(3);
            pass(ROUND_MS);
        } else {
            broker.time.sleep(LeaderFixture.REPLICA_LAG_MS);
        }
        assertEquals(Errors.NOT_ENOUGH_RACKS_AFTER_APPEND, error(response));
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, error(broker.produce(-1)));
    }

    @Test
    void newLeaderWaitsBrieflyForReplicasOutsideIsr() {
        broker.publish(broker.electing(2));
        broker.publish(broker.electing(1).setIsr(List.of(1)));
        fence(2);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        pass(2_000);
        assertFalse(response.isDone());
        pass(1_000);
        assertEquals(Errors.NOT_ENOUGH_RACKS_AFTER_APPEND, error(response));
        fetch(3);
        PartitionState state = broker.partition().partitionState();
        assertTrue(state.maximalIsr().contains(3), "the backoff is not inherited: " + state);
    }
}
