// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.server.partition.PartitionState;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.rackspan.contact.FollowerPace;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;
import io.rackspan.partition.minimums.ProduceAcks;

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

    private void rejoin() {
        fetch(3);
        accept(1, 2, 3);
        for (int round = 0; round < 30; round++) { // The usual delay settles
            broker.produce(-1);
            pass(ROUND_MS, 2, 3);
        }
    }

    /** Returns the threshold after which the follower is removed again. */
    private long nextThresholdMs() {
        broker.produce(-1);
        long passed = 0;
        for (; proposed().isEmpty() && passed < 2 * LeaderFixture.REPLICA_LAG_MS; passed += ROUND_MS) {
            pass(ROUND_MS, 2);
        }
        accept(1, 2);
        return passed - ROUND_MS;
    }

    @Test
    void repeatedStallsRaiseThresholdUntilFollowerIsCalm() {
        List<Long> thresholds = new ArrayList<>();
        for (int removal = 0; removal < 9; removal++) {
            rejoin();
            thresholds.add(nextThresholdMs());
        }
        assertEquals(List.of(250L, 500L, 1_000L, 2_000L, 4_000L, 8_000L, 16_000L, 30_000L, 30_000L), thresholds);
        rejoin();
        broker.time.sleep(7 * FollowerPace.CALM_MS);
        assertEquals(250, nextThresholdMs());
    }

    @Test
    void followerThatCaughtUpDuringItsRemovalReturnsWithoutAnotherFetch() {
        rejoin();
        stallAllBut(2);
        fetch(3);
        accept(1, 2);
        pass(ROUND_MS);
        assertEquals(ALL, proposed());
    }

    @Test
    void writesDoNotWaitWhileFollowerCatchesUpByItself() {
        for (int record = 0; record < 100; record++) {
            broker.produce(1);
        }
        fetch(2);
        for (long end = 2; end < broker.logEnd() - 50; end += 2) {
            CompletableFuture<PartitionResponse> response = broker.produce(-1);
            broker.fetch(3, end);
            pass(ROUND_MS, 2);
            assertEquals(Errors.NONE, error(response));
        }
    }

    /** The producer could write two records for each one that the follower copies. */
    @ParameterizedTest
    @ValueSource(ints = {2, 20})
    void slowFollowerSlowsProducerAndReturns(int roundsPerFetch) {
        long end = 1;
        for (int round = 1; round < 500 && proposed().isEmpty(); round++) {
            if (broker.highWatermark() == broker.logEnd()) {
                broker.produce(-1);
            }
            pass(ROUND_MS, 2);
            if (round > 20 && round % roundsPerFetch == 0) {
                end = Math.min(broker.logEnd(), end + roundsPerFetch / 2);
                broker.fetch(3, end);
            }
        }
        assertEquals(ALL, proposed());
    }

    @Test
    void followerReplacesAnotherThatStalls() {
        rejoin();
        CompletableFuture<PartitionResponse> response = stallAllBut(3);
        accept(1, 3);
        assertEquals(Errors.NONE, error(response));
    }

    @Test
    void writesWaitForFollowerWhenMinimumIsRaised() {
        broker.topicConfig("min.insync.racks", "3");
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2, 3);
        accept(1, 2, 3);
        assertEquals(Errors.NONE, error(response));
    }

    @Test
    void writesStillWaitForFollowerAfterRemovalIsTurnedOff() {
        configure("", "replica.early.removal.enable", "false");
        writesWaitForFollowerWhenMinimumIsRaised();
    }

    @Test
    void followerReturnsWhenLevelIsLowered() {
        broker.publish(LeaderFixture.level(2));
        fetch(3);
        assertEquals(ALL, proposed());
    }

    @Test
    void restartedFollowerReturns() {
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
        assertTrue(state.maximalIsr().contains(3), state.toString());
    }
}
