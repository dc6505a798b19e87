// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.ConfigDef;

/** The broker settings of early ISR removal. */
public final class EarlyRemovalConfigs {

    public static final String EARLY_REMOVAL_ENABLE = "replica.early.removal.enable";
    public static final String EARLY_REMOVAL_LAG_MS = "replica.early.removal.lag.ms";

    /** The interval at which a leader checks its followers, and therefore the smallest threshold. */
    public static final int CHECK_INTERVAL_MS = 50;

    public static final ConfigDef CONFIG_DEF = new ConfigDef()
        .define(EARLY_REMOVAL_ENABLE, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.MEDIUM,
            "Whether a leader removes a stalled follower from the ISR before <code>replica.lag.time.max.ms</code> " +
            "if the remaining replicas meet <code>min.insync.replicas</code> and <code>min.insync.racks</code>. It " +
            "applies from level 3 of <code>rackspan.version</code>, where <code>min.insync.racks</code> is above 1.")
        .define(EARLY_REMOVAL_LAG_MS, ConfigDef.Type.INT, 250, ConfigDef.Range.atLeast(CHECK_INTERVAL_MS),
            ConfigDef.Importance.LOW,
            "The time after which a follower that has not replicated an append counts as stalled. The leader adds " +
            "twice the follower's usual delay. See <code>" + EARLY_REMOVAL_ENABLE + "</code>.");

    private EarlyRemovalConfigs() {
    }
}
