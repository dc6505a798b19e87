// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.controller.ControllerFixture;
import org.apache.kafka.controller.LevelRequests;
import org.apache.kafka.test.TestUtils;

import io.rackspan.metadata.level.BrokerUsage;
import io.rackspan.metadata.level.LevelObstacles;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Changes of the level that depend on the brokers' heartbeats. Brokers 1 and 2 are in rack a, 3 and 4 in rack b. */
final class LevelChangesTest {

    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");
    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final String FEATURE = "rackspan.version";
    private static final String RACKS = "min.insync.racks";
    private static final String SCOPE = "acks.all.scope";
    private static final String ACTION = "min.insync.replicas.inconsistent.action";
    private static final String QUORUM = "min.insync.replicas";
    private static final BrokerUsage PRODUCING = new BrokerUsage(Map.of(), List.of("client 'billing' at 10.0.0.7"), 1);

    private static ControllerFixture controller(int level) throws Exception {
        return ControllerFixture.withBrokers(Map.of(), level, "a", "a", "b", "b");
    }

    private static ControllerFixture unversioned() throws Exception {
        ControllerFixture controller = controller(0);
        controller.createTopic(List.of(1, 3, 2, 4), Map.of("min.insync.replicas", "2"));
        LevelRequests.store(controller, TOPIC, RACKS, "2");
        return controller;
    }

    private static BrokerUsage defaults(int racks, String scope, String action) {
        return new BrokerUsage(Map.of(RACKS, String.valueOf(racks), SCOPE, scope, ACTION, action), List.of(), 0);
    }

    private static String reasonsAgainst(ControllerFixture controller, int level, UpgradeType type) throws Exception {
        return LevelObstacles.reasonsIn(controller.update(FEATURE, level, type, true));
    }

    @Test
    void unversionedClusterKeepsEligibleReplicasByRacksAtLevel0() throws Exception {
        try (ControllerFixture controller = unversioned()) {
            controller.alterIsr(1, 2);
            assertEquals(0, controller.level());
            assertEquals(Set.of(3, 4), controller.eligible());
            controller.alter(CLUSTER, RACKS, "2");
            assertEquals(Set.of(), controller.eligible(), "leaders of that release do not wait for the ELR");
            assertTrue(controller.refusal(TOPIC, RACKS + ".strict.placement", "true").contains(FEATURE));
        }
    }

    @Test
    void serverPropertiesCountForEligibleReplicasOnlyInAnUnversionedCluster() throws Exception {
        try (ControllerFixture controller = ControllerFixture.withBrokers(Map.of(RACKS, "2"), 0, "a", "a", "b", "b")) {
            controller.createTopic(List.of(1, 3, 2, 4), Map.of("min.insync.replicas", "2"));
            controller.alterIsr(1, 2);
            assertEquals(Set.of(), controller.eligible(), "a cluster that comes from stock Kafka");
            controller.alterIsr(1, 2, 3, 4);

            LevelRequests.store(controller, TOPIC, SCOPE, QUORUM);
            controller.alterIsr(1, 2);
            assertEquals(Set.of(3, 4), controller.eligible());
            controller.alterIsr(1, 2, 3, 4);

            controller.deleteTopic();
            controller.createTopic(List.of(1, 3, 2, 4), Map.of("min.insync.replicas", "2"));
            controller.alterIsr(1, 2);
            assertEquals(Set.of(), controller.eligible(), "no value of that release is stored any more");
        }
    }

