// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.server.config.DynamicBrokerConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class DynamicSettingsTest {

    @Test
    void everySettingHasClusterDefault() {
        Map<String, String> modes = DynamicBrokerConfig.dynamicConfigUpdateModes();
        DynamicSettings.NAMES.forEach(name -> assertEquals("cluster-wide", modes.get(name), name));
    }

    @ParameterizedTest
    @CsvSource({"produce.read.ahead.enable, off", "replica.fetch.stream.min.rtt.ms, -1",
        "replica.early.removal.lag.ms, 49", "broker.early.fencing.timeout.ms, 1s"})
    void invalidValueIsRejectedUnlessItIsStored(String name, String value) {
        Map<String, String> values = Map.of(name, value);
        ConfigException error = assertThrows(ConfigException.class, () -> DynamicSettings.validate(values, Map.of()));
        assertTrue(error.getMessage().contains(name) && error.getMessage().contains(value), error.getMessage());
        assertDoesNotThrow(() -> DynamicSettings.validate(values, values));
    }

    @ParameterizedTest
    @CsvSource({",,, 1000", "2000,,, 2000", "2000, 3000,, 3000", "2000, 3000, 1500, 1500", "2000, 3000, 7, 3000"})
    void mostSpecificValidValueApplies(String file, String cluster, String own, int expected) {
        Map<String, Object> values = DynamicSettings.resolve(timeout(file), timeout(cluster), timeout(own));
        assertEquals(expected, FailoverSettings.of(values).timeoutMs());
    }

    private static Map<String, String> timeout(String value) {
        return value == null ? Map.of() : Map.of(FailoverConfigs.FENCING_TIMEOUT_MS, value);
    }
}
