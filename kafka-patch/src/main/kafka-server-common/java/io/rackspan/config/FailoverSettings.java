// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import java.util.Map;

/**
 * The values of {@link FailoverConfigs} on one node, or on several together.
 *
 * @param timeoutMs the silence after which a broker can be fenced early
 */
public record FailoverSettings(boolean fencesEarly, boolean handsOver, int timeoutMs) {

    public static final FailoverSettings DEFAULT = of(Map.of());
    public static final FailoverSettings OFF = new FailoverSettings(false, false, FailoverConfigs.MIN_TIMEOUT_MS);

    /** The settings in a node's configuration, with defaults for those that are missing. */
    public static FailoverSettings of(Map<String, ?> configuration) {
        Map<String, Object> values = FailoverConfigs.CONFIG_DEF.parse(configuration);
        return new FailoverSettings((Boolean) values.get(FailoverConfigs.FENCING_ENABLE),
            (Boolean) values.get(FailoverConfigs.HANDOVER_ENABLE),
            (Integer) values.get(FailoverConfigs.FENCING_TIMEOUT_MS));
    }

    public boolean isOff() {
        return !fencesEarly && !handsOver;
    }

    /** The more cautious of each setting. */
    public FailoverSettings and(FailoverSettings other) {
        return new FailoverSettings(fencesEarly && other.fencesEarly, handsOver && other.handsOver,
            Math.max(timeoutMs, other.timeoutMs));
    }
}
