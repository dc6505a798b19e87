// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

import static io.rackspan.failover.FlushStall.NONE;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** The controller acts on a stalled flush within seconds, but only if the stall stands out. */
final class HungFlushTest {

    private static final FlushStall HUNG = new FlushStall(1250, 0);

    private final TimedCluster cluster =
        new TimedCluster(4, "abc", List.of(List.of(1, 2, 3)), TimedCluster.TWO_RACKS);

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Brokers 1, 2 and so on report these stalls for that long. */
    private void report(long ms, FlushStall... stalls) {
        cluster.badDirectories = new ArrayList<>();
        cluster.flushStalls = new HashMap<>();
        for (int id = 1; id <= stalls.length; id++) {
            cluster.flushStalls.put(id, stalls[id - 1]);
            if (stalls[id - 1].currentMs() >= 1000) {
                cluster.badDirectories.add(new BadDirectory(id, "/data", stalls[id - 1].currentMs()));
            }
        }
        cluster.run(ms);
    }

    private void assertNothingHappens(FlushStall... stalls) {
        report(3000, stalls);
        assertEquals(List.of(), cluster.elected);
        assertEquals(List.of(), cluster.fenced);
    }

    @Test
    void leaderMovesWithTheFirstReportAndItsBrokerReturnsWithTheDisk() {
        assertNothingHappens(new FlushStall(1249, 0));
        report(ContactReport.PERIOD_MS, HUNG);
        assertEquals(List.of(2), cluster.elected);
        report(3000, HUNG);
        assertEquals(List.of(1), cluster.fenced);
        cluster.takeOver(FailoverSettings.DEFAULT);
        report(1000, new FlushStall(4000, 3000));
        assertEquals(true, cluster.controller.registration(1).fenced());
        report(1000, new FlushStall(0, 4000));
        assertEquals(false, cluster.controller.registration(1).fenced());
    }

    @Test
    void disksThatAreSlowTogetherMoveNobody() {
        assertNothingHappens(new FlushStall(900, 0), new FlushStall(800, 0), new FlushStall(700, 0));
        assertNothingHappens(new FlushStall(1600, 0), new FlushStall(900, 0), new FlushStall(900, 0));
        assertNothingHappens(new FlushStall(4000, 0), new FlushStall(3900, 0), new FlushStall(3900, 0));
    }

    @Test
    void lastDiskToRecoverFromASharedStallIsNotHung() {
        assertNothingHappens(new FlushStall(4500, 0), new FlushStall(0, 2000), new FlushStall(0, 2000));
    }

    @Test
    void volumeAtItsLimitNeedsALongerStall() {
        assertNothingHappens(new FlushStall(2500, 1000));
        report(ContactReport.PERIOD_MS, new FlushStall(3000, 1000));
        assertEquals(List.of(2), cluster.elected);
    }

    @Test
    void longStallIsAHangWhateverCameBefore() {
        assertNothingHappens(new FlushStall(4900, 4000));
        assertNothingHappens(new FlushStall(4900, 4000));
        report(ContactReport.PERIOD_MS, new FlushStall(5000, 4000));
        assertEquals(List.of(2), cluster.elected);
    }

    @Test
    void replicasWithPromptFlushesMustMeetTheMinimums() {
        assertNothingHappens(HUNG, new FlushStall(0, 750), NONE);
    }

    @Test
    void silentBrokerIsNoEvidenceOfPromptFlushes() {
        cluster.pause(3);
        cluster.run(750);
        report(ContactReport.PERIOD_MS, HUNG);
        assertEquals(List.of(), cluster.elected);
    }

    @Test
    void recurringStallsDoNotMoveLeadersBackAndForth() {
        report(3000, NONE);
        report(3000, HUNG);
        report(3000, NONE);
        cluster.alterIsr(0, List.of(1, 2, 3), Electable.NONE);
        report(3000, NONE, HUNG);
        report(3000, HUNG);
        assertEquals(List.of(2), cluster.elected);
        assertEquals(List.of(1), cluster.fenced);
    }
}
