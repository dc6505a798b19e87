// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.level.LevelObstacles;

import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Reads and changes the finalized level of rackspan.version. */
public record FeatureLevel(Admin admin) {

    public short current() throws ExecutionException, InterruptedException {
        FinalizedVersionRange range =
            admin.describeFeatures().featureMetadata().get().finalizedFeatures().get(RackspanVersion.FEATURE_NAME);
        return range == null ? 0 : range.maxVersionLevel();
    }

    /** The reasons why the controller would reject this level now; empty if it would accept it. */
    public String reasonsAgainst(short level) throws ExecutionException, InterruptedException {
        return update(level, true);
    }

    /** Changes the level. Returns the controller's reasons if it rejects that, and otherwise an empty string. */
    public String change(short level) throws ExecutionException, InterruptedException {
        return update(level, false);
    }

    private String update(short level, boolean validateOnly) throws ExecutionException, InterruptedException {
        short current = current();
        if (level == current) {
            return "";
        }
        UpgradeType type = level > current ? UpgradeType.UPGRADE : UpgradeType.SAFE_DOWNGRADE;
        try {
            admin.updateFeatures(Map.of(RackspanVersion.FEATURE_NAME, new FeatureUpdate(level, type)),
                new UpdateFeaturesOptions().validateOnly(validateOnly)).all().get();
            return "";
        } catch (ExecutionException e) {
            if (e.getCause() instanceof InvalidUpdateVersionException rejection) {
                return LevelObstacles.reasonsIn(rejection.getMessage());
            }
            throw e;
        }
    }
}
