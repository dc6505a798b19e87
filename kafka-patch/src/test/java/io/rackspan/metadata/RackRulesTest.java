// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;

import io.rackspan.common.Degrade;
import io.rackspan.common.Rule;
import io.rackspan.metadata.level.LevelsRead;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RackRulesTest {

    private MetadataImage image = MetadataImage.EMPTY;
    private MetadataDelta delta;
    private RackRules rules = RackRules.NONE;

    private RackRules replay(ApiMessage... records) {
        delta = new MetadataDelta.Builder().setImage(image).build();
        for (ApiMessage record : records)
            delta.replay(record);
        image = delta.apply(MetadataProvenance.EMPTY);
        rules = rules.updated(image.features(), image.configs());
        return rules;
    }

    private static FeatureLevelRecord level(int level) {
        return new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) level);
    }

    private static ConfigRecord racks(ConfigResource.Type type, String name, String value) {
        return new ConfigRecord().setResourceType(type.id()).setResourceName(name).setName("min.insync.racks").setValue(value);
    }

    @Test
    void theTopicsValueWinsOverTheClusterDefaultAndNothingIsInForceAtLevel0() {
        ConfigRecord topic = racks(ConfigResource.Type.TOPIC, "t", " 3 ");
        assertSame(RackRules.NONE, replay(topic, racks(ConfigResource.Type.BROKER, "", "2"), racks(ConfigResource.Type.BROKER, "7", "5")));
        assertEquals(1, rules.minRacks("t"));
        replay(level(1));
        assertEquals(3, rules.minRacks("t"));
        assertEquals(2, rules.minRacks("other"));
        assertEquals(2, rules.minRacks());
        replay(racks(ConfigResource.Type.TOPIC, "t", null));
        assertEquals(2, rules.minRacks("t"));
        assertSame(rules, replay(), "nothing has changed");
        assertSame(RackRules.NONE, replay(level(0)));
    }

    private Set<Rule> applying(String topic) {
        return Stream.of(Rule.values()).filter(rule -> rules.applies(rule, topic)).collect(Collectors.toSet());
    }

    private static ConfigRecord degrade(String topic, String from) {
        Degrade degrade = new Degrade(1, from, Instant.EPOCH, Instant.MAX, "User:a", "test", 1);
        return racks(ConfigResource.Type.TOPIC, topic, degrade.toString()).setName(Degrade.NAME);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void aDegradeChangesTheMinimumAndNoRule(int level) {
        for (String own : List.of("1", "2", "")) {
            image = MetadataImage.EMPTY;
            replay(level(level), racks(ConfigResource.Type.TOPIC, "plain", "1"), own.isEmpty()
                ? racks(ConfigResource.Type.BROKER, "", "2") : racks(ConfigResource.Type.TOPIC, "t", own));
            List<Set<Rule>> before = List.of(applying("t"), applying("plain"));
            replay(racks(ConfigResource.Type.TOPIC, "t", "1"), degrade("t", own));
            assertEquals(1, rules.minRacks("t"));
            assertEquals(before, List.of(applying("t"), applying("plain")), "from '" + own + "'");
        }
    }

    @Test
    void rulesGoByTheLevelAndByTheTopicsThatRequireRacks() {
        Set<Rule> everywhere = Set.of(Rule.ELECTABLE_SETS, Rule.DISK_RESERVE, Rule.STREAM_SUPPORT);
        replay(level(4));
        assertEquals(everywhere, applying("t"));
        replay(racks(ConfigResource.Type.TOPIC, "t", "2"));
        assertEquals(Set.of(Rule.values()), applying("t"));
        assertEquals(EnumSet.complementOf(EnumSet.of(Rule.DUPLICATE_GUARDS, Rule.FETCH_STREAMS, Rule.READ_AHEAD,
            Rule.EARLY_REMOVAL, Rule.RELAY, Rule.RECEIVE_BUFFERS, Rule.EARLY_FAILOVER, Rule.STALE_LEADER, Rule.DURABLE_ACKS)),
            applying("plain"));
        replay(level(3));
        assertEquals(EnumSet.complementOf(EnumSet.of(Rule.DURABLE_ACKS)), applying("t"));
        replay(level(2));
        assertEquals(Set.of(Rule.DUPLICATE_GUARDS, Rule.COORDINATOR_LOOKUP, Rule.ELECTABLE_SETS), applying("t"));
        replay(level(1));
        assertEquals(Set.of(Rule.DUPLICATE_GUARDS, Rule.COORDINATOR_LOOKUP), applying("t"));
        replay(level(0));
        assertEquals(Set.of(), applying("t"));
    }

    @Test
    void theControllerCountsAlike() {
        Map<String, String> topic = Map.of("min.insync.racks", " 3 ");
        Map<String, String> cluster = Map.of("min.insync.racks", "2");
        assertEquals(1, RackRules.minRacks((short) 0, topic, cluster));
        assertEquals(3, RackRules.minRacks((short) 1, topic, cluster));
        assertEquals(2, RackRules.minRacks((short) 1, Map.of(), cluster));
        assertEquals(1, RackRules.minRacks((short) 1, Map.of(), Map.of()));
    }

    @Test
    void aCacheThatIsNoRealOneHasNoRules() {
        assertTrue(RackRules.isOff(null));
        assertSame(RackRules.NONE, RackRules.of(null));
        assertEquals(1, RackRules.minRacks(null, "t"));
    }

    @Test
    void theLevelIsGivenUpWhereItIsLoweredTo0() {
        replay(level(1));
        assertFalse(LevelsRead.isLowered(delta, image));
        replay(racks(ConfigResource.Type.BROKER, "", "1"));
        assertFalse(LevelsRead.isLowered(delta, image));
        replay(level(0));
        assertTrue(LevelsRead.isLowered(delta, image));
        replay(racks(ConfigResource.Type.BROKER, "", null));
        assertFalse(LevelsRead.isLowered(delta, image));
    }
}
