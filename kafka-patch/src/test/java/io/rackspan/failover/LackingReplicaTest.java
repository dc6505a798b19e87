// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.server.common.TopicIdPartition;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** Broker 1 leads two partitions. The in-sync replicas of the first lack records that were acknowledged early. */
final class LackingReplicaTest {

    enum Move { ELECTION, BALANCING, SHUTDOWN, REASSIGNMENT }

    private final TimedCluster cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3), List.of(1, 2, 3)));
    private final TimedBroker leader = cluster.broker(1);

    @BeforeEach
    void write() {
        leader.earlyTopics = List.of(SimulatedController.TOPIC);
        lack(2, 3);
        cluster.run(1000);
    }

    private void lack(Integer... replicas) {
        leader.exposed = Map.of(new TopicIdPartition(cluster.controller.topicId(), 0), List.of(replicas));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Keeps trying to move partition 0 for this time. */
    private void attempt(Move move, int seconds) {
        leader.wantsShutDown = move == Move.SHUTDOWN;
        if (move != Move.SHUTDOWN) {
            cluster.controller.reassign(0, move == Move.REASSIGNMENT ? List.of(2, 3) : List.of(2, 1, 3));
        }
        for (int step = 0; step < 2 * seconds && cluster.partition(0).leader == 1; step++) {
            if (move == Move.ELECTION) {
                cluster.failover.electPreferredInNoTime(0);
            } else if (move == Move.BALANCING) {
                cluster.failover.balance();
            }
            cluster.run(500);
        }
    }

    @ParameterizedTest
    @EnumSource
    void leaderStaysUntilTheReplicaHasThem(Move move) {
        attempt(move, 25);
        assertEquals(List.of(), cluster.elected);
        lack(); // The high watermark may still be behind.
        attempt(move, 5);
        assertEquals(2, cluster.partition(0).leader);
    }

    @ParameterizedTest
    @EnumSource
    void onlyARequestedMoveCrossesACutLink(Move move) {
        cluster.cut(List.of(1), List.of(2, 3));
        attempt(move, 6);
        assertEquals(move == Move.BALANCING ? 1 : 2, cluster.partition(0).leader);
    }

    @ParameterizedTest
    @EnumSource(names = {"ELECTION", "BALANCING", "REASSIGNMENT"})
    void silentLeaderKeepsItsSession(Move move) {
        lack();
        cluster.pause(1);
        attempt(move, 7);
        assertEquals(List.of(), cluster.elected);
    }

    @ParameterizedTest
    @EnumSource
    void cutOfOneReplicaDoesNotExcuseAnother(Move move) {
        cluster.cut(List.of(1), List.of(3));
        attempt(move, 8);
        assertEquals(List.of(), cluster.elected);
        lack(3);
        attempt(move, 5);
        assertEquals(2, cluster.partition(0).leader);
    }

    @ParameterizedTest
    @EnumSource
    void writesWithAcks0AreNotAwaited(Move move) {
        leader.unanswered = leader.earlyTopics;
        lack();
        attempt(move, 2);
        assertEquals(2, cluster.partition(0).leader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void electionNeedsNoPromiseForAcks0OrAnotherTopic(boolean hasAnswers) {
        leader.hasAnswers = hasAnswers;
        leader.earlyTopics = hasAnswers ? List.of("clicks") : leader.earlyTopics;
        cluster.run(1000);
        cluster.controller.reassign(1, List.of(2, 1, 3));
        assertEquals(Errors.NONE, cluster.failover.electPreferredInNoTime(1));
    }

    @Test
    void electionFailsOnlyForThatPartition() {
        cluster.controller.reassign(1, List.of(2, 1, 3));
        attempt(Move.ELECTION, 1);
        assertEquals(Errors.PREFERRED_LEADER_NOT_AVAILABLE, cluster.failover.electPreferredInNoTime(0));
        assertEquals(Errors.NONE, cluster.failover.electPreferredInNoTime(1));
        assertEquals(List.of(1, 2), List.of(cluster.partition(0).leader, cluster.partition(1).leader));
    }

    @Test
    void balancingMovesTheOtherPartitionAndEnds() {
        cluster.controller.reassign(1, List.of(2, 1, 3));
        attempt(Move.BALANCING, 4);
        assertFalse(cluster.failover.balance());
        assertEquals(List.of(1, 2), List.of(cluster.partition(0).leader, cluster.partition(1).leader));
    }
}
