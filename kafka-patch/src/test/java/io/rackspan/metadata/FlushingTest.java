// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.rackspan.common.Degrade;
import io.rackspan.common.Rule;
import io.rackspan.metadata.settings.UnenforcedDescriptions;
import io.rackspan.metadata.settings.UnenforcedSetting;

import java.time.Instant;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class FlushingTest {

    private static final String FLUSH = Flushing.NAME;
    private static final String RACKS = LevelSettings.MIN_RACKS;
    private static final String OFFSETS = "__consumer_offsets";
    private static final String CLUSTER = "";

    private MetadataImage image = MetadataImage.EMPTY;
    private RackRules rules = RackRules.NONE;

    private void replay(ApiMessage record) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
        delta.replay(record);
        image = delta.apply(MetadataProvenance.EMPTY);
        rules = rules.updated(image.features(), image.configs());
    }

    private void level(int level) {
        replay(new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) level));
    }

    private void set(String topic, String name, String value) {
        ConfigResource.Type type = topic.equals(CLUSTER) ? ConfigResource.Type.BROKER : ConfigResource.Type.TOPIC;
        replay(new ConfigRecord().setResourceType(type.id()).setResourceName(topic).setName(name).setValue(value));
    }

    @ParameterizedTest
    @CsvSource({
        // default racks, default flush, own racks, own flush, the topic, another topic, the internal topics
        " ,      ,  ,      , false, false, false",
        " ,      , 2,      , true,  false, true",
        "2,      ,  ,      , true,  true,  true",
        "2,      , 1,      , false, true,  true",
        " ,      , 2, false, false, false, false",
        "2,      ,  , FALSE, false, true,  true",
        " ,      ,  , true,  true,  false, true",
        "2, false, 3,      , false, false, false",
        "2, false,  , True,  true,  false, true",
        " , true,  1,      , true,  true,  true",
        " , true,   , false, false, true,  true",
        "2, maybe,  ,      , true,  true,  true",
    })
    void theSettingsDecideFromLevel4(String defaultRacks, String defaultFlush, String racks, String flush,
                                     boolean topic, boolean other, boolean internal) {
        set(CLUSTER, RACKS, defaultRacks);
        set(CLUSTER, FLUSH, defaultFlush);
        set("t", RACKS, racks);
        set("t", FLUSH, flush);
        set(OFFSETS, "cleanup.policy", "compact");
        level(4);
        assertEquals(List.of(topic, other), List.of(rules.isFlushed("t"), rules.isFlushed("other")));
        assertEquals(topic, rules.applies(Rule.DURABLE_ACKS, "t"));
        InternalTopics.NAMES.forEach(name -> assertEquals(internal, rules.isFlushed(name), name));
        assertEquals(internal, rules.flushesAny());
        level(3);
        assertFalse(rules.isFlushed("t") || rules.isFlushed(OFFSETS) || rules.flushesAny());
    }

    @Test
    void anInternalTopicOptsOutOnlyByItsOwnSetting() {
        level(4);
        set("t", RACKS, "2");
        set(OFFSETS, RACKS, "1");
        assertTrue(rules.isFlushed(OFFSETS));
        set(OFFSETS, FLUSH, "false");
        assertFalse(rules.isFlushed(OFFSETS));
        assertTrue(rules.isFlushed("__transaction_state"));
    }

    @Test
    void aDegradeChangesNothing() {
        level(4);
        set("t", RACKS, "1");
        set("t", Degrade.NAME, new Degrade(1, "2", Instant.EPOCH, Instant.MAX, "User:a", "test", 1).toString());
        assertTrue(rules.isFlushed("t") && rules.isFlushed(OFFSETS));
    }

    @Test
    void aTopicIsDescribedWithTheClusterDefault() {
        level(4);
        set(CLUSTER, FLUSH, "false");
        DescribeConfigsResourceResult entry = new DescribeConfigsResourceResult().setName(FLUSH).setValue("")
            .setConfigSource(ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG.id());
        UnenforcedDescriptions.mark(new DescribeConfigsResult().setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName("t").setConfigs(List.of(entry)), rules, () -> new NodeSettings(1, Map.of()));
        assertEquals("false", entry.value());
    }

    private List<String> unenforced(Map<String, String> file) {
        return UnenforcedSetting.all(new NodeSettings(1, file), image.configs(), rules).stream()
            .map(UnenforcedSetting::text).toList();
    }

    @Test
    void aValueThatIsNotInForceIsReported() {
        level(3);
        assertTrue(unenforced(Map.of(FLUSH, "true")).get(0).contains("rackspan.version is at level 3"));
        set(CLUSTER, FLUSH, "true"); // A controller of 4.3.1-5 accepts any name.
        assertTrue(unenforced(Map.of()).get(0).startsWith("flush.before.ack=true of the cluster default is not"));
        level(4);
        assertEquals(List.of(), unenforced(Map.of(FLUSH, "TRUE")));
        set(CLUSTER, FLUSH, null);
        assertTrue(unenforced(Map.of(FLUSH, "false")).get(0).contains("cluster default applies, which is empty"));
    }
}
