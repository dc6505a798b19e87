// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.controller.ControllerFixture;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Defects of Kafka's controller that are corrected without a feature level. */
final class Level0Test {

    private static final String REPLICAS = "min.insync.replicas";
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");
    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

    private ControllerFixture controller;

    @BeforeEach
    void start() throws Exception {
        controller = ControllerFixture.withBrokers(Map.of(), 0, "a", "b", "c", "d");
    }

    @AfterEach
    void stop() throws Exception {
        controller.close();
    }

    private void createTopic(int minimum, Integer... replicas) throws Exception {
        controller.createTopic(List.of(replicas), Map.of(REPLICAS, "" + minimum));
    }

    @ParameterizedTest
    @CsvSource({"TOPIC, t, 2", "TOPIC, t, 3", "TOPIC, t, 4", "BROKER, '', 1"})
    void changeThatLetsNoLeaderContinueKeepsTheElr(ConfigResource.Type type, String name, String value)
            throws Exception {
        createTopic(3, 1, 2, 3);
        controller.fence(3, 2);
        controller.alter(new ConfigResource(type, name), REPLICAS, value);
        assertEquals(Set.of(2, 3), controller.eligible());
        controller.fence(1);
        controller.heartbeat(2, false);
        assertEquals(2, controller.leader());
    }

    @ParameterizedTest
    @CsvSource({"topic", "deleted", "legacy", "cluster"})
    void loweredMinimumClearsTheElrThatTheLeaderLeavesBehind(String how) throws Exception {
        controller.alter(CLUSTER, REPLICAS, how.equals("cluster") ? "2" : "1");
        controller.createTopic(List.of(1, 2), how.equals("cluster") ? Map.of() : Map.of(REPLICAS, "2"));
        controller.fence(2);
        assertEquals(Set.of(2), controller.eligible());
        switch (how) {
            case "deleted" -> controller.alter(TOPIC, REPLICAS, null);
            case "legacy" -> controller.legacyAlter(TOPIC, Map.of());
            default -> controller.alter(how.equals("cluster") ? CLUSTER : TOPIC, REPLICAS, "1");
        }
        assertEquals(Set.of(), controller.eligible());
    }

    @Test
    void partitionWithoutALeaderKeepsItsElrUntilOneMemberLeadsAlone() throws Exception {
        createTopic(3, 1, 2, 3);
        controller.fence(3, 2, 1);
        controller.alter(TOPIC, REPLICAS, "1");
        controller.heartbeat(2, false);
        assertEquals(2, controller.leader());
        assertEquals(Set.of(), controller.eligible());
    }

    @Test
    void stockControllerGetsNoElrOfWhichOneMemberWouldSuffice() throws Exception {
        controller.startStockController(7);
        createTopic(3, 1, 2, 3);
        controller.fence(3, 2, 1);
        controller.alter(TOPIC, REPLICAS, "2");
        assertEquals(Set.of(1, 2, 3), controller.eligible());
        controller.alter(TOPIC, REPLICAS, "1");
        assertEquals(Set.of(), controller.eligible());
    }

    @ParameterizedTest
    @CsvSource({"TOPIC, t", "BROKER, ''"})
    void leaderCannotShrinkItsIsrBeforeItHasReadARaise(ConfigResource.Type type, String name) throws Exception {
        controller.createTopic(List.of(1, 2), Map.of());
        AlterPartitionRequestData shrink = controller.proposal(1);
        controller.alter(new ConfigResource(type, name), REPLICAS, "2");
        assertEquals(Errors.INVALID_UPDATE_VERSION, controller.answer(shrink));
        assertEquals(Errors.NONE, controller.answer(controller.proposal(1)));
    }

    @Test
    void leaderCannotShrinkItsIsrBeforeItHasReadADowngrade() throws Exception {
        controller.createTopic(List.of(1, 2), Map.of());
        assertEquals("", controller.update("rackspan.version", 1, UpgradeType.UPGRADE, false));
        AlterPartitionRequestData shrink = controller.proposal(1);
        controller.alter(TOPIC, REPLICAS, "2");
        assertEquals("", controller.update("rackspan.version", 0, UpgradeType.SAFE_DOWNGRADE, false));
        assertEquals(Errors.INVALID_UPDATE_VERSION, controller.answer(shrink));
    }

    @Test
    void removedReplicaLeavesTheElr() throws Exception {
        createTopic(3, 1, 2, 3);
        controller.fence(3);
        controller.reassign(1, 2);
        assertEquals(Set.of(1, 2), controller.replicas());
        assertEquals(Set.of(), controller.eligible());
    }

    @Test
    void reassignmentCompletesWithoutAReplicaThatThePreviousOneWasAdding() throws Exception {
        createTopic(2, 1, 2);
        controller.reassign(1, 3);
        controller.reassign(1, 2);
        assertEquals(Set.of(1, 2), controller.replicas());
    }

    @Test
    void cancellationMustLeaveEnoughReplicasInSync() throws Exception {
        createTopic(2, 1, 2);
        controller.reassign(1, 3, 4);
        controller.alterIsr(1, 3);
        assertTrue(controller.cancelReassignment().contains("too few replicas"));
    }

    @Test
    void replicaOnANewDiskJoinsOnceItsDirectoryIsAssigned() throws Exception {
        createTopic(2, 1, 2);
        controller.fence(2);
        controller.setDisks(2, 2);
        controller.start(2, "b", false);
        controller.heartbeat(2, false);
        assertEquals(Errors.INELIGIBLE_REPLICA, controller.answer(controller.proposal(1, 2)));
        controller.assignDisk(2, 2);
        assertEquals(Errors.NONE, controller.answer(controller.proposal(1, 2)));
    }
}
