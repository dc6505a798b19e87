// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.ConfigDef;

/** The broker settings of the space that is kept free in each log directory. */
public final class ReserveConfigs {

    public static final String RESERVE_ENABLE = "log.dir.reserve.enable";
    public static final String RESERVE_BYTES = "log.dir.reserve.bytes";
    public static final String RESERVE_PERCENT = "log.dir.reserve.percent";

    private static final String UNLESS_SET = " While neither is set, the reserve is also at most the size of the " +
        "broker's logs on that file system, or 16 MiB if they are smaller.";

    public static final ConfigDef CONFIG_DEF = new ConfigDef()
        .define(RESERVE_ENABLE, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.MEDIUM,
            "Whether the broker keeps a reserve of free space in each log directory. Below it, the broker rejects " +
            "writes with a retriable error instead of running out of space and taking the directory offline. " +
            "It applies from level 3 of <code>rackspan.version</code>.")
        .define(RESERVE_BYTES, ConfigDef.Type.LONG, 1073741824, ConfigDef.Range.atLeast(ReserveRule.MIN_BYTES),
            ConfigDef.Importance.LOW,
            "The size of the reserve, unless <code>" + RESERVE_PERCENT + "</code> gives a smaller one." + UNLESS_SET)
        .define(RESERVE_PERCENT, ConfigDef.Type.INT, 2, ConfigDef.Range.between(1, 50), ConfigDef.Importance.LOW,
            "The size of the reserve as a share of the file system, unless <code>" + RESERVE_BYTES +
            "</code> gives a smaller one." + UNLESS_SET);

    private ReserveConfigs() {
    }
}
