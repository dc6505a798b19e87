// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.metadata.Replicas;

import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Early fencing and requested elections with brokers 1 and 2 in one site, and 3 and 4 in the other. */
final class TwoSitesTest {

    private static final List<Integer> A = List.of(1, 2);
    private static final List<Integer> B = List.of(3, 4);
    private static final int LONG_MS = 8000;

    private final TimedCluster cluster = new TimedCluster("aabb",
        List.of(List.of(1, 3, 2, 4), List.of(2, 4, 1, 3), List.of(3, 4, 1, 2), List.of(4, 2, 3, 1)));

    @AfterEach
    void close() {
        cluster.close();
    }

    private void assertNothingHappens() {
        cluster.run(LONG_MS);
        assertEquals(List.of(), cluster.fenced);
        assertEquals(List.of(), cluster.elected);
    }

    private void cutTheLink() {
        cluster.cut(A, B);
        assertNothingHappens();
    }

    private void pauseFor(int ms, int... brokers) {
        cluster.pause(brokers);
        cluster.run(ms);
        IntStream.of(brokers).forEach(id -> cluster.broker(id).runs = true);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeadSiteLosesItsLeadersAndIsFencedWithinThreeSeconds(boolean wasCut) {
        if (wasCut) {
            cutTheLink();
        }
        cluster.pause(3, 4);
        cluster.run(1800);
        assertEquals(A, cluster.elected);
        cluster.run(1200);
        assertEquals(B, cluster.fenced);
        assertEquals(Set.copyOf(A), cluster.isr(0));
    }

    @Test
    void aOneWayCutFencesNobody() {
        A.forEach(from -> B.forEach(to -> cluster.cutOneWay(from, to)));
        assertNothingHappens();
    }

    @Test
    void aSiteThatLosesOnlyTheControllerKeepsItsSession() {
        cluster.cut(B, List.of(TimedCluster.CONTROLLER));
        cluster.cut(List.of(3), A);
        cluster.run(LONG_MS);
        assertEquals(List.of(), cluster.fenced);
    }

    @Test
    void aCutLinkDoesNotConfirmThePauseOfABroker() {
        cutTheLink();
        pauseFor(5000, 3);
        assertNothingHappens();
    }

    @Test
    void aSiteMayPauseForLongerThanTheTimeout() {
        pauseFor(1200, 3, 4);
        assertNothingHappens();
    }

    @Test
    void anOverloadThatAlsoDelaysTheOtherSiteFencesNobody() {
        cluster.pause(3, 4);
        for (int round = 0; round < 4; round++) {
            pauseFor(800, 1);
            cluster.run(1300);
        }
        cluster.heal();
        assertNothingHappens();
    }

    @Test
    void aSiteWithoutLeadersKeepsItsSession() {
        cluster.prefer(2, 1, 2, 3, 4);
        cluster.prefer(3, 2, 1, 3, 4);
        cluster.elected.clear();
        cluster.pause(3, 4);
        assertNothingHappens();
    }

    @Test
    void aRequestedElectionCrossesTheCutAndDropsTheOtherSite() {
        cutTheLink();
        cluster.prefer(2, 2, 1, 3, 4);
        assertEquals(Set.copyOf(A), cluster.isr(2));
        cluster.alterIsr(3, B, null);
        cluster.prefer(3, 1, 2, 3, 4);
        assertEquals(Set.of(1), cluster.isr(3));
        assertEquals(Set.of(2, 3, 4), Set.copyOf(Replicas.toList(cluster.partition(3).elr)));
        cluster.run(LONG_MS);
        assertEquals(List.of(2, 1), cluster.elected);
    }

    /** An idle connection can deliver one more request through a cut in the other direction. */
    @Test
    void aLateRequestOfTheOtherSiteDoesNotHoldUpARequestedElection() {
        cutTheLink();
        cluster.alterIsr(3, B, null);
        cluster.run(10_000);
        A.forEach(broker -> cluster.broker(broker).contacts.fetchedBy(4));
        cluster.run(2500);
        cluster.prefer(3, 1, 2, 3, 4);
        assertEquals(List.of(1), cluster.elected);
    }

    @Test
    void anEligibleReplicaThatOnlyLagsIsNotElected() {
        cluster.alterIsr(2, B, null);
        cluster.prefer(2, 1, 2, 3, 4);
        assertNothingHappens();
    }

    @Test
    void aReplicaThatMayLackRecordsIsNotElected() {
        cluster.controller.setting("unclean.leader.election.enable", "true");
        cutTheLink();
        cluster.alterIsr(2, List.of(3, 4, 2), null);
        cluster.alterIsr(2, B, null);
        cluster.prefer(2, 1, 2, 3, 4);
        cluster.alterIsr(3, List.of(1, 2, 3, 4), Electable.of(List.of(2, 4)));
        cluster.prefer(3, 1, 2, 3, 4);
        assertNothingHappens();
    }
}
