// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData.Listener;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.MetadataVersion;

import org.junit.jupiter.api.Test;

import io.rackspan.metadata.StaticDefaults;
import io.rackspan.metadata.settings.StaticDefaultsCheck;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A value in server.properties that protects records is enforced, or its node does not start. */
final class StaticDefaultsTest {

    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final String RACKS = "min.insync.racks";
    private static final String STRICT = "min.insync.racks.strict.placement";
    private static final String FEATURE = "rackspan.version";
    private static final Map<String, Object> BOTH = Map.of(RACKS, "2", STRICT, "true");

    private static void register(ControllerFixture fixture, int broker, Map<String, ?> file) throws Exception {
        BrokerRegistrationRequestData request = new BrokerRegistrationRequestData().setBrokerId(broker).setRack("c")
            .setClusterId(fixture.controller.clusterId()).setIncarnationId(Uuid.randomUuid())
            .setLogDirs(fixture.disksOf(broker))
            .setFeatures(QuorumControllerIntegrationTestUtils.brokerFeaturesPlusFeatureVersions(
                MetadataVersion.MINIMUM_VERSION, MetadataVersion.latestTesting(),
                Map.of(EligibleLeaderReplicasVersion.FEATURE_NAME, (short) 1, FEATURE, (short) 3)));
        request.listeners().add(new Listener().setName("PLAINTEXT").setHost("localhost").setPort(9092 + broker));
        StaticDefaults.addTo(request, file);
        fixture.controller.registerBroker(
            ControllerRequestContextUtil.anonymousContextFor(ApiKeys.BROKER_REGISTRATION), request).get();
    }

    private static Map<String, String> defaults(ControllerFixture fixture) throws Exception {
        Map<String, String> found = new HashMap<>(fixture.configs(CLUSTER));
        found.keySet().retainAll(BOTH.keySet());
        return found;
    }

    @Test
    void aNewClusterTakesTheValuesOfItsControllerOrOfABroker() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(BOTH, 3, "a")) {
            assertEquals(BOTH, defaults(fixture));
        }
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(), 3, "a")) {
            register(fixture, 2, BOTH);
            assertEquals(BOTH, defaults(fixture));
            register(fixture, 4, Map.of(RACKS, "3"));
            register(fixture, 5, BOTH);
            assertEquals("3", defaults(fixture).get(RACKS));
            fixture.alter(CLUSTER, RACKS, "1");
            register(fixture, 3, BOTH);
            assertEquals("1", defaults(fixture).get(RACKS), "the operator's default stays");
        }
    }

    @Test
    void aBrokerChangesNoDefaultOfExistingTopics() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(), 3, "a")) {
            fixture.createTopic(List.of(1), Map.of());
            register(fixture, 2, BOTH);
            assertEquals(Map.of(), defaults(fixture));
            assertTrue(fixture.refusal(new ConfigResource(CLUSTER.type(), "1"), STRICT, "true").contains("single"));
        }
    }

    @Test
    void leavingLevel0TakesTheStrictestValuesOfTheBrokersIfTopicsCanMeetThem() throws Exception {
        try (ControllerFixture fixture = ControllerFixture.withBrokers(Map.of(), 0, "a", "b")) {
            register(fixture, 3, BOTH);
            register(fixture, 4, Map.of(RACKS, "3"));
            assertEquals(Map.of(), defaults(fixture));
            fixture.createTopic(List.of(1, 2), Map.of());
            String refusal = fixture.update(FEATURE, 3, UpgradeType.UPGRADE, false);
            assertTrue(refusal.contains("The server.properties of broker 4 sets min.insync.racks=3"), refusal);
            fixture.deleteTopic();
            assertEquals("", fixture.update(FEATURE, 3, UpgradeType.UPGRADE, false));
            assertEquals(Map.of(RACKS, "3", STRICT, "true"), defaults(fixture));
        }
    }

    private static MetadataImage image(int level, String racks) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new FeatureLevelRecord().setName(FEATURE).setFeatureLevel((short) level));
        delta.replay(new ConfigRecord().setResourceType(CLUSTER.type().id()).setResourceName("").setName(RACKS)
            .setValue(racks));
        return delta.apply(MetadataProvenance.EMPTY);
    }

    private static void run(Map<String, ?> file, MetadataImage... images) {
        StaticDefaultsCheck check = new StaticDefaultsCheck(file, IllegalStateException::new);
        List.of(images).forEach(image -> check.onMetadataUpdate(null, image, null));
    }

    @Test
    void aNodeStopsOnlyAtItsStartAndOnlyWithoutAClusterDefault() {
        Map<String, String> racks = Map.of(RACKS, "2");
        assertTrue(assertThrows(IllegalStateException.class, () -> run(racks, image(1, null))).getMessage()
            .contains("--add-config min.insync.racks=2."));
        assertThrows(IllegalStateException.class, () -> run(BOTH, image(3, "2")));
        run(racks, image(3, "1"), image(3, null));
        run(BOTH, image(0, null), image(3, null));
        run(Map.of(RACKS, "1", STRICT, "false", "acks.all.scope", "min.insync.replicas"), image(3, null));
    }
}