    @Test
    void unversionedClusterIsRaisedWithTheStrictestValuesOfItsBrokers() throws Exception {
        try (ControllerFixture controller = unversioned()) {
            controller.startStock(5, "b");
            LevelRequests.report(controller, 1, defaults(1, QUORUM, "clamp"));
            LevelRequests.report(controller, 2, defaults(2, QUORUM, "clamp"));
            LevelRequests.report(controller, 3, defaults(1, "isr", "clamp"));
            assertTrue(reasonsAgainst(controller, 1, UpgradeType.UPGRADE).contains("broker 5"));
            controller.unregister(5);
            assertTrue(reasonsAgainst(controller, 1, UpgradeType.UPGRADE).startsWith("Brokers [4] have not reported"));
            assertEquals(0, controller.level());

            LevelRequests.report(controller, 4, defaults(1, QUORUM, "clamp"));
            TestUtils.waitForCondition(() -> controller.level() == 1, 120_000, "the level was not raised");
            assertEquals("2", controller.configs(CLUSTER).get(RACKS));
            assertEquals("clamp", controller.configs(CLUSTER).get(ACTION));
            assertNull(controller.configs(CLUSTER).get(SCOPE));
        }
    }

    @Test
    void storedDefaultWinsAndTopicsWithTooFewReplicasDoNotBlockTheUpgrade() throws Exception {
        try (ControllerFixture controller = unversioned()) {
            controller.alter(TOPIC, "min.insync.replicas", "5");
            controller.alter(CLUSTER, RACKS, "1");
            for (int broker = 1; broker <= 4; broker++) {
                LevelRequests.report(controller, broker, defaults(2, "isr", "reject"));
            }
            TestUtils.waitForCondition(() -> controller.level() == 1, 120_000, "the level was not raised");
            assertEquals("1", controller.configs(CLUSTER).get(RACKS));
        }
    }

    @Test
    void level0IsRejectedWhileProducersUseQuorumAcks() throws Exception {
        try (ControllerFixture controller = controller(2)) {
            LevelRequests.report(controller, 3, PRODUCING);
            assertEquals("Producers are writing with acks=min.insync.replicas, which level 0 rejects: client 'billing' "
                + "at 10.0.0.7. Stop them or change them to acks=all.",
                reasonsAgainst(controller, 0, UpgradeType.SAFE_DOWNGRADE));
            assertEquals("", reasonsAgainst(controller, 1, UpgradeType.SAFE_DOWNGRADE));
            assertEquals("", reasonsAgainst(controller, 0, UpgradeType.UNSAFE_DOWNGRADE));
            LevelRequests.report(controller, 3, BrokerUsage.NONE);
            assertEquals("", reasonsAgainst(controller, 0, UpgradeType.SAFE_DOWNGRADE));
            LevelRequests.report(controller, 3, PRODUCING);
            controller.fence(3);
            assertEquals("", reasonsAgainst(controller, 0, UpgradeType.SAFE_DOWNGRADE));
        }
    }

    @Test
    void electableSetsPreventOnlyLevelsThatLackThem() throws Exception {
        try (ControllerFixture controller = controller(3)) {
            controller.createTopic(List.of(1, 3), Map.of(RACKS, "2"));
            controller.alterElectable(List.of(1, 3), 1, 3);
            assertEquals("", reasonsAgainst(controller, 2, UpgradeType.SAFE_DOWNGRADE));
            assertEquals(LevelObstacles.electableSets(List.of("t")),
                reasonsAgainst(controller, 1, UpgradeType.SAFE_DOWNGRADE));
        }
    }

    @Test
    void toolCanTellRemovableObstaclesFromOthers() throws Exception {
        try (ControllerFixture controller = controller(2)) {
            controller.createTopic(List.of(1, 3), Map.of(RACKS, "2"));
            controller.alterElectable(List.of(1, 3), 1, 3);
            String reasons = LevelObstacles.withoutSettings(reasonsAgainst(controller, 0, UpgradeType.SAFE_DOWNGRADE));
            assertEquals(LevelObstacles.electableSets(List.of("t")), reasons);
            LevelRequests.report(controller, 1, PRODUCING);
            String rest = LevelObstacles.withoutElectableSets(
                LevelObstacles.withoutSettings(reasonsAgainst(controller, 0, UpgradeType.SAFE_DOWNGRADE)));
            assertTrue(rest.startsWith("Producers are writing") && rest.endsWith("to acks=all."), rest);
        }
    }
}
