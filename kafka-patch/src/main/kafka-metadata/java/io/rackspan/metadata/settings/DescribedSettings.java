// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

import io.rackspan.common.Degrade;
import io.rackspan.metadata.Flushing;
import io.rackspan.metadata.LevelSettings;

import java.util.Map;
import java.util.Properties;
import java.util.Set;

/**
 * Translates between stored settings and the ones that tools describe and write back.
 *
 * <p>A degrade is stored as a lowered min.insync.racks next to min.insync.racks.degrade. It is described differently,
 * so that a tool that manages topics declaratively has nothing to undo: min.insync.racks keeps its declared value and
 * source, and the degrade is not one of the topic's own settings. Settings without a value are described as empty.
 */
public final class DescribedSettings {

    private static final Set<String> MAY_BE_EMPTY = Set.of(LevelSettings.ACTION, Degrade.NAME, Flushing.NAME);

    private DescribedSettings() { }

    /** The topic's own settings as they were declared, without a degrade. */
    public static Properties declared(Properties stored) {
        Degrade degrade = Degrade.of(stored.getProperty(Degrade.NAME));
        if (degrade == null) {
            return stored;
        }
        Properties declared = new Properties();
        declared.putAll(stored);
        declared.remove(Degrade.NAME);
        if (degrade.from().isEmpty()) {
            declared.remove(LevelSettings.MIN_RACKS);
        } else {
            declared.put(LevelSettings.MIN_RACKS, degrade.from());
        }
        return declared;
    }

    /** The values to describe: the declared ones, and the degrade for information. */
    public static Properties values(Properties stored) {
        Properties values = declared(stored);
        if (values != stored) {
            values.put(Degrade.NAME, stored.getProperty(Degrade.NAME));
        }
        return values;
    }

    /**
     * The value to store for a requested one, or null for none. An empty value is never stored, because nodes of an
     * older build would fail on it. A topic that is created from the description of a degraded one is not degraded.
     */
    public static String toStore(String name, String value, boolean isNewTopic) {
        if (value == null || !MAY_BE_EMPTY.contains(name)) {
            return value;
        }
        return value.isBlank() || isNewTopic && Degrade.of(value) != null ? null : value;
    }

    /**
     * Checks a setting that an AlterConfigs request removes by not naming it.
     *
     * @param current the settings of the resource before the request
     */
    public static ApiError checkOmitted(ConfigRecord removal, Map<String, String> current) {
        if (!removesRequiredRacks(removal, current)) {
            return ApiError.NONE;
        }
        return new ApiError(Errors.INVALID_CONFIG, "This AlterConfigs request replaces all cluster defaults and would "
            + "remove " + LevelSettings.MIN_RACKS + "=" + current.get(removal.name()).trim() + ". Include that "
            + "setting, or set it to 1 if racks are no longer required.");
    }

    /** Checks a setting that a request names. Tools delete the settings that they do not know. */
    public static ApiError checkNamed(ConfigRecord change, Map<String, String> current) {
        if (!removesRequiredRacks(change, current)) {
            return ApiError.NONE;
        }
        return new ApiError(Errors.INVALID_CONFIG, "The cluster default " + LevelSettings.MIN_RACKS + "="
            + current.get(change.name()).trim() + " cannot be removed. Set it to 1 if racks are no longer required.");
    }

    private static boolean removesRequiredRacks(ConfigRecord change, Map<String, String> current) {
        return change.value() == null && change.name().equals(LevelSettings.MIN_RACKS)
            && change.resourceType() == ConfigResource.Type.BROKER.id() && change.resourceName().isEmpty()
            && LevelSettings.needsLevel(change.name(), current.get(change.name()));
    }
}
