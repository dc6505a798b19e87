// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayDeque;
import java.util.Deque;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Producers at full speed, and a follower behind a link with a round trip and a bandwidth, in simulated time. */
final class AppendWindowTest {

    private static final long MS = 1_000_000;
    private static final int MB = 1_000_000;
    private static final int REQUESTS = 2000;

    private record Sent(int producer, AppendWindow.Waiting waiting, long confirmedAt) { }

    /** Measured over the second half of a run. */
    private record Result(double mbPerSecond, long longestWaitMs, long meanWaitMs) { }

    private final AppendWindow window = new AppendWindow();
    private long now;

    private Result run(int producers, int inFlight, int bytes, int roundTripMs, int mbPerSecond) {
        Deque<Sent> link = new ArrayDeque<>();
        int[] unanswered = new int[producers];
        boolean[] muted = new boolean[producers];
        long linkFreeAt = now;
        long halfway = 0;
        long longest = 0;
        long total = 0;
        for (int confirmed = 0; confirmed < REQUESTS; confirmed++) {
            for (int producer = 0; producer < producers; producer++) {
                while (!muted[producer] && unanswered[producer] < inFlight) {
                    AppendWindow.Waiting waiting = window.add(bytes, now);
                    linkFreeAt = Math.max(linkFreeAt, now) + 1000L * bytes / mbPerSecond;
                    link.add(new Sent(producer, waiting, linkFreeAt + roundTripMs * MS));
                    unanswered[producer]++;
                    muted[producer] = !waiting.fits();
                }
            }
            Sent first = link.removeFirst();
            now = first.confirmedAt();
            window.remove(first.waiting(), true, now);
            muted[first.producer()] &= --unanswered[first.producer()] > 0;
            if (confirmed < REQUESTS / 2) {
                halfway = now;
            } else {
                longest = Math.max(longest, now - first.waiting().sinceNanos());
                total += now - first.waiting().sinceNanos();
            }
        }
        link.forEach(sent -> window.remove(sent.waiting(), false, now));
        return new Result(500.0 * REQUESTS * bytes / (now - halfway), longest / MS, 2 * total / REQUESTS / MS);
    }

    @ParameterizedTest
    @CsvSource({"1, 1000000", "4, 1000000", "1, 100000", "20, 16000", "20, 200000"})
    void aFullLinkQueuesAboutTwiceAsLongAsInStockKafkaAtMost(int producers, int bytes) {
        Result stock = new AppendWindowTest().run(producers, 1, bytes, 20, 5);
        Result result = run(producers, Pipeline.MAX_REQUESTS, bytes, 20, 5);
        assertTrue(result.longestWaitMs() <= 2.2 * stock.longestWaitMs(), result + " against " + stock);
        assertTrue(result.mbPerSecond() >= 0.99 * stock.mbPerSecond(), result + " against " + stock);
    }

    @ParameterizedTest
    @CsvSource({"1, 200", "1, 16000", "1, 1000000", "20, 16000"})
    void aWideLinkCarriesFiveRequestsOfEachProducerPerRoundTrip(int producers, int bytes) {
        Result result = run(producers, 5, bytes, 100, 200);
        assertTrue(result.mbPerSecond() >= 45.0 * producers * bytes / MB, result.toString());
        assertTrue(result.longestWaitMs() <= 110, result.toString());
    }

    @ParameterizedTest
    @CsvSource({"1, 1000000", "20, 16000"})
    void theWindowFollowsALongerRoundTrip(int producers, int bytes) {
        run(producers, 5, bytes, 1, 200);
        Result result = run(producers, 5, bytes, 100, 200);
        assertTrue(result.mbPerSecond() >= 45.0 * producers * bytes / MB, result.toString());
    }

    @ParameterizedTest
    @CsvSource({"1000000, 20", "1000000, 100", "200000, 2"})
    void requestsThatFillALinkAloneMostlyQueueAsInStockKafka(int bytes, int roundTripMs) {
        Result stock = new AppendWindowTest().run(1, 1, bytes, roundTripMs, 5);
        Result result = run(1, 5, bytes, roundTripMs, 5);
        assertTrue(result.meanWaitMs() <= 1.1 * stock.meanWaitMs(), result + " against " + stock);
    }

    @Test
    void theWindowFollowsAHigherBandwidth() {
        run(1, 5, MB, 100, 5);
        Result result = run(1, 5, MB, 100, 200);
        assertTrue(result.mbPerSecond() >= 45, result.toString());
    }

    @Test
    void theWindowFollowsALowerBandwidth() {
        run(1, Pipeline.MAX_REQUESTS, MB, 20, 500);
        Result result = run(1, Pipeline.MAX_REQUESTS, MB, 20, 5);
        assertTrue(result.longestWaitMs() <= 420, result.toString());
    }

    @Test
    void rejectedRequestsNeitherOpenNorFillTheWindow() {
        window.remove(window.add(MB, 0), false, 1);
        assertTrue(window.add(AppendWindow.MIN_BYTES, 2).fits());
        assertFalse(window.add(1, 3).fits());
    }
}
