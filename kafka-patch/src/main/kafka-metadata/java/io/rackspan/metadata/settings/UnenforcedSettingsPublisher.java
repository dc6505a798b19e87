// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.metadata.NodeSettings;
import io.rackspan.metadata.RackRules;

import java.util.List;
import java.util.Set;

/**
 * Counts the values that a node does not enforce in a gauge, and logs each stored one once. Those in server.properties
 * are logged by {@link StaticSettingsWarning}.
 */
public final class UnenforcedSettingsPublisher implements MetadataPublisher {

    static final String GAUGE = "UnenforcedSettingCount";

    private static final Logger LOG = LoggerFactory.getLogger(UnenforcedSettingsPublisher.class);

    private final NodeSettings node;
    private final KafkaMetricsGroup group;
    private volatile Set<UnenforcedSetting> unenforced = Set.of();

    private UnenforcedSettingsPublisher(NodeSettings node, KafkaMetricsGroup group) {
        this.node = node;
        this.group = group;
        group.newGauge(GAUGE, () -> unenforced.size());
    }

    public static UnenforcedSettingsPublisher ofBroker(NodeSettings node) {
        return new UnenforcedSettingsPublisher(node, new KafkaMetricsGroup("kafka.server", "ReplicaManager"));
    }

    public static UnenforcedSettingsPublisher ofController(NodeSettings node) {
        return new UnenforcedSettingsPublisher(node, new KafkaMetricsGroup("kafka.controller", "KafkaController"));
    }

    @Override
    public String name() {
        return "UnenforcedSettingsPublisher";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        if (delta.configsDelta() == null && delta.featuresDelta() == null) {
            return;
        }
        RackRules rules = RackRules.NONE.updated(image.features(), image.configs(), node);
        List<UnenforcedSetting> found = UnenforcedSetting.all(node, image.configs(), rules);
        for (UnenforcedSetting setting : found) {
            if (!setting.isStatic() && !unenforced.contains(setting)) {
                LOG.warn("{}", setting.text());
            }
        }
        unenforced = Set.copyOf(found);
    }

    @Override
    public void close() {
        group.removeMetric(GAUGE);
    }
}
