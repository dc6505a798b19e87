// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.level;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashSet;

import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.UnversionedCluster;

import java.util.Map;
import java.util.stream.Stream;

/**
 * The controller's index of the topics and brokers whose settings mark an {@link UnversionedCluster}. The controller
 * asks for each partition that it changes, so it must not scan all settings.
 */
public final class UnversionedSettings {

    private final TimelineHashSet<ConfigResource> marks;

    public UnversionedSettings(SnapshotRegistry registry) {
        marks = new TimelineHashSet<>(registry, 0);
    }

    /** Call this with all settings of a resource whenever they change. */
    public void stored(ConfigResource resource, Map<String, String> settings) {
        if (UnversionedCluster.is((short) 0, Stream.of(settings))) {
            marks.add(resource);
        } else {
            marks.remove(resource);
        }
    }

    public boolean isUnversioned(short level) {
        return level == 0 && !marks.isEmpty();
    }

    /**
     * The min.insync.racks of a topic. An unversioned cluster falls back to the controller's server.properties, as its
     * release did.
     *
     * @param staticValue the value in that file, or null
     */
    public int minRacks(short level, Map<String, String> topic, Map<String, String> cluster, String staticValue) {
        boolean fallsBack =
            staticValue != null && isUnversioned(level) && !cluster.containsKey(LevelSettings.MIN_RACKS);
        Map<String, String> defaults = fallsBack ? Map.of(LevelSettings.MIN_RACKS, staticValue) : cluster;
        return RackRules.minRacks(UnversionedCluster.LEVEL, topic, defaults);
    }
}
