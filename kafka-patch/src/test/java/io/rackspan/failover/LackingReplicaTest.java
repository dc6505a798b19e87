// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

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
import static org.junit.jupiter.api.Assertions.assertNotEquals;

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
    void onlyAForcedDrainCrossesACutLink(Move move) {
        cluster.cut(List.of(1), List.of(2, 3));
        cluster.controller.setClusterDefault(DrainMark.PREFIX + 1, "true");
        cluster.controller.setClusterDefault(DrainMark.PREFIX + 2, DrainMark.FORCED);
        attempt(move, 8);
        assertEquals(List.of(), cluster.elected);
        cluster.controller.setClusterDefault(DrainMark.PREFIX + 1, DrainMark.FORCED);
        attempt(move, 6);
        assertEquals(2, cluster.partition(0).leader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void partitionWaitsForAStoppedLeaderThatHasTheOnlyCopy(boolean hasElectableSet) {
        Electable set = hasElectableSet ? Electable.of(List.of(1, 2)) : Electable.NONE;
        cluster.alterIsr(0, List.of(1, 2), set);
        cluster.alterIsr(1, List.of(1, 2), set);
        cluster.controller.expireSession(2);
        cluster.start(2, FailoverSettings.DEFAULT);
        attempt(Move.SHUTDOWN, 6);
        assertEquals(List.of(-1, 2), List.of(cluster.partition(0).leader, cluster.partition(1).leader));
        cluster.controller.expireSession(1);
        cluster.start(1, FailoverSettings.DEFAULT);
        assertEquals(1, cluster.partition(0).leader);
    }

    @ParameterizedTest
    @EnumSource(names = {"ELECTION", "BALANCING", "SHUTDOWN"})
    void secondMoveCannotElectAReplicaThatLacksThem(Move move) {
        cluster.controller.setting("min.insync.replicas", "3");
        cluster.alterIsr(0, List.of(1, 2), Electable.NONE);
        lack(3);
        attempt(move, 8);
        assertEquals(move == Move.SHUTDOWN ? 2 : 1, cluster.partition(0).leader);
        cluster.broker(2).wantsShutDown = true;
        cluster.run(1000);
        assertNotEquals(3, cluster.partition(0).leader);
    }

    @ParameterizedTest
    @EnumSource(names = {"ELECTION", "BALANCING"})
    void newControllerWaitsForTheLeadersReport(Move move) {
        cluster.takeOver(FailoverSettings.DEFAULT);
        cluster.pause(1);
        attempt(move, 7);
        assertEquals(List.of(), cluster.elected);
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
    @EnumSource(names = {"ELECTION", "BALANCING", "SHUTDOWN"})
    void replicaOutsideTheIsrAndElrHoldsNothingBack(Move move) {
        lack(3);
        attempt(move, 8);
        assertEquals(List.of(), cluster.elected);
        cluster.alterIsr(0, List.of(1, 2), Electable.NONE);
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
    void electionNeedsAPromiseUnlessAllWritesHadAcks0(boolean hasAcks) {
        leader.hasAcks = hasAcks;
        leader.earlyTopics = hasAcks ? List.of("clicks") : leader.earlyTopics;
        cluster.run(1000);
        cluster.controller.reassign(1, List.of(2, 1, 3));
        assertEquals(hasAcks ? Errors.PREFERRED_LEADER_NOT_AVAILABLE : Errors.NONE,
            cluster.failover.electPreferredInNoTime(1));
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
