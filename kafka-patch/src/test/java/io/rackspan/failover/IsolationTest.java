// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.metadata.Replicas;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Each condition of the handover from an isolated leader, on a simulated clock. */
final class IsolationTest {

    /** Twice the timeout, the wait for the next heartbeats, and a tick. */
    private static final int DETECTION_MS = 2300;
    private static final int LONG_MS = 30_000;
    private static final List<List<Integer>> ALL = List.of(List.of(1, 2, 3, 4));

    private TimedCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void isolateRackA() {
        cluster.cut(List.of(1, 2), List.of(3, 4));
    }

    private void assertElectedAfter(long ms, Integer... leaders) {
        cluster.run(ms);
        assertEquals(List.of(leaders), cluster.elected);
    }

    @Test
    void leadershipLeavesAnIsolatedRackAndDoesNotReturn() {
        cluster = new TimedCluster("aabc", ALL);
        isolateRackA();
        assertElectedAfter(1400);
        assertElectedAfter(DETECTION_MS - 1400, 3);
        assertEquals(Set.of(3, 4), cluster.isr(0));
        cluster.controller.balanceLeaders();
        assertElectedAfter(3 * Isolation.MEMORY_MS, 3);
        assertEquals(List.of(), cluster.fenced);
    }

    @Test
    void anEligibleReplicaTakesOverAfterTheIsrHasShrunk() {
        cluster = new TimedCluster("aabc", ALL);
        cluster.alterIsr(0, List.of(1, 2, 4), null);
        cluster.alterIsr(0, List.of(1, 2), null);
        isolateRackA();
        assertElectedAfter(DETECTION_MS, 4);
        assertEquals(Set.of(4), cluster.isr(0));
        assertEquals(Set.of(1, 2), Set.copyOf(Replicas.toList(cluster.partition(0).elr)));
    }

    @Test
    void onlyAMemberOfTheElectableSetTakesOver() {
        cluster = new TimedCluster("aabc", ALL);
        cluster.alterIsr(0, List.of(1, 2, 3, 4), Electable.of(List.of(1, 4)));
        isolateRackA();
        assertElectedAfter(DETECTION_MS, 4);
    }

    @Test
    void anIncompleteReplicaNeverTakesOver() {
        cluster = new TimedCluster(3, "aabc", ALL, Map.of("min.insync.replicas", "2",
            "unclean.leader.election.enable", "true"));
        cluster.alterIsr(0, List.of(1, 2), null);
        cluster.controller.setting("min.insync.racks", "2");
        isolateRackA();
        assertElectedAfter(LONG_MS);
        assertEquals(1, cluster.partition(0).leader);
    }

    @Test
    void aLeaderThatCanMeetTheMinimumsStays() {
        cluster = new TimedCluster("abcd", ALL);
        cluster.cut(List.of(1, 2), List.of(3, 4));
        assertElectedAfter(LONG_MS);
    }

    @Test
    void aLeaderStaysIfTheOtherSideCannotMeetThemEither() {
        cluster = new TimedCluster("aabb", ALL);
        isolateRackA();
        assertElectedAfter(LONG_MS);
    }

    @Test
    void aReachableNeighbourOfTheLeaderCounts() {
        cluster = new TimedCluster("aab", List.of(List.of(1, 2, 3), List.of(3, 2, 1)));
        cluster.cut(List.of(1), List.of(3));
        assertElectedAfter(DETECTION_MS, 3);
        assertEquals(Set.of(2, 3), cluster.isr(0));
    }

    @Test
    void leadershipMovesOnlyOnceWhenNoRackReachesAnother() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.cut(List.of(1), List.of(2, 3));
        cluster.cut(List.of(2), List.of(3));
        assertElectedAfter(Isolation.MEMORY_MS, 2);
    }

    @Test
    void aCutInOneDirectionIsEnough() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.cutOneWay(1, 2);
        cluster.cutOneWay(1, 3);
        assertElectedAfter(DETECTION_MS, 2);
    }

    @Test
    void aSlowLeaderThatStillFetchesStays() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3), List.of(2, 1, 3), List.of(3, 1, 2)));
        cluster.broker(1).answers = false;
        assertElectedAfter(LONG_MS);
    }

    @Test
    void aSlowLeaderThatFollowsNothingStays() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        for (int stall = 0; stall < 3; stall++) {
            cluster.broker(1).answers = false;
            assertElectedAfter(9000);
            cluster.broker(1).answers = true;
            assertElectedAfter(1000);
        }
    }

    @Test
    void aSwampedLeaderStaysWhileItsQueueDrains() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.broker(1).answers = false;
        cluster.broker(1).isSwamped = true;
        assertElectedAfter(3500);
        cluster.broker(1).isSwamped = false;
        assertElectedAfter(5500);
    }

    @Test
    void aSwampedLeaderThatIsCutOffIsReplacedLater() {
        cluster = new TimedCluster("aabc", ALL);
        cluster.broker(1).isSwamped = true;
        isolateRackA();
        assertElectedAfter(9000);
        assertElectedAfter(2000, 3);
    }

    @Test
    void swampedFollowersAndAnEarlierQueueDelayNothing() {
        cluster = new TimedCluster("aabc", ALL);
        cluster.broker(1).isSwamped = true;
        cluster.run(1000);
        cluster.broker(1).isSwamped = false;
        cluster.broker(4).isSwamped = true;
        cluster.run(3000);
        isolateRackA();
        assertElectedAfter(DETECTION_MS, 3);
    }

    /** This is also how a cut looks behind a proxy. */
    @Test
    void aLeaderThatOnlyAcceptsConnectionsIsReplacedLater() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.broker(1).answers = false;
        assertElectedAfter(11_000, 2);
    }

    @Test
    void aSlowLeaderThatIsThenCutOffIsReplaced() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.broker(1).answers = false;
        assertElectedAfter(3000);
        cluster.cut(List.of(1), List.of(2, 3));
        assertElectedAfter(4000, 2);
    }

    @Test
    void aShortCutDoesNotCountAgainstALeaderThatIsSlowLater() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.cut(List.of(1), List.of(2, 3));
        cluster.run(1000);
        cluster.heal();
        cluster.run(LONG_MS);
        cluster.broker(1).answers = false;
        assertElectedAfter(9000);
    }

    @Test
    void aLeaderThatResumesAfterAPauseStays() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.takeOver(new FailoverSettings(false, true, 1000));
        cluster.pause(1);
        cluster.run(5000);
        cluster.heal();
        cluster.broker(1).answers = false;
        cluster.run(1000);
        cluster.broker(1).answers = true;
        assertElectedAfter(LONG_MS);
    }

    @Test
    void theSettingTurnsItOff() {
        cluster = new TimedCluster("aabc", ALL);
        cluster.takeOver(new FailoverSettings(true, false, 1000));
        isolateRackA();
        assertElectedAfter(LONG_MS);
    }

    @Test
    void aLoweredMinimumKeepsTheLeader() {
        cluster = new TimedCluster("aabc", ALL);
        cluster.controller.setClusterDefault("min.insync.racks", "2");
        cluster.controller.setting("min.insync.racks", "1");
        isolateRackA();
        assertElectedAfter(LONG_MS);
    }
}
