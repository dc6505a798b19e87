// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import com.yammer.metrics.core.Timer;

import io.rackspan.durable.Flushers;

import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The metrics of the flushes of each log directory. */
final class FlushMetrics {

    private static final String TIME = "LogDirectoryFlushTimeMs";
    private static final String STALL = "LogDirectoryFlushStallMs";
    private static final String JOURNAL = "LogDirectoryJournalBytes";

    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.log", "LogManager");
    private final Map<String, Timer> rounds = new HashMap<>();

    FlushMetrics(Flushers flushers, List<String> logDirs) {
        for (String directory : logDirs) {
            String path = new File(directory).getAbsolutePath();
            rounds.put(path, metrics.newTimer(TIME, TimeUnit.MILLISECONDS, TimeUnit.SECONDS, tags(path)));
            metrics.newGauge(STALL, () -> TimeUnit.NANOSECONDS.toMillis(flushers.stalledNanos(path)), tags(path));
            metrics.newGauge(JOURNAL, () -> flushers.journalBytes(path), tags(path));
        }
        flushers.onRound(this::record);
    }

    private void record(String path, long nanos) {
        Timer timer = rounds.get(path);
        if (timer != null) {
            timer.update(nanos, TimeUnit.NANOSECONDS);
        }
    }

    private static Map<String, String> tags(String path) {
        return Map.of("logDirectory", path);
    }

    void remove() {
        for (String path : rounds.keySet()) {
            List.of(TIME, STALL, JOURNAL).forEach(name -> metrics.removeMetric(name, tags(path)));
        }
    }
}
