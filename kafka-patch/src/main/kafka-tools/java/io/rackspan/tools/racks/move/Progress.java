// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.common.Report;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Tells the user how far the moves are, and how long the rest will take. */
final class Progress {

    private static final long EVERY_MS = 5_000;
    private static final long UNCHANGED_EVERY_MS = 30_000;
    private static final long STALLED_MS = 60_000;

    private final Consumer<String> lines;
    private final long rate;
    private String last;
    private long lastMs;
    private long firstMs;
    private long firstLeft;
    private long leastLeft;
    private long advancedMs;
    private int mostDone;

    /** @param rate the bytes per second that each broker may copy */
    Progress(Consumer<String> lines, long rate) {
        this.lines = lines;
        this.rate = rate;
    }

    /**
     * @param done      the number of moves that have completed
     * @param doneBytes the bytes that they have copied
     * @param open      the moves that are running or have yet to start
     */
    void update(long nowMs, Inventory inventory, int done, long doneBytes, List<Move> open) {
        if (open.isEmpty()) {
            return;
        }
        Map<Integer, Long> missing = missing(inventory, open);
        long left = missing.values().stream().mapToLong(Long::longValue).sum();
        long total = doneBytes + bytes(inventory, open);
        if (last == null) {
            firstMs = nowMs;
            firstLeft = left;
        }
        if (last == null || left < leastLeft || done > mostDone) {
            leastLeft = left;
            mostDone = done;
            advancedMs = nowMs;
        }
        String line = "Moved " + done + " of " + Report.count(done + open.size(), "partition") + " and "
            + Report.scaledSize(total - left) + " of " + Report.scaledSize(total) + ". "
            + Objects.requireNonNullElse(stuck(nowMs, inventory, open), forecast(nowMs, left, seconds(missing, rate)));
        if (last == null || nowMs - lastMs >= (line.equals(last) ? UNCHANGED_EVERY_MS : EVERY_MS)) {
            lines.accept(line);
            last = line;
            lastMs = nowMs;
        }
    }

    /** Names a move that cannot advance once nothing else does, or returns null. */
    private String stuck(long nowMs, Inventory inventory, List<Move> open) {
        return nowMs - advancedMs < EVERY_MS ? null : open.stream()
            .filter(move -> Holdup.ofStarted(inventory, move) != null).findFirst()
            .map(move -> move.id() + " is stuck: " + Holdup.ofStarted(inventory, move) + ".").orElse(null);
    }

    /** The copies can be slower than the throttle, and new records take a part of it. */
    private String forecast(long nowMs, long left, long throttledSeconds) {
        if (nowMs - advancedMs > STALLED_MS) {
            return "The copies have not gained for " + time((nowMs - advancedMs) / 1000) + ". Check that the brokers "
                + "are running, and that --throttle exceeds the rate of new records, or lower --batch.";
        }
        double observed = left < firstLeft ? left * ((nowMs - firstMs) / 1000.0) / (firstLeft - left) : 0;
        return "About " + time(Math.max(throttledSeconds, (long) observed)) + " left.";
    }

    void interrupted(String cause) {
        lines.accept("Trying again: " + cause);
    }

    /** The bytes that each broker has yet to copy. */
    static Map<Integer, Long> missing(Inventory inventory, List<Move> moves) {
        Map<Integer, Long> missing = new HashMap<>();
        moves.forEach(move -> move.added().forEach(
            broker -> missing.merge(broker, inventory.missing(move, broker), Long::sum)));
        return missing;
    }

    /** The size of all copies. */
    static long bytes(Inventory inventory, List<Move> moves) {
        return moves.stream().mapToLong(move -> move.copies() * inventory.size(move.id(), move.before())).sum();
    }

    /** The time that the busiest broker needs at this rate. */
    static long seconds(Map<Integer, Long> missing, long rate) {
        return (long) Math.ceil((double) missing.values().stream().mapToLong(Long::longValue).max().orElse(0) / rate);
    }

    static String time(long seconds) {
        return seconds < 100 ? Math.max(1, seconds) + " s" : seconds < 6000 ? Math.round(seconds / 60.0) + " min"
            : String.format(Locale.ROOT, "%.1f h", seconds / 3600.0);
    }
}
