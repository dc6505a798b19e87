// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static io.rackspan.failover.TimedCluster.CONTROLLER;
import static io.rackspan.failover.TimedCluster.TWO_RACKS;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Each condition of early fencing, on a simulated clock. */
final class EarlyFencingTest {

    /** The timeout, the wait for the next heartbeats, and a tick. */
    private static final int DETECTION_MS = 1300;
    private static final long LEADER_FENCED_MS = DETECTION_MS + EarlyFencing.LEADER_DELAY_MS;
    private static final int LONG_MS = 8000;
    private static final List<List<Integer>> ROTATED = List.of(List.of(1, 2, 3), List.of(2, 3, 1), List.of(3, 1, 2));

    private TimedCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void assertFencedAfter(long ms, Integer... brokers) {
        cluster.run(ms);
        assertEquals(List.of(brokers), cluster.fenced);
    }

    private void assertNothingHappens() {
        assertFencedAfter(LONG_MS);
        assertEquals(List.of(), cluster.elected);
    }

    @Test
    void aSilentLeaderIsReplacedAfterTheTimeoutAndStaysListedForASecond() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.pause(1);
        assertFencedAfter(700);
        assertEquals(1, cluster.partition(0).leader);
        assertFencedAfter(DETECTION_MS - 700);
        assertEquals(2, cluster.partition(0).leader);
        assertEquals(Set.of(2, 3), cluster.isr(0));
        assertFencedAfter(900);
        assertFencedAfter(LEADER_FENCED_MS - DETECTION_MS - 900, 1);
    }

    @Test
    void aReplacedLeaderThatIsHeardAgainIsNotFenced() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.pause(1);
        cluster.run(DETECTION_MS);
        cluster.heal();
        assertFencedAfter(LONG_MS);
        assertEquals(List.of(2), cluster.elected);
    }

    @Test
    void aLeaderIsTheWitnessOfItsFollower() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.pause(3);
        assertFencedAfter(DETECTION_MS, 3);
    }

    @Test
    void theBrokersOfAFailedRackDoNotSucceedEachOther() {
        cluster = new TimedCluster("aaabc", List.of(List.of(1, 2, 3, 4, 5), List.of(2, 3, 1, 5, 4),
            List.of(3, 1, 2, 4, 5)));
        cluster.pause(1, 2, 3);
        cluster.run(LEADER_FENCED_MS);
        assertEquals(Set.of(1, 2, 3), Set.copyOf(cluster.fenced));
        assertEquals(List.of(4, 4, 5), cluster.elected.stream().sorted().toList());
    }

    @Test
    void anUnconfirmedSuspectLeadsIfNoOtherReplicaCan() {
        cluster = new TimedCluster("aabc", List.of(List.of(1, 2, 3), List.of(2, 3, 4), List.of(3, 4, 1)));
        cluster.alterIsr(0, List.of(1, 2), null);
        cluster.alterIsr(0, List.of(1, 2, 3), Electable.of(List.of(1, 2)));
        cluster.cut(List.of(2), List.of(CONTROLLER));
        cluster.pause(1);
        assertFencedAfter(LONG_MS, 1);
        assertEquals(2, cluster.partition(0).leader);
    }

    @Test
    void onlyAMemberOfTheElectableSetSucceeds() {
        cluster = new TimedCluster("abc", List.of(List.of(1, 2, 3)));
        cluster.alterIsr(0, List.of(1, 2, 3), Electable.of(List.of(1, 3)));
        cluster.pause(1);
        cluster.run(DETECTION_MS);
        assertEquals(List.of(3), cluster.elected);
        assertFencedAfter(LONG_MS, 1);
    }

    @Test
    void oneWitnessThatHearsTheSuspectIsAVeto() {
        cluster = new TimedCluster("abc", ROTATED);
        cluster.cut(List.of(1), List.of(CONTROLLER, 2));
        assertNothingHappens();
        cluster.cut(List.of(1), List.of(3));
        assertFencedAfter(LEADER_FENCED_MS, 1);
    }

    @Test
    void aSuspectWithoutWitnessesIsNotFenced() {
        cluster = new TimedCluster("aabc", List.of(List.of(1, 2, 3), List.of(3, 4, 1)));
        cluster.pause(2);
        cluster.cut(List.of(3), List.of(4)); // Some report of silence makes the controller look.
        assertFencedAfter(LONG_MS);
    }

    @Test
    void aBrokerThatTheControllerHearsIsNotFenced() {
        cluster = new TimedCluster("abc", ROTATED);
        cluster.cut(List.of(1), List.of(2, 3));
        assertFencedAfter(LONG_MS);
    }

    @Test
    void silenceInTwoRacksFencesNobody() {
        cluster = new TimedCluster("abcd", List.of(List.of(3, 1, 2, 4)));
        cluster.pause(1, 2);
        assertFencedAfter(LONG_MS);
    }

    @Test
    void nobodyIsFencedIfTheOtherBrokersSpanTooFewRacks() {
        cluster = new TimedCluster(3, "abc", ROTATED, Map.of("min.insync.racks", "3"));
        cluster.pause(1);
        assertFencedAfter(LONG_MS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void silenceCountsFromWhenTheControllerListens(boolean isNew) {
        cluster = new TimedCluster("abc", ROTATED);
        cluster.controllerRuns = false;
        cluster.pause(1);
        cluster.run(5000);
        cluster.controllerRuns = true;
        if (isNew) {
            cluster.takeOver(FailoverSettings.DEFAULT);
        }
        assertFencedAfter(950);
        assertEquals(List.of(), cluster.elected);
        assertFencedAfter(LEADER_FENCED_MS - 950, 1);
    }

    @Test
    void witnessesThatWerePausedAccuseNobody() {
        cluster = new TimedCluster("abc", ROTATED);
        cluster.cut(List.of(1), List.of(CONTROLLER));
        cluster.pause(2, 3);
        cluster.run(3000);
        cluster.broker(2).runs = true;
        cluster.broker(3).runs = true;
        cluster.cut(List.of(1), List.of(2, 3)); // Their connections take a moment to recover.
        cluster.run(600);
        cluster.heal();
        assertNothingHappens();
    }

    @Test
    void aSecondRackWaitsForAMinute() {
        cluster = new TimedCluster("abcd", List.of(List.of(4, 1, 2, 3)));
        cluster.pause(1);
        assertFencedAfter(DETECTION_MS, 1);
        cluster.pause(2);
        assertFencedAfter(EarlyFencing.RACK_PAUSE_MS - DETECTION_MS, 1);
        assertFencedAfter(2 * DETECTION_MS, 1, 2);
    }

    @Test
    void aBrokerThatOnlyPausedIsSparedForTenMinutesUnlessItRestarts() {
        cluster = new TimedCluster("abc", List.of(List.of(3, 1, 2)));
        cluster.pause(1);
        assertFencedAfter(DETECTION_MS, 1);
        cluster.heal();
        cluster.run(2000);
        cluster.pause(1);
        assertFencedAfter(EarlyFencing.BROKER_PAUSE_MS - LONG_MS, 1);
        assertFencedAfter(LONG_MS, 1, 1);
        cluster.start(1, FailoverSettings.DEFAULT);
        cluster.run(2000);
        cluster.pause(1);
        assertFencedAfter(DETECTION_MS, 1, 1, 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUncleanElectionWaitsForTheSession(boolean isUnclean) {
        cluster = new TimedCluster("abc", ROTATED);
        cluster.controller.setting("unclean.leader.election.enable", "" + isUnclean);
        cluster.alterIsr(0, List.of(1, 2, 3), Electable.of(List.of(1)));
        cluster.pause(1);
        cluster.run(LONG_MS);
        assertEquals(isUnclean ? List.of() : List.of(1), cluster.fenced);
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "3, 1"})
    void lowerLevelsAndTopicsWithoutRacksKeepTheSession(int level, String minRacks) {
        cluster = new TimedCluster(level, "abc", ROTATED, Map.of("min.insync.racks", minRacks));
        assertEquals(ContactReport.NONE, ContactReport.in(cluster.broker(2).heartbeat()));
        cluster.pause(1);
        assertFencedAfter(LONG_MS);
    }

    @Test
    void theLevelCanChangeWhileBrokersRun() {
        cluster = new TimedCluster(2, "abc", ROTATED, TWO_RACKS);
        assertEquals("", cluster.controller.setLevel(3));
        cluster.run(2000);
        cluster.pause(1);
        assertFencedAfter(LEADER_FENCED_MS, 1);
        assertEquals("", cluster.controller.setLevel(2));
        cluster.run(100);
        assertEquals(ContactReport.NONE, ContactReport.in(cluster.broker(2).heartbeat()));
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "1, true", "3, false", "3, true"})
    void anyNodeTurnsItOff(int node, boolean handsOver) {
        cluster = new TimedCluster("abc", List.of(List.of(2, 1, 3)));
        configure(node, new FailoverSettings(false, handsOver, 1000));
        cluster.pause(1);
        assertFencedAfter(LONG_MS);
    }

    @ParameterizedTest
    @ValueSource(ints = {CONTROLLER, 1, 3})
    void theLongestTimeoutApplies(int node) {
        cluster = new TimedCluster("abc", List.of(List.of(2, 1, 3)));
        configure(node, new FailoverSettings(true, true, 3000));
        cluster.pause(1);
        assertFencedAfter(2700);
        assertFencedAfter(600, 1);
    }

    private void configure(int node, FailoverSettings settings) {
        if (node == CONTROLLER) {
            cluster.takeOver(settings);
        } else {
            cluster.start(node, settings);
            cluster.alterIsr(0, List.of(1, 2, 3), null);
        }
        cluster.run(5000);
    }
}
