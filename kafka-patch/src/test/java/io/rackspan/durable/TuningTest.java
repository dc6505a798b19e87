// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class TuningTest {

    private static final long ROUND_NANOS = 2_000_000;

    private final Tuning tuning = new Tuning(0);
    private long nowNanos;

    /** The limit after three seconds of this load. */
    private int limit(long bytesPerSecond) {
        int limit = 0;
        for (int round = 0; round < 1500; round++) {
            nowNanos += ROUND_NANOS;
            limit = tuning.journalLimit(bytesPerSecond / 500, nowNanos);
        }
        return limit;
    }

    @Test
    void aBulkLoadGoesToTheSegmentsWhileItLasts() {
        assertEquals(Tuning.QUIET_TAIL_BYTES, limit(Tuning.BULK_BYTES_PER_SECOND * 9 / 10));
        assertEquals(Tuning.BULK_TAIL_BYTES, limit(Tuning.BULK_BYTES_PER_SECOND * 11 / 10));
        assertEquals(Tuning.QUIET_TAIL_BYTES, limit(Tuning.BULK_BYTES_PER_SECOND / 2));
    }

    @Test
    void oneBurstIsNoBulkLoad() {
        assertEquals(Tuning.QUIET_TAIL_BYTES, tuning.journalLimit(1 << 20, ROUND_NANOS));
    }
}
