// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import java.util.concurrent.TimeUnit;

/**
 * Chooses between the journal and the segments for one log directory, and has all constants that affect speed.
 *
 * <p>The journal takes one flush for any number of logs, but writes each byte a second time. That is cheap while the
 * directory receives little. Under a bulk load bandwidth matters more, so the journal only gets the tails whose copy
 * costs less than a flush of their segment. A disk at its limit lengthens the rounds, and so the tails, which moves
 * them to the segments too.
 */
final class Tuning {

    /** A directory that receives more has a bulk load. */
    static final long BULK_BYTES_PER_SECOND = 8 << 20;

    /** The time constant of the moving average of that rate. */
    static final long RATE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The largest tail that goes to the journal without a bulk load. */
    static final int QUIET_TAIL_BYTES = 256 << 10;

    /** The same under a bulk load. A volume with 125 MiB/s and 3,000 IOPS writes 43 KiB for the price of a request. */
    static final int BULK_TAIL_BYTES = 64 << 10;

    /** The number of segments that a round, a replay or a shutdown flushes at once. */
    static final int PARALLEL_FLUSHES = 32;

    /** The same for the segments of a full journal file, which compete with the rounds. */
    static final int BACKGROUND_FLUSHES = 4;

    /** The most that one round writes to the journal. */
    static final int GROUP_BYTES = 4 << 20;

    /** A journal file grows in these steps, up to {@link #FILE_BYTES} and one part in {@link #VOLUME_PARTS}. */
    static final int STEP_BYTES = 1 << 20;
    static final int FILE_BYTES = 32 << 20;
    static final int VOLUME_PARTS = 64;

    /** The journal does not grow into this much free space, even without a reserve. */
    static final long MIN_FREE_BYTES = 32 << 20;

    /** A journal file that is not full after this time is deleted, so that no copy of a deleted record stays. */
    static final long FILE_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** How often a token or a journal file that is in use is looked up, because somebody may have deleted it. */
    static final long LOOKUP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private double recentBytes;
    private long lastNanos;

    Tuning(long nowNanos) {
        this.lastNanos = nowNanos;
    }

    /** The largest tail that goes to the journal in a round with this many bytes. Call it once a round. */
    int journalLimit(long bytes, long nowNanos) {
        recentBytes = recentBytes * Math.exp((double) (lastNanos - nowNanos) / RATE_NANOS) + bytes;
        lastNanos = nowNanos;
        boolean isBulk = recentBytes * TimeUnit.SECONDS.toNanos(1) / RATE_NANOS > BULK_BYTES_PER_SECOND;
        return isBulk ? BULK_TAIL_BYTES : QUIET_TAIL_BYTES;
    }
}
