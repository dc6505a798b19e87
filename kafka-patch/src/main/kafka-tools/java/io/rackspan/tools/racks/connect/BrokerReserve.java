// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import io.rackspan.common.ReserveConfigs;
import io.rackspan.common.ReserveRule;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

/** Reads the size of a broker's reserve from its settings. */
public final class BrokerReserve {

    /** The end of the setting's documentation in 4.3.1-4, whose reserve always has its full size. */
    private static final String ALWAYS_FIXED = "</code> gives a smaller one.";

    private BrokerReserve() {
    }

    /**
     * Returns the default rule for a broker that does not know the settings.
     *
     * @param config the broker's settings, with their documentation
     */
    public static ReserveRule rule(Config config) {
        ConfigEntry bytes = config.get(ReserveConfigs.RESERVE_BYTES);
        ConfigEntry percent = config.get(ReserveConfigs.RESERVE_PERCENT);
        if (bytes == null || bytes.value() == null || percent == null || percent.value() == null) {
            return ReserveRule.DEFAULT;
        }
        boolean isFixed = !bytes.isDefault() || !percent.isDefault()
            || String.valueOf(bytes.documentation()).endsWith(ALWAYS_FIXED);
        return new ReserveRule(Long.parseLong(bytes.value().trim()), Integer.parseInt(percent.value().trim()), isFixed);
    }
}
