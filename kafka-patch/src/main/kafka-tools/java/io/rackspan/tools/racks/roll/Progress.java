// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import org.apache.kafka.common.utils.Time;

import java.io.PrintStream;
import java.util.Locale;

/** Prints the events of a roll with the time since its start, and at intervals the reason for a wait. */
final class Progress {

    private static final long INTERVAL_MS = 10_000;

    private final PrintStream stream;
    private final Time time;
    private final long startMs;
    private long printedMs;

    Progress(PrintStream stream, Time time) {
        this.stream = stream;
        this.time = time;
        startMs = time.hiResClockMs();
        printedMs = startMs;
    }

    void event(String sentence) {
        printedMs = time.hiResClockMs();
        long seconds = (printedMs - startMs) / 1000;
        stream.println(String.format(Locale.ROOT, "[%d:%02d] %s", seconds / 60, seconds % 60, sentence));
    }

    void waiting(String reason) {
        if (time.hiResClockMs() - printedMs >= INTERVAL_MS) {
            event("Waiting: " + reason);
        }
    }
}
