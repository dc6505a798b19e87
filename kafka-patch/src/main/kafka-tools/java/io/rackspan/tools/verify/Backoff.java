// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.utils.Time;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps the waits for a bad broker to a tenth of a run, however many replicas it has. Thread-safe. */
final class Backoff {

    private static final int FACTOR = 10;

    private final Map<Integer, Long> untilMs = new ConcurrentHashMap<>();
    private final Time time;

    Backoff(Time time) {
        this.time = time;
    }

    boolean isActive(int broker) {
        return time.hiResClockMs() < untilMs.getOrDefault(broker, Long.MIN_VALUE);
    }

    void waitedInVain(int broker, long waitedMs) {
        untilMs.put(broker, time.hiResClockMs() + FACTOR * waitedMs);
    }
}
