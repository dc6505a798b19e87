// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.storage.internals.log.LogConfig;

import io.rackspan.common.Degrade;
import io.rackspan.metadata.settings.DescribedSettings;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Requests of tools that describe, copy, replace and reconcile settings that they do not know. */
final class ManagedSettingsTest extends RecoveringTopic {

    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final String ACTION = "min.insync.replicas.inconsistent.action";

    private Properties stored() throws Exception {
        Properties stored = new Properties();
        stored.putAll(controller.configs(TOPIC));
        return stored;
    }

    private static Map<String, String> allValues(Properties own) {
        Map<String, String> values = new HashMap<>();
        LogConfig.fromProps(Map.of(), own).nonInternalValues().forEach((name, value) -> {
            assertNotNull(value, name);
            values.put(name, ConfigDef.convertToString(value, LogConfig.configType(name).orElseThrow()));
        });
        return values;
    }

    private void degrade(Map<String, String> own) throws Exception {
        controller.alter(CLUSTER, RACKS, "2");
        controller.createTopic(List.of(1, 2, 3), own);
        controller.alter(TOPIC, DEGRADE, "to=1,for=1h,reason=outage");
    }

    private void assertDegradedFrom(String own) throws Exception {
        assertEquals("1", controller.configs(TOPIC).get(RACKS));
        assertEquals(own, Degrade.of(controller.configs(TOPIC).get(DEGRADE)).from());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void everyDescribedDefaultIsAcceptedBackAndNoEmptyValueOfOursIsStored(int level) throws Exception {
        assertEquals("", controller.update("rackspan.version", level, UpgradeType.SAFE_DOWNGRADE, false));
        Map<String, String> described = allValues(new Properties());
        controller.createTopic(List.of(1, 2, 3), described);
        controller.legacyAlter(TOPIC, described);
        controller.alter(TOPIC, ACTION, described.get(ACTION));
        controller.alter(TOPIC, DEGRADE, described.get(DEGRADE));
        assertFalse(stored().containsKey(ACTION) || stored().containsKey(DEGRADE), stored().toString());
    }

    @Test
    void aDegradeIsDescribedButIsNotOneOfTheTopicsOwnSettings() throws Exception {
        degrade(Map.of("retention.ms", "1000"));
        assertEquals(Map.of("retention.ms", "1000"), DescribedSettings.declared(stored()));
        assertEquals(stored().get(DEGRADE), DescribedSettings.values(stored()).get(DEGRADE));
    }

    @Test
    void aRequestThatRepeatsTheDeclaredSettingsLeavesTheDegrade() throws Exception {
        degrade(Map.of(RACKS, "2"));
        controller.alter(TOPIC, RACKS, "2");
        controller.alter(TOPIC, DEGRADE, "");
        controller.alter(TOPIC, DEGRADE, controller.configs(TOPIC).get(DEGRADE));
        controller.legacyAlter(TOPIC, Map.of(RACKS, "2", "retention.ms", "1000"));
        controller.legacyAlter(TOPIC, allValues(DescribedSettings.values(stored())));
        assertDegradedFrom("2");
        assertEquals("1000", controller.configs(TOPIC).get("retention.ms"));
    }

    @Test
    void aTopicCanSwitchBetweenItsOwnValueAndAnEqualDefaultDuringADegrade() throws Exception {
        degrade(Map.of());
        controller.alter(TOPIC, RACKS, "2");
        assertDegradedFrom("2");
        controller.legacyAlter(TOPIC, Map.of());
        assertDegradedFrom("");
    }

    @Test
    void aLegacyRequestForAnotherMinimumEndsTheDegrade() throws Exception {
        degrade(Map.of());
        controller.legacyAlter(TOPIC, Map.of(RACKS, "3", DEGRADE, controller.configs(TOPIC).get(DEGRADE)));
        assertEquals(Map.of(RACKS, "3"), controller.configs(TOPIC));
    }

    @Test
    void aLegacyRequestCannotDropTheClusterDefaultUnlessThatIsOne() throws Exception {
        controller.alter(CLUSTER, RACKS, "2");
        AssertionError rejected =
            assertThrows(AssertionError.class, () -> controller.legacyAlter(CLUSTER, Map.of(REPLICAS, "1")));
        assertTrue(rejected.getMessage().contains("would remove min.insync.racks=2"), rejected.getMessage());
        controller.legacyAlter(CLUSTER, Map.of(REPLICAS, "1", RACKS, "1"));
        controller.legacyAlter(CLUSTER, Map.of(REPLICAS, "1"));
        assertEquals(Map.of(REPLICAS, "1"), controller.configs(CLUSTER));
    }

    @Test
    void theClusterDefaultCannotBeDeletedUnlessItIsOne() throws Exception {
        controller.alter(CLUSTER, RACKS, "2");
        assertEquals("The cluster default min.insync.racks=2 cannot be removed. Set it to 1 if racks are no longer "
            + "required.", controller.refusal(CLUSTER, RACKS, null));
        controller.alter(CLUSTER, RACKS, "1");
        controller.alter(CLUSTER, RACKS, null);
        assertEquals(null, controller.configs(CLUSTER).get(RACKS));
    }
}
