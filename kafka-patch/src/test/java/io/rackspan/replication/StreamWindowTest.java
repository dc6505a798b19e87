// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The window follows the traffic and the round trip. */
final class StreamWindowTest {

    private static final long MS = 1_000_000;

    private static StreamWindow busy(long roundTripMs) {
        StreamWindow window = new StreamWindow(roundTripMs * MS, 500 * MS, 0);
        for (int now = 1; now <= 20; now++) {
            window.responded(roundTripMs * MS, true, now * MS);
        }
        return window;
    }

    @Test
    void anIdleStreamHasOneRequest() {
        assertEquals(1, new StreamWindow(120 * MS, 500 * MS, 0).requests(0));
        assertEquals(2, busy(120).requests(1000 * MS));
        assertEquals(1, busy(120).requests(3000 * MS));
    }

    @Test
    void aBusyStreamSpreadsItsResponsesOverTheRoundTrip() {
        assertEquals(StreamWindow.MAX_REQUESTS, busy(120).requests(20 * MS));
        assertEquals(10 * MS, busy(120).gapNanos());
        assertEquals(7, busy(6).requests(20 * MS));
        assertEquals(2 * MS, busy(6).gapNanos());
    }

    @Test
    void theRoundTripIgnoresShortDelaysAndFollowsLastingOnes() {
        StreamWindow window = busy(20);
        window.responded(300 * MS, true, 6000 * MS);
        assertEquals(20 * MS, window.roundTripNanos());
        window.responded(80 * MS, true, 7000 * MS);
        window.responded(90 * MS, true, 12_000 * MS);
        assertEquals(80 * MS, window.roundTripNanos());
    }
}
