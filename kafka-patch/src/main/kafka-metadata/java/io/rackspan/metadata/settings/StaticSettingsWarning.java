// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.RackRules;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.Map;

/**
 * Logs that a setting in a node's server.properties is not what is in force, as only the metadata log counts: once, and again when what is
 * in force changes. Not thread-safe: one thread publishes metadata.
 */
public final class StaticSettingsWarning {

    private static final Logger LOG = LoggerFactory.getLogger(StaticSettingsWarning.class);

    private final Map<String, String> warnedOf = new HashMap<>();

    /** Returns true if a warning was logged now. */
    public boolean check(Map<String, ?> serverProperties, RackRules rules) {
        boolean warned = false;
        for (Map.Entry<String, String> setting : LevelSettings.DEFAULTS.entrySet()) {
            Object value = serverProperties.get(setting.getKey());
            if (value != null && !value.toString().isBlank())
                warned |= check(setting.getKey(), value.toString().trim(), setting.getValue(), rules);
        }
        return warned;
    }

    private boolean check(String name, String ownValue, String byDefault, RackRules rules) {
        String inForce = rules.clusterDefault(name, byDefault);
        String warning = "";
        if (LevelSettings.isAbove(rules.level(), name, ownValue))
            warning = "has no effect: " + RackspanVersion.FEATURE_NAME + " is at level " + rules.level() + ". " + RackspanVersion.howToRaise();
        else if (rules.level() > 0 && !LevelSettings.areEqual(name, ownValue, inForce))
            warning = "is ignored: the current cluster default is " + (inForce.isEmpty() ? "empty" : inForce) + ". Change it with kafka-configs.sh --bootstrap-server " +
                "HOST:PORT --entity-type brokers --entity-default --alter --add-config " + name + "=" + ownValue + ", or remove the setting from that file.";
        boolean due = !warning.isEmpty() && !warning.equals(warnedOf.get(name));
        if (due)
            LOG.warn("{}={} in server.properties {}", name, ownValue, warning);
        warnedOf.put(name, warning);
        return due;
    }
}
