// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.ConfigDef;

/** The node settings of early fencing and of the handover from an isolated leader. */
public final class FailoverConfigs {

    public static final String FENCING_ENABLE = "broker.early.fencing.enable";
    public static final String FENCING_TIMEOUT_MS = "broker.early.fencing.timeout.ms";
    public static final String HANDOVER_ENABLE = "leader.isolation.handover.enable";

    /** A shorter silence cannot be told from the wait of an idle fetch. */
    public static final int MIN_TIMEOUT_MS = 1000;

    private static final String SCOPE = " It applies from level 3 of <code>rackspan.version</code>, where " +
        "<code>min.insync.racks</code> is above 1, and only while the active controller and all running brokers " +
        "enable it.";

    public static final ConfigDef CONFIG_DEF = new ConfigDef()
        .define(FENCING_ENABLE, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.MEDIUM,
            "Whether the controller fences a silent broker before its session expires, if brokers in other racks " +
            "confirm the silence." + SCOPE)
        .define(FENCING_TIMEOUT_MS, ConfigDef.Type.INT, 1000, ConfigDef.Range.atLeast(MIN_TIMEOUT_MS),
            ConfigDef.Importance.LOW,
            "How long a broker must be silent before it is fenced early. A leader counts as isolated after twice " +
            "this time. The highest value of the active controller and the running brokers applies.")
        .define(HANDOVER_ENABLE, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.MEDIUM,
            "Whether the controller replaces a running leader that too few replicas can reach, if a replica with " +
            "all acknowledged records could meet the minimums." + SCOPE);

    private FailoverConfigs() {
    }
}
