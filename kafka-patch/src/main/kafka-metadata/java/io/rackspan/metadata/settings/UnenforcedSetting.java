// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.ConfigurationsImage;

import io.rackspan.common.RackspanVersion;
import io.rackspan.common.Rule;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.NodeSettings;
import io.rackspan.metadata.RackRules;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A value of one of Rackspan's settings that is stored or in server.properties, but not enforced. Above level 0 only
 * topic values and cluster defaults are enforced. At level 0 none is, and flush.before.ack=true needs level 4.
 *
 * @param isStatic true for a value in server.properties
 * @param text     names the value, the cause and the remedy
 */
public record UnenforcedSetting(String name, boolean isStatic, String text) {

    /** Starts the documentation of a described setting that is not enforced. The text follows. */
    public static final String MARK = "Not enforced: ";

    /** All values that a node does not enforce: its own, and shared ones that need a higher level. */
    public static List<UnenforcedSetting> all(NodeSettings node, ConfigurationsImage configs, RackRules rules) {
        List<UnenforcedSetting> found = new ArrayList<>();
        new TreeMap<>(node.dynamicValues(configs)).forEach((name, value) ->
            ofBroker(node.nodeId(), name, value, rules).ifPresent(found::add));
        new TreeMap<>(node.staticValues()).forEach((name, value) ->
            ofServerProperties(node.nodeId(), name, value, rules).ifPresent(found::add));
        if (!Rule.DURABLE_ACKS.isAvailable(rules.level())) {
            configs.resourceData().forEach((resource, config) -> {
                if (resource.type() == ConfigResource.Type.TOPIC || resource.isDefault()) {
                    config.data().forEach((name, value) ->
                        ofShared(resource, name, value, rules).ifPresent(found::add));
                }
            });
        }
        return found;
    }

    /** Checks a topic's value or a cluster default. */
    static Optional<UnenforcedSetting> ofShared(ConfigResource resource, String name, String value, RackRules rules) {
        return aboveLevel(name, value, false, "of " + LevelSettings.words(resource), rules);
    }

    /** Checks a dynamic value of one broker. */
    static Optional<UnenforcedSetting> ofBroker(int id, String name, String value, RackRules rules) {
        String place = "of broker " + id;
        return rules.level() == 0 || LevelSettings.isAbove(rules.level(), name, value)
            ? aboveLevel(name, value, false, place, rules) : besideClusterDefault(name, value, false, place, rules);
    }

    /** Checks a value in server.properties. A cluster default may override one that asks for no more than it. */
    static Optional<UnenforcedSetting> ofServerProperties(int id, String name, String value, RackRules rules) {
        String place = "in server.properties of node " + id;
        if (rules.level() == 0 || LevelSettings.isAbove(rules.level(), name, value)) {
            return aboveLevel(name, value, true, place, rules);
        }
        boolean isCovered = name.equals(LevelSettings.MIN_RACKS) ? LevelSettings.number(value) <= rules.minRacks()
            : LevelSettings.areEqual(name, value, LevelSettings.DEFAULTS.get(name));
        return isCovered ? Optional.empty() : besideClusterDefault(name, value, true, place, rules);
    }

    private static Optional<UnenforcedSetting> aboveLevel(String name, String value, boolean isStatic, String place,
                                                          RackRules rules) {
        if (!LevelSettings.DEFAULTS.containsKey(name) || !LevelSettings.isAbove(rules.level(), name, value)) {
            return Optional.empty();
        }
        return Optional.of(new UnenforcedSetting(name, isStatic, name + "=" + value + " " + place
            + " is not enforced, because " + RackspanVersion.FEATURE_NAME + " is at level " + rules.level() + ". "
            + RackspanVersion.howToRaise()));
    }

    private static Optional<UnenforcedSetting> besideClusterDefault(String name, String value, boolean isStatic,
                                                                    String place, RackRules rules) {
        String inForce = rules.clusterDefault(name, LevelSettings.DEFAULTS.get(name));
        if (value.isBlank() || LevelSettings.areEqual(name, value, inForce)) {
            return Optional.empty();
        }
        return Optional.of(new UnenforcedSetting(name, isStatic, name + "=" + value + " " + place
            + " is not enforced, because only the cluster default applies, which is "
            + (inForce.isEmpty() ? "empty" : inForce) + ". Remove the value, "
            + "or set it with kafka-configs.sh --bootstrap-server HOST:PORT --entity-type brokers --entity-default "
            + "--alter --add-config " + name + "=" + value + "."));
    }
}
