// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Partitions move from broker 2 to broker 3, whose own rate is 777. */
final class CopyThrottleTest {

    private static final Map<String, String> FORMER = Map.of(FakeSettings.RATE, "777");
    private static final Move FIRST = new Move("t", 0, List.of(1, 2), List.of(1, 3));
    private static final Move SECOND = new Move("t", 1, List.of(1, 2), List.of(1, 3));

    private final FakeMoveCluster cluster = new FakeMoveCluster(Views.of("abb", Clusters.topic("t", 2, 1, 2)));
    private final FakeSettings settings = new FakeSettings();
    private final List<String> warnings = new ArrayList<>();

    CopyThrottleTest() {
        settings.broker(3).putAll(FORMER);
    }

    private CopyThrottle throttle(long rate) {
        return new CopyThrottle(settings.admin(), rate, warnings::add);
    }

    private CopyThrottle start(CopyThrottle throttle, Move move) throws Exception {
        assertEquals(Map.of(), throttle.add(cluster.read(), List.of(move)));
        cluster.running.put(move.id(), move);
        return throttle;
    }

    private void end(CopyThrottle throttle, Move move) throws Exception {
        cluster.running.remove(move.id());
        throttle.end(cluster.read());
    }

    /** Resumes an interrupted run that has started the first move, and finishes it. */
    private void resume() throws Exception {
        CopyThrottle later = throttle(20);
        assertEquals(Set.of(FIRST.id()), later.resume(cluster.read()));
        assertEquals("20", settings.broker(3).get(FakeSettings.RATE));
        end(later, FIRST);
        assertEquals(FORMER, settings.broker(3));
    }

    @Test
    void aResumedRunLeavesTheEntriesOfAnOperator() throws Exception {
        settings.topic("t").put(FakeSettings.FOLLOWERS, "0:3,1:3");
        start(throttle(10), FIRST);
        resume();
        assertEquals(Map.of(FakeSettings.FOLLOWERS, "0:3,1:3"), settings.topic("t"));
    }

    @Test
    void aForgottenLeaderThrottleDoesNotHideAnInterruptedRun() throws Exception {
        settings.topic("t").put(FakeSettings.LEADERS, "0:1,0:2");
        start(throttle(10), FIRST);
        resume();
        assertEquals(Map.of(FakeSettings.LEADERS, "0:1,0:2"), settings.topic("t"));
    }

    @Test
    void aTopicThatThrottlesAllReplicasKeepsItsSetting() throws Exception {
        settings.topic("t").put(FakeSettings.FOLLOWERS, "*");
        start(throttle(10), FIRST);
        resume();
        assertEquals(Map.of(FakeSettings.FOLLOWERS, "*"), settings.topic("t"));
    }

    @Test
    void aRateThatAnotherReassignmentBeganToUseIsRestoredByALaterRun() throws Exception {
        CopyThrottle first = start(throttle(10), FIRST);
        settings.topic("t").merge(FakeSettings.FOLLOWERS, ",1:3", String::concat);
        cluster.running.put(SECOND.id(), SECOND);
        end(first, FIRST);
        assertEquals("10", settings.broker(3).get(FakeSettings.RATE));
        assertTrue(warnings.toString().contains("stays on broker 3"), warnings.toString());

        CopyThrottle later = throttle(20);
        assertEquals(Set.of(), later.resume(cluster.read()));
        end(later, SECOND);
        assertEquals(FORMER, settings.broker(3));
        assertEquals(Map.of(FakeSettings.FOLLOWERS, "1:3"), settings.topic("t"));
    }

    @Test
    void aRateThatSomebodyElseHasSetStaysWithoutAMark() throws Exception {
        CopyThrottle first = start(throttle(10), FIRST);
        settings.broker(3).put(FakeSettings.RATE, "30");
        settings.topic("t").merge(FakeSettings.FOLLOWERS, ",1:3", String::concat);
        cluster.running.put(SECOND.id(), SECOND);
        end(first, FIRST);
        assertEquals(Map.of(FakeSettings.RATE, "30"), settings.broker(3));
        assertEquals(List.of(), warnings);
    }

    @Test
    void theLastOfTwoRunsRestoresTheRate() throws Exception {
        CopyThrottle first = start(throttle(10), FIRST);
        CopyThrottle second = start(throttle(20), SECOND);
        end(first, FIRST);
        assertEquals("20", settings.broker(3).get(FakeSettings.RATE));
        end(second, SECOND);
        assertEquals(List.of(FORMER, Map.of()), List.of(settings.broker(3), settings.topic("t")));
    }

    @Test
    void aRunSetsItsRateAgainAfterAnotherHasRestoredIt() throws Exception {
        CopyThrottle first = start(throttle(10), FIRST);
        resume();
        start(first, SECOND);
        assertEquals("10", settings.broker(3).get(FakeSettings.RATE));
        end(first, SECOND);
        assertEquals(FORMER, settings.broker(3));
    }
}
