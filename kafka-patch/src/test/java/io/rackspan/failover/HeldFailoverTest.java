// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The controller keeps Kafka's timing where an earlier action could lose a record. */
final class HeldFailoverTest {

    private static final int LONG_MS = 8000;
    private static final List<String> CLICKS = List.of("clicks");
    private static final String UNCLEAN = "unclean.leader.election.enable";

    enum Fault { SILENT, ISOLATED, HUNG }

    private final TimedCluster cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
    private final TimedBroker leader = cluster.broker(1);

    @AfterEach
    void close() {
        cluster.close();
    }

    private void suffer(Fault fault) {
        cluster.run(1000);
        switch (fault) {
            case SILENT -> cluster.cut(List.of(1), List.of(TimedCluster.CONTROLLER, 2, 3));
            case ISOLATED -> cluster.cut(List.of(1), List.of(2, 3));
            default -> cluster.badDirectories = List.of(new BadDirectory(1, "/data", 60_000));
        }
        cluster.run(LONG_MS);
    }

    private void assertNothingHappened() {
        assertEquals(List.of(), cluster.elected);
        assertEquals(Set.of(1, 2, 3), cluster.isr(0));
    }

    private void exposeRecords() {
        leader.earlyTopics = CLICKS;
        leader.exposed = Map.of(new TopicIdPartition(cluster.controller.topicId(), 0), List.of());
        cluster.run(500);
    }

    @ParameterizedTest
    @EnumSource
    void leaderWithEarlyWritesStays(Fault fault) {
        leader.earlyTopics = CLICKS;
        suffer(fault);
        assertNothingHappened();
        assertEquals(new HeldFailover(List.of(new HeldFailover.Broker(1, CLICKS)), true, false),
            cluster.failover.held());
    }

    @ParameterizedTest
    @EnumSource
    void leaderThatCannotReportStays(Fault fault) {
        leader.earlyTopics = null;
        suffer(fault);
        assertNothingHappened();
        assertEquals(List.of(new HeldFailover.Broker(1, List.of())), cluster.failover.held().brokers());
    }

