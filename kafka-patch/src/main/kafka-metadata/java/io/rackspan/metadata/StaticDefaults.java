// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData.Feature;
import org.apache.kafka.common.protocol.ApiMessage;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * The values in a node's server.properties that protect records, and so must not be ignored. Only a cluster default is
 * enforced, so such a value becomes one when the cluster is new or reaches the value's level, and otherwise stops its
 * node. The other settings of {@link LevelSettings#DEFAULTS} are strictest at their built-in defaults.
 *
 * <p>A broker registers each value as the highest version of a feature, which every controller stores. The active
 * controller therefore knows it right after a failover, and while the broker is down.
 */
public final class StaticDefaults {

    public static final List<String> NAMES = List.of(LevelSettings.MIN_RACKS, LevelSettings.STRICT, Flushing.NAME);
    private static final String FEATURE_PREFIX = "rackspan.static.";

    private StaticDefaults() {
    }

    /** The protecting values, by name, among those that a function looks up. It returns null for a missing one. */
    public static SortedMap<String, String> in(Function<String, ?> serverProperties) {
        SortedMap<String, String> found = new TreeMap<>();
        for (String name : NAMES) {
            String value = Objects.toString(serverProperties.apply(name), "").trim();
            if (LevelSettings.needsLevel(name, value)) {
                found.put(name, value);
            }
        }
        return found;
    }

    /** Those of the values that this level enforces. */
    public static SortedMap<String, String> at(short level, Map<String, String> values) {
        SortedMap<String, String> enforced = new TreeMap<>(values);
        enforced.entrySet().removeIf(value -> LevelSettings.firstLevel(value.getKey(), value.getValue()) > level);
        return enforced;
    }

    /** The values that a broker has registered, given the highest version of each feature or 0. */
    public static SortedMap<String, String> registered(ToIntFunction<String> maxVersion) {
        return in(name -> {
            int version = maxVersion.applyAsInt(FEATURE_PREFIX + name);
            return name.equals(LevelSettings.MIN_RACKS) ? String.valueOf(version) : String.valueOf(version > 0);
        });
    }

    public static SortedMap<String, String> of(BrokerRegistrationRequestData request) {
        return registered(feature -> Optional.ofNullable(request.features().find(feature))
            .map(Feature::maxSupportedVersion).orElse((short) 0));
    }

    /** Adds a broker's values if the request is its registration. */
    public static void addTo(ApiMessage request, Map<String, ?> serverProperties) {
        if (request instanceof BrokerRegistrationRequestData registration) {
            in(serverProperties::get).forEach((name, value) -> registration.features().add(new Feature()
                .setName(FEATURE_PREFIX + name)
                .setMaxSupportedVersion((short) Math.min(Short.MAX_VALUE, Math.max(1, LevelSettings.number(value))))));
        }
    }
}
