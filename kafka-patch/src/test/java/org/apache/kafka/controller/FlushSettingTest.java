// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.common.MetadataVersion;

import org.junit.jupiter.api.Test;

import io.rackspan.metadata.Flushing;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The controller never stores a flush.before.ack that the level would ignore. */
final class FlushSettingTest {

    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");
    private static final String FLUSH = Flushing.NAME;
    private static final String FEATURE = "rackspan.version";

    @Test
    void optingOutWorksAtEveryLevelAndOptingInNeedsLevel4() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(), 3, "a")) {
            fixture.createTopic(List.of(1), Map.of(FLUSH, "false"));
            for (ConfigResource resource : List.of(TOPIC, CLUSTER)) {
                String refusal = fixture.refusal(resource, FLUSH, "true");
                assertTrue(refusal.contains("4 or later, but the cluster is at level 3"), refusal);
            }
            assertEquals("", fixture.update(FEATURE, 4, UpgradeType.UPGRADE, false));
            assertEquals(Map.of(FLUSH, "false"), fixture.configs(TOPIC));
            fixture.alter(CLUSTER, FLUSH, "true");
            fixture.alter(TOPIC, FLUSH, "true");
            String refusal = fixture.update(FEATURE, 3, UpgradeType.SAFE_DOWNGRADE, false);
            assertTrue(refusal.contains("default flush.before.ack=true, topic t flush.before.ack=true"), refusal);
            fixture.alter(CLUSTER, FLUSH, "false");
            fixture.alter(TOPIC, FLUSH, "");
            assertEquals(Map.of(), fixture.configs(TOPIC));
            assertEquals("", fixture.update(FEATURE, 3, UpgradeType.SAFE_DOWNGRADE, false));
        }
    }

    @Test
    void otherWordsAndSingleBrokersAreRejected() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(), 4, "a")) {
            assertTrue(fixture.refusal(CLUSTER, FLUSH, "yes").contains("must be true, false or empty"));
            assertTrue(fixture.refusal(new ConfigResource(CLUSTER.type(), "1"), FLUSH, "false").contains("single"));
        }
    }

    @Test
    void trueInServerPropertiesBecomesTheClusterDefaultAtLevel4() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(FLUSH, "true"), 4, "a")) {
            assertEquals("true", fixture.configs(CLUSTER).get(FLUSH));
        }
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(FLUSH, "true"), 0, "a")) {
            assertEquals("", fixture.update(FEATURE, 3, UpgradeType.UPGRADE, false));
            assertFalse(fixture.configs(CLUSTER).containsKey(FLUSH));
            assertEquals("", fixture.update(FEATURE, 4, UpgradeType.UPGRADE, false));
            assertEquals("true", fixture.configs(CLUSTER).get(FLUSH));
        }
    }

    @Test
    void aBrokerWithoutLevel4KeepsTheClusterBelowIt() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(), 1, "a")) {
            fixture.startOld(2, "b");
            assertTrue(fixture.update(FEATURE, 4, UpgradeType.UPGRADE, false).contains("this level: broker 2"));
        }
    }

    @Test
    void raisingTheLevelRepeatsTheSettingOfEveryTopicForNodesThatMissedIt() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(), 3, "a")) {
            fixture.createTopic(List.of(1), Map.of(FLUSH, "false"));
            assertEquals("", fixture.creationRefusal("u", List.of(1), Map.of()));
            FeatureControlManager features = new FeatureControlManager.Builder()
                .setQuorumFeatures(new QuorumFeatures(0, QuorumFeatures.defaultSupportedFeatureMap(true), List.of(0)))
                .build();
            features.replay(new FeatureLevelRecord().setName(MetadataVersion.FEATURE_NAME)
                .setFeatureLevel(MetadataVersion.latestTesting().featureLevel()));
            features.replay(new FeatureLevelRecord().setName(FEATURE).setFeatureLevel((short) 3));
            QuorumController controller = fixture.controller;
            ControllerResult<ApiError> raise = controller.appendReadEvent("raise", OptionalLong.empty(), () ->
                new RackspanLevel(features, controller.configurationControl(),
                    controller.replicationControl(), controller.clusterControl())
                    .update(Map.of(FEATURE, (short) 4), false, () -> ControllerResult.of(List.of(), ApiError.NONE)))
                .get();
            assertEquals(List.of("t=false", "u=null"), raise.records().stream()
                .map(each -> (ConfigRecord) each.message())
                .map(record -> record.resourceName() + "=" + record.value()).sorted().toList());
        }
    }
}