    @ParameterizedTest
    @EnumSource
    void earlyWritesOfThePastOrOfOtherBrokersHoldNothingBack(Fault fault) {
        leader.earlyTopics = CLICKS;
        cluster.broker(2).earlyTopics = CLICKS;
        cluster.run(1000);
        leader.earlyTopics = List.of();
        suffer(fault);
        assertEquals(List.of(2), cluster.elected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nextControllerKnowsWhatASilentBrokerPromised(boolean hasEarlyWrites) {
        leader.earlyTopics = hasEarlyWrites ? CLICKS : List.of();
        cluster.run(500);
        cluster.pause(1);
        cluster.takeOver(FailoverSettings.DEFAULT);
        cluster.run(LONG_MS);
        assertEquals(hasEarlyWrites ? List.of() : List.of(1), cluster.fenced);
    }

    @Test
    void controllerThatKnowsNoPromiseWaitsForTheSession() {
        cluster.pause(1);
        cluster.failover = null;
        cluster.takeOver(FailoverSettings.DEFAULT);
        cluster.run(LONG_MS);
        assertNothingHappened();
    }

    @Test
    void delayedHeartbeatRenewsNoPromise() {
        BrokerHeartbeatRequestData delayed = leader.heartbeat();
        leader.earlyTopics = CLICKS;
        cluster.run(500);
        cluster.pause(1);
        cluster.failover.review(delayed);
        cluster.failover.received(delayed);
        cluster.run(LONG_MS);
        assertNothingHappened();
    }

    @ParameterizedTest
    @EnumSource
    void topicWithUncleanElectionsKeepsItsLeader(Fault fault) {
        cluster.controller.setting(UNCLEAN, "true");
        suffer(fault);
        assertNothingHappened();
    }

    @Test
    void followerIsNotFencedEarlyIfAnyNodeWouldElectItUncleanly() {
        cluster.broker(2).isUnclean = true;
        cluster.run(1000);
        assertTrue(leader.answer.isUnclean());
        cluster.pause(3);
        cluster.run(LONG_MS);
        assertNothingHappened();
        cluster.controller.setting(UNCLEAN, "false");
        cluster.run(1000);
        assertEquals(List.of(3), cluster.fenced);
    }

    @Test
    void fullLeaderMovesOnceItsEarlyWritesAreReplicated() {
        exposeRecords();
        cluster.lowSpace = List.of(new LowSpace(1, "/data", TimedBroker.directory(1), 1, 2, true));
        cluster.run(LONG_MS);
        assertNothingHappened();
        leader.exposed = Map.of();
        cluster.run(1500);
        assertEquals(List.of(2), cluster.elected);
        cluster.run(2000);
        assertFalse(leader.answer.wantsPromise());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void balancingWaitsForEarlyWritesForALimitedTime(boolean replicates) {
        exposeRecords();
        cluster.controller.reassign(0, List.of(2, 1, 3));
        for (int step = 0; step < 7; step++) {
            assertTrue(cluster.failover.balance());
            cluster.run(500);
        }
        assertNothingHappened();
        leader.exposed = replicates ? Map.of() : leader.exposed;
        cluster.run(replicates ? 250 : 500);
        assertFalse(cluster.failover.balance());
        assertEquals(List.of(2), cluster.elected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shutdownWaitsForEarlyWritesForALimitedTime(boolean replicates) {
        exposeRecords();
        leader.wantsShutDown = true;
        cluster.run(3500);
        assertNothingHappened();
        leader.exposed = replicates ? Map.of() : leader.exposed;
        cluster.run(replicates ? 250 : 1000);
        assertEquals(List.of(2), cluster.elected);
    }

    @ParameterizedTest
    @EnumSource
    void leaderStaysWhileAnotherBrokerGetsWritesWithAcks0ForItsTopic(Fault fault) {
        cluster.broker(2).earlyTopics = List.of(SimulatedController.TOPIC);
        cluster.broker(2).unanswered = List.of(SimulatedController.TOPIC);
        suffer(fault);
        assertNothingHappened();
        cluster.broker(2).unanswered = CLICKS;
        cluster.run(LONG_MS);
        assertEquals(List.of(2), cluster.elected);
    }

    @Test
    void fullLeaderWithAcks0Stays() {
        leader.earlyTopics = List.of(SimulatedController.TOPIC);
        leader.unanswered = leader.earlyTopics;
        cluster.lowSpace = List.of(new LowSpace(1, "/data", TimedBroker.directory(1), 1, 2, true));
        cluster.run(LONG_MS);
        assertNothingHappened();
    }

    @Test
    void standbyControllerWithUncleanElectionsCountsUntilItIsRetired() {
        cluster.failover.registerController(8, Map.of(UNCLEAN, "false"));
        cluster.run(1000);
        assertFalse(leader.answer.isUnclean());
        cluster.failover.registerController(9, Map.of(UNCLEAN, "TRUE"));
        cluster.run(1000);
        assertTrue(leader.answer.isUnclean());
        cluster.pause(3);
        cluster.run(LONG_MS);
        assertNothingHappened();
        cluster.failover.retireController(9);
        cluster.run(1000);
        assertEquals(List.of(3), cluster.fenced);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reassignmentWaitsForEarlyWritesForALimitedTime(boolean replicates) {
        exposeRecords();
        cluster.controller.reassign(0, List.of(2, 3));
        cluster.run(3500);
        assertNothingHappened();
        leader.exposed = replicates ? Map.of() : leader.exposed;
        cluster.run(replicates ? 250 : 1000);
        assertEquals(List.of(2), cluster.elected);
        assertArrayEquals(new int[] {2, 3}, cluster.partition(0).replicas);
    }

    @Test
    void nextControllerEndsAReassignmentThatWaitsAfterItsCopy() {
        cluster.controller.reassign(0, List.of(1, 2));
        cluster.elected.clear();
        exposeRecords();
        assertFalse(leader.answer.wantsPromise());
        cluster.controller.reassign(0, List.of(2, 3));
        cluster.run(LONG_MS);
        assertFalse(leader.answer.wantsPromise(), "writes must not wait during the copy");
        cluster.alterIsr(0, List.of(1, 2, 3), Electable.NONE);
        cluster.run(1000);
        assertNothingHappened();
        cluster.takeOver(FailoverSettings.DEFAULT);
        cluster.run(1000);
        assertNothingHappened();
        leader.exposed = Map.of();
        cluster.run(500);
        assertEquals(List.of(2), cluster.elected);
    }
}
