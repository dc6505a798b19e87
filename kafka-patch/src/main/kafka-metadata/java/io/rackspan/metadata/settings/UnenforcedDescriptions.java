// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

import io.rackspan.metadata.Flushing;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.NodeSettings;
import io.rackspan.metadata.RackRules;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Makes a DescribeConfigs response show which values are not enforced. Their documentation starts with
 * {@link UnenforcedSetting#MARK}, whether or not the client asked for documentation. A topic that would inherit such a
 * value from the responding broker is described with the value in force instead.
 */
public final class UnenforcedDescriptions {

    private UnenforcedDescriptions() { }

    /** The texts of the marked settings in a description that a client has received. */
    public static List<String> notesIn(Config config) {
        return config.entries().stream().map(ConfigEntry::documentation)
            .filter(text -> text != null && text.startsWith(UnenforcedSetting.MARK))
            .map(text -> text.substring(UnenforcedSetting.MARK.length())).sorted().toList();
    }

    /** Amends the described settings of one resource. {@code rules} is null for a mocked metadata cache. */
    public static void mark(DescribeConfigsResult described, RackRules rules, Supplier<NodeSettings> node) {
        ConfigResource.Type type = ConfigResource.Type.forId(described.resourceType());
        if (rules == null || type != ConfigResource.Type.TOPIC && type != ConfigResource.Type.BROKER) {
            return;
        }
        ConfigResource resource = new ConfigResource(type, described.resourceName());
        for (DescribeConfigsResourceResult entry : described.configs()) {
            if (LevelSettings.DEFAULTS.containsKey(entry.name()) && entry.value() != null) {
                mark(resource, entry, node.get(), rules);
            }
        }
    }

    private static void mark(ConfigResource resource, DescribeConfigsResourceResult entry, NodeSettings node,
                             RackRules rules) {
        String name = entry.name();
        ConfigSource source = ConfigSource.forId(entry.configSource());
        Optional<UnenforcedSetting> found = switch (source) {
            case TOPIC_CONFIG -> UnenforcedSetting.ofShared(resource, name, entry.value(), rules);
            case DYNAMIC_DEFAULT_BROKER_CONFIG ->
                UnenforcedSetting.ofShared(RackRules.CLUSTER_DEFAULT, name, entry.value(), rules);
            case DYNAMIC_BROKER_CONFIG -> UnenforcedSetting.ofBroker(node.nodeId(), name, entry.value(), rules);
            case STATIC_BROKER_CONFIG -> ofServerProperties(node, name, rules);
            default -> Optional.empty();
        };
        if (resource.type() == ConfigResource.Type.BROKER && !resource.isDefault()) {
            // A dynamic value hides the one in server.properties.
            found = found.or(() -> ofServerProperties(node, name, rules));
        }
        found.ifPresent(setting -> entry.setDocumentation(UnenforcedSetting.MARK + setting.text()));
        boolean isOfNode = source == ConfigSource.DYNAMIC_BROKER_CONFIG || source == ConfigSource.STATIC_BROKER_CONFIG;
        if (source == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG && name.equals(Flushing.NAME)) {
            // Logs do not read this setting, so the configuration of a log lacks the cluster default.
            entry.setValue(rules.clusterDefault(name, entry.value()));
        }
        if (resource.type() != ConfigResource.Type.TOPIC || !isOfNode) {
            return;
        }
        if (found.isPresent()) {
            describeValueInForce(entry, rules);
        } else {
            // In an unversioned cluster, the node's own value is in force.
            entry.setValue(rules.clusterDefault(name, entry.value()));
        }
    }

    /** Does not use the described value, because a topic's min.insync.racks never shows the static one. */
    private static Optional<UnenforcedSetting> ofServerProperties(NodeSettings node, String name, RackRules rules) {
        return Optional.ofNullable(node.staticValues().get(name))
            .flatMap(value -> UnenforcedSetting.ofServerProperties(node.nodeId(), name, value, rules));
    }

    private static void describeValueInForce(DescribeConfigsResourceResult entry, RackRules rules) {
        String clusterDefault = rules.clusterDefault(entry.name(), null);
        if (clusterDefault != null) {
            entry.setValue(clusterDefault).setConfigSource(ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG.id());
        } else {
            String unset = entry.name().equals(LevelSettings.ACTION) ? "" : LevelSettings.DEFAULTS.get(entry.name());
            entry.setValue(unset).setConfigSource(ConfigSource.DEFAULT_CONFIG.id());
        }
    }
}
