// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.metadata.ControllerRegistration;
import org.apache.kafka.metadata.VersionRange;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the controllers that would allow unclean elections by default if they became active. A controller whose
 * server.properties allows them lists a feature in its registration, which is never finalized.
 */
public final class UncleanControllers {

    private static final String FEATURE = "rackspan.unclean.default";
    private static final String SETTING = TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG;

    private UncleanControllers() {
    }

    /** The features that a controller with this server.properties registers. */
    public static Map<String, VersionRange> features(Map<String, VersionRange> supported, Map<String, ?> properties) {
        Map<String, VersionRange> all = new HashMap<>(supported);
        if (isTrue(properties.get(SETTING))) {
            all.put(FEATURE, VersionRange.of(0, 1));
        }
        return all;
    }

    /** @param settings returns the dynamic settings of a resource, which take precedence */
    public static boolean includes(ControllerRegistration controller,
                                   Function<ConfigResource, Map<String, String>> settings) {
        return Stream.of(String.valueOf(controller.id()), "")
            .map(name -> settings.apply(new ConfigResource(ConfigResource.Type.BROKER, name)).get(SETTING))
            .filter(Objects::nonNull).findFirst().map(UncleanControllers::isTrue)
            .orElse(controller.supportedFeatures().containsKey(FEATURE));
    }

    private static boolean isTrue(Object value) {
        return Boolean.parseBoolean(String.valueOf(value).trim());
    }
}
