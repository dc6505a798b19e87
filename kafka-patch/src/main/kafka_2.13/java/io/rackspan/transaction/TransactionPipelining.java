// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.common.Rule;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.metadata.RackRules;

/** Decides whether this broker pipelines transactions. Thread-safe. */
public record TransactionPipelining(AbstractConfig config, MetadataCache metadata) {

    /** An older broker could confirm an addition that it has loaded, or leave combined markers unanswered. */
    boolean isOn() {
        return RackRules.of(metadata).applies(Rule.TRANSACTION_PIPELINING)
            && metadata.brokerRacks().allKnowPipelining()
            && config.getBoolean(PipeliningConfigs.TRANSACTION_PIPELINING_ENABLE);
    }
}
