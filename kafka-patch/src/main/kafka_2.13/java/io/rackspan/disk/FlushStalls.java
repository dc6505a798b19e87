// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import io.rackspan.failover.FlushStall;

import java.util.Arrays;
import java.util.function.LongSupplier;

/** The stalls of one directory's flushes. Each check adds at most its period, so a pause of the process is none. */
final class FlushStalls {

    private final LongSupplier stalledMs;
    /** For each recent check, the length of the stall whose end it found. */
    private final int[] endedMs = new int[FlushStall.WINDOW_MS / DirectoryWatch.CHECK_MS];
    private int next;
    private int countedMs;
    private long measuredMs;

    /** @param stalledMs the time since the running round last made progress, or 0 if none runs */
    FlushStalls(LongSupplier stalledMs) {
        this.stalledMs = stalledMs;
    }

    synchronized void check() {
        long nowStalledMs = stalledMs.getAsLong();
        // The same stall has grown by at least the period. One that is shorter has begun since the last check.
        boolean continues = nowStalledMs >= measuredMs + DirectoryWatch.CHECK_MS - 1;
        endedMs[next] = continues ? 0 : countedMs;
        next = (next + 1) % endedMs.length;
        countedMs = limited(nowStalledMs, continues ? countedMs : 0);
        measuredMs = nowStalledMs;
    }

    /** The state at this moment, between two checks. */
    synchronized FlushStall stall() {
        long nowStalledMs = stalledMs.getAsLong();
        boolean continues = nowStalledMs >= measuredMs;
        return new FlushStall(limited(nowStalledMs, continues ? countedMs : 0),
            Math.max(continues ? 0 : countedMs, Arrays.stream(endedMs).max().orElse(0)));
    }

    private static int limited(long stalledMs, int countedMs) {
        return (int) Math.min(stalledMs, Math.min(Integer.MAX_VALUE, (long) countedMs + DirectoryWatch.CHECK_MS));
    }
}
