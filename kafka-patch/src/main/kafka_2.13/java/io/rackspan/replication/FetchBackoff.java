// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;

import io.rackspan.common.Rule;
import io.rackspan.metadata.RackRules;

import java.util.Collection;

/**
 * Shortens a fetcher's back-off after a leader change. A follower often learns of a new leader before that broker does,
 * and writes wait until its next fetch. The back-off then grows back to replica.fetch.backoff.ms. Thread-safe.
 */
public final class FetchBackoff {

    private static final long FIRST_MS = 50;
    private static final long NEVER = Long.MIN_VALUE;

    private final Time time;
    private volatile long changedMs = NEVER;

    public FetchBackoff(Time time) {
        this.time = time;
    }

    /** The fetcher begins to follow these partitions, or continues in a new leader epoch. */
    public void added(Collection<TopicPartition> partitions, RackRules rules) {
        if (partitions.stream().anyMatch(each -> RackRules.orNone(rules).applies(Rule.EARLY_FAILOVER, each.topic()))) {
            changedMs = time.hiResClockMs();
        }
    }

    public long delayMs(long configuredMs) {
        long since = changedMs;
        return since == NEVER ? configuredMs
            : Math.min(configuredMs, Math.max(FIRST_MS, (time.hiResClockMs() - since) / 2));
    }
}
