// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The node settings of level 3, all of which can be changed while a node runs, as a cluster default or for one node.
 *
 * <p>Every setting in the definitions below is dynamic. A broker's {@code KafkaConfig} always returns the current
 * value, so code keeps the configuration and calls {@code config.getBoolean(NAME)} at each use, instead of keeping the
 * value.
 */
public final class DynamicSettings {

    private static final Map<String, ConfigDef.ConfigKey> KEYS =
        Stream.of(PipeliningConfigs.CONFIG_DEF, EarlyRemovalConfigs.CONFIG_DEF, FailoverConfigs.CONFIG_DEF,
                ReserveConfigs.CONFIG_DEF)
            .flatMap(definition -> definition.configKeys().values().stream())
            .collect(Collectors.toUnmodifiableMap(key -> key.name, key -> key));

    public static final Set<String> NAMES = KEYS.keySet();

    private DynamicSettings() {
    }

    /**
     * Checks the changed values. Kafka leaves that to the brokers, which a request to a controller does not pass.
     *
     * @throws ConfigException if one is invalid
     */
    public static void validate(Map<String, String> values, Map<String, String> before) {
        values.forEach((name, value) -> {
            if (NAMES.contains(name) && value != null && !value.equals(before.get(name))) {
                parse(name, value);
            }
        });
    }

    /** The values of a node. As on a broker, an invalid value that an earlier release has stored does not count. */
    public static Map<String, Object> resolve(Map<String, ?> serverProperties, Map<String, String> clusterDefaults,
                                              Map<String, String> own) {
        Map<String, Object> values = new HashMap<>();
        for (String name : NAMES) {
            Stream.<Object>of(own.get(name), clusterDefaults.get(name), serverProperties.get(name))
                .filter(value -> value != null && isValid(name, value))
                .findFirst().ifPresent(value -> values.put(name, value));
        }
        return values;
    }

    private static boolean isValid(String name, Object value) {
        try {
            parse(name, value);
            return true;
        } catch (ConfigException e) {
            return false;
        }
    }

    private static void parse(String name, Object value) {
        new ConfigDef().define(KEYS.get(name)).parse(Map.of(name, value));
    }
}
