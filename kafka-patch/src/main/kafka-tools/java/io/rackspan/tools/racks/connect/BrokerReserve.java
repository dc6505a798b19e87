// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import io.rackspan.config.ReserveConfigs;
import io.rackspan.config.ReserveRule;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

/** Reads the size of a broker's reserve from its settings. */
public final class BrokerReserve {

    private BrokerReserve() {
    }

    /** Returns the default rule for a broker that does not know the settings. */
    public static ReserveRule rule(Config config) {
        ConfigEntry bytes = config.get(ReserveConfigs.RESERVE_BYTES);
        ConfigEntry percent = config.get(ReserveConfigs.RESERVE_PERCENT);
        if (bytes == null || bytes.value() == null || percent == null || percent.value() == null) {
            return ReserveRule.DEFAULT;
        }
        boolean isFixed = !bytes.isDefault() || !percent.isDefault();
        return new ReserveRule(Long.parseLong(bytes.value().trim()), Integer.parseInt(percent.value().trim()), isFixed);
    }
}
