// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import io.rackspan.common.Rule;

import java.util.HashMap;
import java.util.Map;

/**
 * The topics whose replicas confirm only flushed records. Brokers and tools both ask here. Immutable.
 *
 * <p>A topic's own flush.before.ack decides first. An internal topic without one is flushed once any topic is, because
 * it stores that topic's commits. Other topics follow the cluster default, and without one they are flushed if they
 * require racks, ignoring a degrade.
 */
public final class Flushing {

    public static final String NAME = "flush.before.ack";

    static final Flushing NONE = new Flushing(false, Map.of());

    private final boolean byDefault;
    private final Map<String, Boolean> byTopic;
    private final boolean isAny;

    private Flushing(boolean byDefault, Map<String, Boolean> byTopic) {
        this.byDefault = byDefault;
        this.byTopic = byTopic;
        this.isAny = byDefault || byTopic.containsValue(true);
    }

    /** @param topics the stored settings of each topic that has any */
    public static Flushing of(short level, Map<String, Map<String, String>> topics, Map<String, String> defaults) {
        if (!Rule.DURABLE_ACKS.isAvailable(level)) {
            return NONE;
        }
        Map<String, Boolean> byTopic = new HashMap<>();
        topics.forEach((topic, own) -> {
            boolean isFlushed = bySettings(own, defaults);
            if (isFlushed || isOff(own.get(NAME)) || !InternalTopics.contains(topic)) {
                byTopic.put(topic, isFlushed);
            }
        });
        return new Flushing(bySettings(Map.of(), defaults), byTopic);
    }

    private static boolean bySettings(Map<String, String> own, Map<String, String> defaults) {
        String value = isOn(own.get(NAME)) || isOff(own.get(NAME)) ? own.get(NAME) : defaults.get(NAME);
        return isOn(value) || !isOff(value) && RackRules.declaredRacks(own, defaults) > 1;
    }

    public static boolean isOn(String value) {
        return value != null && value.trim().equalsIgnoreCase("true");
    }

    public static boolean isOff(String value) {
        return value != null && value.trim().equalsIgnoreCase("false");
    }

    public boolean includes(String topic) {
        if (!isAny) {
            return false;
        }
        Boolean own = byTopic.get(topic);
        return own != null ? own : byDefault || InternalTopics.contains(topic);
    }

    /** True if some topic is flushed, or a new one would be. */
    public boolean includesAny() {
        return isAny;
    }
}
