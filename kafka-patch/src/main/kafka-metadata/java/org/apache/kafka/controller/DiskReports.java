// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.utils.Time;

import io.rackspan.config.FailoverTimes;
import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.FlushStall;
import io.rackspan.failover.LowSpace;
import io.rackspan.failover.SlowDirectory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;

/**
 * What the brokers' last heartbeats said about their log directories. A disk counts as healthy only on the evidence of
 * a recent heartbeat. Used by the controller's event thread, except that any thread may call {@link #into}.
 */
final class DiskReports {

    /** Tools no longer see the report of a broker that has sent no heartbeat for this time. */
    private static final long SHOWN_MS = 30_000;

    /** A decision rests only on reports that are younger. Brokers send heartbeats every 2 s by default. */
    private static final long CURRENT_MS = 5000;

    /** Retention frees the disks of all replicas at about the same time, and the first must not take all leaders. */
    private static final long ROOM_MS = 2000;

    /** Brokers measure and report at different moments, so shared storage seems to fill up on one of them first. */
    private static final long SKEW_MS = 1000;

    /** @param workingSinceMs the first of the unbroken series of heartbeats that reported no stall, or this one */
    private record Report(long atMs, long workingSinceMs, List<BadDirectory> bad, List<LowSpace> low,
                          List<SlowDirectory> slow, FlushStall flush) { }

    private final Map<Integer, Report> reports = new ConcurrentSkipListMap<>();
    private final Map<Uuid, Long> lastLowMs = new HashMap<>();
    private final Map<Uuid, Long> lowSinceMs = new HashMap<>();
    private final Time time;

    DiskReports(Time time) {
        this.time = time;
    }

    void received(BrokerHeartbeatRequestData heartbeat) {
        long nowMs = time.hiResClockMs();
        List<BadDirectory> bad = BadDirectory.in(heartbeat);
        Report before = current(heartbeat.brokerId());
        boolean continues = before != null && !stalls(before.bad) && !stalls(bad);
        List<LowSpace> low = LowSpace.in(heartbeat);
        for (LowSpace each : low) {
            Long previousMs = lastLowMs.put(each.directory(), nowMs);
            if (previousMs == null || before == null || previousMs < before.atMs) {
                lowSinceMs.put(each.directory(), nowMs);
            }
        }
        reports.put(heartbeat.brokerId(), new Report(nowMs, continues ? before.workingSinceMs : nowMs, bad, low,
            SlowDirectory.in(heartbeat), FlushStall.in(heartbeat)));
    }

    /** The failed and stalled directories of all brokers. */
    List<BadDirectory> reported() {
        return shown(Report::bad);
    }

    /** Adds the reports of all brokers to a response, and returns it. */
    <T extends Message> T into(T response) {
        BadDirectory.into(response, reported());
        LowSpace.into(response, shown(Report::low));
        return SlowDirectory.into(response, shown(Report::slow));
    }

    boolean isStalled(int broker) {
        Report report = current(broker);
        return report != null && stalls(report.bad);
    }

    /** True if the broker has reported no stall in the heartbeats of this last period. */
    boolean hasWorkedFor(int broker, long durationMs) {
        Report report = current(broker);
        return report != null && report.atMs - report.workingSinceMs >= durationMs;
    }

    /** True if the broker has just reported that its flushes, also the recent ones, are far quicker than that one. */
    boolean flushesPromptly(int broker, FlushStall hung) {
        return hasWorkedFor(broker, FailoverTimes.HEARD_MS) && hung.exceeds(reports.get(broker).flush)
            && time.hiResClockMs() - reports.get(broker).atMs <= FailoverTimes.HEARD_MS;
    }

    /**
     * True if the broker has for a while reported neither a stall nor little space in that directory, and still did so
     * after another broker's directory {@code full} had run short.
     */
    boolean hasRoom(int broker, Uuid directory, Uuid full) {
        Long lowMs = lastLowMs.get(directory);
        return hasWorkedFor(broker, ROOM_MS) && (lowMs == null || reports.get(broker).atMs - lowMs >= ROOM_MS)
            && reports.get(broker).atMs - lowSinceMs.get(full) >= SKEW_MS;
    }

    List<Uuid> fullDirectories(int broker) {
        Report report = current(broker);
        return report == null ? List.of()
            : report.low.stream().filter(LowSpace::isFull).map(LowSpace::directory).toList();
    }

    private Report current(int broker) {
        Report report = reports.get(broker);
        return report != null && time.hiResClockMs() - report.atMs < CURRENT_MS ? report : null;
    }

    private <T> List<T> shown(Function<Report, List<T>> part) {
        return reports.values().stream().filter(report -> time.hiResClockMs() - report.atMs < SHOWN_MS)
            .flatMap(report -> part.apply(report).stream()).toList();
    }

    private static boolean stalls(List<BadDirectory> directories) {
        return directories.stream().anyMatch(directory -> !directory.isFailed());
    }
}
