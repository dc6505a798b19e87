// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import com.yammer.metrics.core.Meter;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.RackRules;

import java.util.concurrent.TimeUnit;

/** Decides after which produce requests the broker reads ahead, and counts them. */
public final class ProduceReadAhead {

    public static final String RATE = "ProduceReadAheadsPerSec";

    private final boolean enabled;
    private final Meter rate;

    public ProduceReadAhead(boolean enabled, KafkaMetricsGroup metrics) {
        this.enabled = enabled;
        this.rate = metrics.newMeter(RATE, "requests", TimeUnit.SECONDS);
    }

    /** True if a request that was just appended waits for followers, for a topic that requires more than one rack. */
    public boolean follows(short acks, Iterable<TopicIdPartition> appended, RackRules rules) {
        if (!enabled || acks >= 0 || rules == null || !RackspanVersion.hasPipelining(rules.level())) {
            return false;
        }
        for (TopicIdPartition partition : appended) {
            if (rules.minRacks(partition.topic()) > 1) {
                rate.mark();
                return true;
            }
        }
        return false;
    }
}
