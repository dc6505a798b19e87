// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import java.util.concurrent.atomic.AtomicLong;

/** Counts what a controller has done since it started. */
public final class FailoverMetrics implements AutoCloseable {

    public static final String FENCED = "EarlyFencingCount";
    public static final String HANDOVERS = "IsolatedLeaderHandoverCount";

    private final KafkaMetricsGroup group = new KafkaMetricsGroup("kafka.controller", "KafkaController");
    private final AtomicLong fenced = new AtomicLong();
    private final AtomicLong handovers = new AtomicLong();

    /** Publishes the counts as gauges, and returns this. */
    public FailoverMetrics withGauges() {
        group.newGauge(FENCED, fenced::get);
        group.newGauge(HANDOVERS, handovers::get);
        return this;
    }

    public void fenced() {
        fenced.incrementAndGet();
    }

    public void handedOver(int partitions) {
        handovers.addAndGet(partitions);
    }

    @Override
    public void close() {
        group.removeMetric(FENCED);
        group.removeMetric(HANDOVERS);
    }
}
