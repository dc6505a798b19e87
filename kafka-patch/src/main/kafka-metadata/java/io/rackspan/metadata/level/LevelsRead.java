// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.level;

import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.loader.LoaderManifestType;

import io.rackspan.common.RackspanVersion;

/**
 * Finds out when a node needs a snapshot because rackspan.version was lowered. A controller of an earlier release exits
 * when it replays an unsupported level. Publishers first get the image of the end of the log, which no longer
 * shows a higher level, so a starting node remembers the highest one since its last snapshot. Used by one thread.
 */
public final class LevelsRead {

    private int highest = 0;
    private int current = 0;

    /** True if the level was higher before or within this change than it is after it. */
    public static boolean isLowered(MetadataDelta delta, MetadataImage image) {
        return delta.featuresDelta() != null && highestIn(delta) > levelOf(image);
    }

    /** Takes note of what was read. */
    public void read(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        current = levelOf(image);
        highest = manifest.type() == LoaderManifestType.LOG_DELTA ? Math.max(highest, highestIn(delta)) : current;
    }

    /** Repeats the lowering in the first delta of a publisher. */
    public void addTo(MetadataDelta first) {
        if (highest > current) {
            for (int level : new int[] {highest, current}) {
                first.replay(new FeatureLevelRecord().setName(RackspanVersion.FEATURE_NAME)
                    .setFeatureLevel((short) level));
            }
        }
    }

    private static int highestIn(MetadataDelta delta) {
        return delta.featuresDelta() == null ? 0
            : Math.max(levelOf(delta.image()), delta.featuresDelta().highestRackspanLevel());
    }

    private static int levelOf(MetadataImage image) {
        return RackspanVersion.levelIn(image.features().finalizedVersions());
    }
}
