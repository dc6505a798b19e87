// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.server.fault.FaultHandler;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.StaticDefaults;

import java.util.Map;
import java.util.stream.Collectors;

/**
 * Stops a starting node that has one of the {@link StaticDefaults} while the cluster has no default for that setting. A
 * cluster default overrides the file, as in Kafka, so lowering a minimum in an outage keeps no node from starting.
 * Neither does a level below the value's own, through which an upgrade has to pass.
 */
public final class StaticDefaultsCheck implements MetadataPublisher {

    private final Map<String, ?> serverProperties;
    private final FaultHandler fatal;
    private boolean hasChecked;

    /** Checks the first image of a dedicated controller. */
    public StaticDefaultsCheck(Map<String, ?> serverProperties, FaultHandler fatal) {
        this.serverProperties = serverProperties;
        this.fatal = fatal;
    }

    @Override
    public String name() {
        return "StaticDefaultsCheck";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        if (hasChecked) {
            return;
        }
        hasChecked = true;
        try {
            require(serverProperties, image);
        } catch (ConfigException e) {
            throw fatal.handleFault(e.getMessage());
        }
    }

    /** Throws a ConfigException if the node must not start. A broker's image has to include its registration. */
    public static void require(Map<String, ?> serverProperties, MetadataImage image) {
        short level = RackspanVersion.levelIn(image.features().finalizedVersions());
        Map<String, String> ignored = StaticDefaults.at(level, StaticDefaults.in(serverProperties::get));
        ignored.keySet().removeAll(image.configs().configMapForResource(RackRules.CLUSTER_DEFAULT).keySet());
        if (!ignored.isEmpty()) {
            String values = ignored.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
            throw new ConfigException("This node does not start, because " + values + " in its server.properties "
                + "would not be enforced. Only a cluster default is, and the cluster has none. Remove the value from "
                + "the file, or set it with kafka-configs.sh --bootstrap-server HOST:PORT --entity-type brokers "
                + "--entity-default --alter --add-config " + values + ". If no broker is running, give "
                + "--bootstrap-controller instead.");
        }
    }

    @Override
    public void close() {
        // The interface declares an exception, which javac warns about.
    }
}
