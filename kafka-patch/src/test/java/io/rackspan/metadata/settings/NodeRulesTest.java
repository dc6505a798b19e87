// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.utils.LogCaptureAppender;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

import com.yammer.metrics.core.Gauge;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.NodeSettings;
import io.rackspan.metadata.RackRules;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The values that broker 7 enforces, and how it shows the others. Its server.properties has min.insync.racks=2. */
final class NodeRulesTest {

    private static final String RACKS = LevelSettings.MIN_RACKS;
    private static final String SCOPE = LevelSettings.SCOPE;
    private static final String QUORUM = "min.insync.replicas";
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");
    private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "7");
    private static final ConfigResource CLUSTER = RackRules.CLUSTER_DEFAULT;

    private final NodeSettings node = new NodeSettings(7, Map.of(RACKS, " 2", LevelSettings.ACTION, ""));
    private final UnenforcedSettingsPublisher publisher = UnenforcedSettingsPublisher.ofBroker(node);
    private MetadataImage image = MetadataImage.EMPTY;
    private RackRules rules = RackRules.NONE;

    @AfterEach
    void removeGauge() {
        publisher.close();
    }

    private void publish(ApiMessage record) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
        delta.replay(record);
        image = delta.apply(MetadataProvenance.EMPTY);
        rules = rules.updated(image.features(), image.configs(), node);
        publisher.onMetadataUpdate(delta, image, null);
    }

    private void level(int level) {
        publish(new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) level));
    }

    private void set(ConfigResource resource, String name, String value) {
        publish(new ConfigRecord().setResourceType(resource.type().id()).setResourceName(resource.name())
            .setName(name).setValue(value));
    }

    private static Object gauge() {
        return KafkaYammerMetrics.defaultRegistry().allMetrics().entrySet().stream()
            .filter(metric -> metric.getKey().getMBeanName()
                .equals("kafka.server:type=ReplicaManager,name=UnenforcedSettingCount"))
            .map(metric -> ((Gauge<?>) metric.getValue()).value()).findFirst().orElseThrow();
    }

    private DescribeConfigsResourceResult described(ConfigResource resource, String name, String value,
                                                    ConfigSource source) {
        DescribeConfigsResourceResult entry = new DescribeConfigsResourceResult().setName(name).setValue(value)
            .setConfigSource(source.id()).setDocumentation(null);
        UnenforcedDescriptions.mark(new DescribeConfigsResult().setResourceType(resource.type().id())
            .setResourceName(resource.name()).setConfigs(List.of(entry)), rules, () -> node);
        return entry;
    }

    @Test
    void valuesThatLevel0AcceptsEnforceNothing() {
        set(TOPIC, RACKS, "1");
        set(CLUSTER, SCOPE, "isr");
        assertSame(RackRules.NONE, rules);
        assertEquals(1, gauge());
        try (LogCaptureAppender log = LogCaptureAppender.createAndRegister(UnenforcedSettingsPublisher.class)) {
            set(TOPIC, LevelSettings.ACTION, "reject");
            set(TOPIC, "retention.ms", "1000");
            assertSame(RackRules.NONE, rules);
            assertEquals(2, gauge());
            assertEquals(1, log.getMessages().size());
            assertTrue(log.getMessages().get(0).contains("action=reject of topic t is not enforced"));
        }
    }

    @Test
    void unversionedClusterEnforcesStoredAndStaticValues() {
        set(TOPIC, RACKS, "3");
        assertEquals(List.of(1, 3, 2), List.of((int) rules.level(), rules.minRacks("t"), rules.minRacks("other")));
        assertEquals(0, gauge());
        DescribeConfigsResourceResult inherited = described(TOPIC, RACKS, "1", ConfigSource.STATIC_BROKER_CONFIG);
        assertEquals("2", inherited.value());
        assertNull(inherited.documentation());
        set(CLUSTER, RACKS, "4");
        set(BROKER, SCOPE, QUORUM);
        assertEquals(4, rules.minRacks("other"));
        assertTrue(rules.isQuorumScopeByDefault() && rules.hasQuorumScope());
        assertEquals(Map.of(RACKS, "2", SCOPE, QUORUM, LevelSettings.ACTION, "reject"), rules.unversionedDefaults());
        level(1);
        assertEquals(Map.of(), rules.unversionedDefaults());
        assertEquals(1, gauge(), "the per-broker scope no longer applies");
    }

    @Test
    void topicIsDescribedWithTheValueInForce() {
        for (int level : List.of(0, 2)) {
            level(level);
            DescribeConfigsResourceResult entry = described(TOPIC, RACKS, "1", ConfigSource.STATIC_BROKER_CONFIG);
            assertEquals("1", entry.value());
            assertEquals(ConfigSource.DEFAULT_CONFIG.id(), entry.configSource());
            assertTrue(entry.documentation().startsWith(
                "Not enforced: min.insync.racks=2 in server.properties of node 7 is not enforced, because"));
        }
        set(CLUSTER, SCOPE, QUORUM);
        DescribeConfigsResourceResult entry = described(TOPIC, SCOPE, "isr", ConfigSource.DYNAMIC_BROKER_CONFIG);
        assertEquals(QUORUM, entry.value());
        assertEquals(ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG.id(), entry.configSource());
    }

    @Test
    void staticValueIsReportedUntilTheClusterDefaultCoversIt() {
        level(2);
        set(CLUSTER, RACKS, "1");
        assertEquals(1, gauge());
        assertTrue(described(BROKER, RACKS, "1", ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG).documentation()
            .contains("--add-config min.insync.racks=2"));
        set(CLUSTER, RACKS, "3");
        assertEquals(0, gauge());
        assertNull(described(BROKER, RACKS, "3", ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG).documentation());
    }
}
