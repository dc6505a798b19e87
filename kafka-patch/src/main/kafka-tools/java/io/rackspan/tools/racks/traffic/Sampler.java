// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.traffic;

import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.utils.Time;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Reads the sizes of all logs repeatedly for a period. */
record Sampler(LogDirs logDirs, Time time, Consumer<String> progress) {

    private static final int STEPS = 10;
    private static final long MIN_STEP_MS = 500;

    /** Far below the five minutes between two deletions by retention, so that most steps count. */
    private static final long MAX_STEP_MS = 10_000;

    private static final long PROGRESS_MS = 30_000;

    /** Asks each broker for its log directories. */
    interface LogDirs {
        Map<Integer, KafkaFuture<Map<String, LogDirDescription>>> describe();
    }

    /** Each response has its own time, so that a slow broker does not distort the rates of the others. */
    private record Reading(int broker, long nanos, Collection<LogDirDescription> directories) { }

    LogGrowth sample(long periodMs) throws ExecutionException, InterruptedException {
        LogGrowth growth = new LogGrowth();
        long stepMs = Math.max(MIN_STEP_MS, Math.min(MAX_STEP_MS, periodMs / STEPS));
        progress.accept("Sampling the sizes of the logs for " + TimeUnit.MILLISECONDS.toSeconds(periodMs) + " s.");
        read(growth);
        long reportedMs = time.hiResClockMs();
        long endMs = reportedMs + periodMs;
        for (long leftMs = periodMs; leftMs > 0; leftMs = endMs - time.hiResClockMs()) {
            if (time.hiResClockMs() - reportedMs >= PROGRESS_MS) {
                progress.accept(TimeUnit.MILLISECONDS.toSeconds(leftMs) + " s left.");
                reportedMs = time.hiResClockMs();
            }
            time.sleep(Math.min(stepMs, leftMs));
            read(growth);
        }
        return growth;
    }

    private void read(LogGrowth growth) throws ExecutionException, InterruptedException {
        List<KafkaFuture<Reading>> readings = new ArrayList<>();
        logDirs.describe().forEach((broker, response) -> readings.add(
            response.thenApply(directories -> new Reading(broker, time.nanoseconds(), directories.values()))));
        for (KafkaFuture<Reading> pending : readings) {
            try {
                Reading reading = pending.get();
                growth.add(reading.broker, reading.nanos, reading.directories);
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RetriableException)) { // Otherwise that broker's next step is longer.
                    throw e;
                }
            }
        }
    }
}
