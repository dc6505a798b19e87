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
            window.responded(roundTripMs * MS, 1, now * MS);
        }
        return window;
    }

    @Test
    void aLastingQueueWidensTheGapAndOneLateResponseHardlyDoes() {
        long ms = 1_000_000;
        StreamWindow starved = new StreamWindow(20 * ms, 500 * ms, 0);
        starved.responded(45 * ms, 1, 0);
        assertEquals(2 * ms, starved.gapNanos());
        for (long[] roundTripAndGap : new long[][] {{80, 30}, {900, 50}, {21, 2}}) {
            for (int response = 0; response < 40; response++) {
                starved.responded(roundTripAndGap[0] * ms, 1, 0);
            }
            assertEquals(roundTripAndGap[1], (double) starved.gapNanos() / ms, 0.5);
        }
    }

    @Test
    void anIdleStreamHasOneRequest() {
        assertEquals(1, new StreamWindow(120 * MS, 500 * MS, 0).requests(0));
        assertEquals(2, busy(120).requests(1000 * MS));
        assertEquals(1, busy(120).requests(3000 * MS));
    }

    @Test
    void aSlowStreamKeepsNoRequestsThatWouldExpire() {
        StreamWindow window = new StreamWindow(20 * MS, 500 * MS, 0);
        for (long now = 50; now <= 1000; now += 50) {
            window.responded(20 * MS, 1, now * MS);
        }
        assertEquals(4, window.requests(1000 * MS));
        for (long now = 1002; now <= 1008; now += 2) {
            window.responded(20 * MS, 1, now * MS);
        }
        window.responded(20 * MS, 1, 1400 * MS);
        assertEquals(12, window.requests(1400 * MS), "the next burst finds enough");
        assertEquals(4, window.requests(1600 * MS));
    }

    @Test
    void aBusyStreamSpreadsItsResponsesOverTheRoundTrip() {
        assertEquals(StreamWindow.MAX_REQUESTS, busy(120).requests(20 * MS));
        assertEquals(10 * MS, busy(120).gapNanos());
        assertEquals(7, busy(6).requests(20 * MS));
        assertEquals(2 * MS, busy(6).gapNanos());
    }

    @Test
    void manyBusyPartitionsWidenTheGapUpToAQuarterOfTheRoundTrip() {
        assertEquals(2 * MS, steadyGap(busy(20), 1));
        assertEquals(2 * MS, steadyGap(busy(6), 5));
        StreamWindow window = busy(20);
        assertEquals(5 * MS, steadyGap(window, 5));
        assertEquals(2 * MS, steadyGap(window, 1));
    }

    /** The gap after many responses, while that many partitions get records in each millisecond. */
    private static long steadyGap(StreamWindow window, int partitionsPerMs) {
        for (int response = 0; response < 100; response++) {
            window.responded(window.roundTripNanos(), partitionsPerMs * window.gapNanos() / MS, 20 * MS);
        }
        return window.gapNanos();
    }

    @Test
    void theRoundTripIgnoresShortDelaysAndFollowsLastingOnes() {
        StreamWindow window = busy(20);
        window.responded(300 * MS, 1, 6000 * MS);
        assertEquals(20 * MS, window.roundTripNanos());
        window.responded(80 * MS, 1, 7000 * MS);
        window.responded(90 * MS, 1, 12_000 * MS);
        assertEquals(80 * MS, window.roundTripNanos());
    }
}
