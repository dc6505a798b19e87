// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.autopilot.DegradePlan.Action;
import io.rackspan.tools.racks.degrade.DegradeVerb;

import com.yammer.metrics.core.Meter;

import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The health and the changes of an autopilot, as MBeans. The gauges describe its latest pass. */
final class AutopilotMetrics {

    private final KafkaMetricsGroup group = new KafkaMetricsGroup("kafka.tools", "Autopilot");
    private final Map<Action, Meter> changes = Map.of(
        Action.DEGRADE, group.newMeter("TopicDegradesPerSec", "topics", TimeUnit.SECONDS),
        Action.RENEW, group.newMeter("TopicRenewalsPerSec", "topics", TimeUnit.SECONDS),
        Action.RESTORE, group.newMeter("TopicRestoresPerSec", "topics", TimeUnit.SECONDS));
    private final Meter moves = group.newMeter("LeaderMovesPerSec", "partitions", TimeUnit.SECONDS);
    private volatile long passedMs = Time.SYSTEM.hiResClockMs();
    private volatile long degraded;

    AutopilotMetrics(DecisionLog log, boolean dryRun) {
        group.newGauge("Active", () -> dryRun ? 0 : 1);
        group.newGauge("LastPassAgeMs", () -> Time.SYSTEM.hiResClockMs() - passedMs);
        group.newGauge("FailureCount", () -> log.subjects(DecisionLog.FAILED));
        group.newGauge("BackedOffCount", () -> log.subjects(DecisionLog.BACK_OFF));
        group.newGauge("SelectedTopicCount", () -> log.subjects(DecisionLog.SELECT));
        group.newGauge("DegradedTopicCount", () -> degraded);
    }

    /** Notes a complete pass over this cluster. */
    void passed(ClusterView view) {
        passedMs = Time.SYSTEM.hiResClockMs();
        degraded = view.topics().values().stream().map(DegradeVerb::of).filter(DegradePlan::isAutomatic).count();
    }

    /** Counts a degrade, a renewal or a restore that was applied. */
    void changed(Action action) {
        changes.get(action).mark();
    }

    void moved(long leaders) {
        moves.mark(leaders);
    }
}
