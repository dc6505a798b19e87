// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

/**
 * For how long a broker's flushes have made no progress, in a tagged field of its heartbeat. A volume at its limit
 * has long flushes all the time, so a stall is a hang only if it is much longer than those before and elsewhere.
 *
 * @param currentMs the longest stall that lasts now
 * @param earlierMs the longest of those that ended within the last {@link #WINDOW_MS}
 */
public record FlushStall(int currentMs, int earlierMs) {

    public static final FlushStall NONE = new FlushStall(0, 0);
    public static final int WINDOW_MS = 10_000;

    private static final int FACTOR = 3;
    private static final TaggedField FIELD = new TaggedField(10_023);

    public static FlushStall in(Message message) {
        return FIELD.read(message, NONE, in -> new FlushStall(in.readInt(), in.readInt()));
    }

    /** Adds the field unless there is no stall to report. */
    public void into(Message message) {
        if (!equals(NONE)) {
            FIELD.write(message, this, (stall, out) -> {
                out.writeInt(stall.currentMs);
                out.writeInt(stall.earlierMs);
            });
        }
    }

    /** True if the current stall is far longer than the earlier ones of this broker. */
    public boolean isUnusual() {
        return currentMs >= (long) FACTOR * earlierMs;
    }

    /** True if the current stall is far longer than any of another broker. */
    public boolean exceeds(FlushStall other) {
        return currentMs >= (long) FACTOR * Math.max(other.currentMs, other.earlierMs);
    }
}
