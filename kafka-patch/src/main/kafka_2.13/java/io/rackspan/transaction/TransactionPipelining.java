// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.common.PipeliningConfigs;
import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.RackRules;

/** Decides whether this broker pipelines transactions. Thread-safe. */
public final class TransactionPipelining {

    /** Cached, because {@link RackRules#requiresRacks} can visit every topic. */
    private record Scope(Object rules, boolean applies) { }

    private final AbstractConfig config;
    private final MetadataCache metadata;
    private volatile Scope scope = new Scope(null, false);

    public TransactionPipelining(AbstractConfig config, MetadataCache metadata) {
        this.config = config;
        this.metadata = metadata;
    }

    /** An older broker could confirm an addition that it has loaded, or leave combined markers unanswered. */
    boolean isOn() {
        return appliesToCluster() && metadata.brokerRacks().allKnowPipelining()
            && config.getBoolean(PipeliningConfigs.TRANSACTION_PIPELINING_ENABLE);
    }

    /** True if any broker may pipeline transactions, whatever this broker's own setting is. */
    boolean appliesToCluster() {
        RackRules rules = metadata.rackRules();
        Scope known = scope;
        if (known.rules != RackRules.identity(rules)) {
            boolean applies = rules != null && RackspanVersion.hasPipelining(rules.level()) && rules.requiresRacks();
            known = new Scope(RackRules.identity(rules), applies);
            scope = known;
        }
        return known.applies;
    }
}
