// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter;
import org.apache.kafka.connect.mirror.MirrorSourceConnector;
import org.apache.kafka.storage.internals.log.LogConfig;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class MirroredSettingsTest {

    @Test
    void mirrorMakerCopiesNoneOfRackspansSettingsByDefault() {
        String exclude = "config.properties.exclude";
        Object documented = new MirrorSourceConnector().config().defaultValues().get(exclude);
        for (Map<String, ?> properties : List.<Map<String, ?>>of(Map.of(), Map.of(exclude, documented))) {
            DefaultConfigPropertyFilter filter = new DefaultConfigPropertyFilter();
            filter.configure(properties);
            List<String> copied =
                LogConfig.configNames().stream().filter(filter::shouldReplicateConfigProperty).toList();
            String ours = "min\\.insync.*|acks.*|max\\.decompressed.*";
            assertEquals(List.of(), copied.stream().filter(name -> name.matches(ours)).toList());
            assertTrue(copied.contains("retention.ms"));
        }
    }
}
