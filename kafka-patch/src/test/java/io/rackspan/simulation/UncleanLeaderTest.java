// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** An uncleanly elected leader has every record, and loses its unflushed data before a follower rejoins the ISR. */
@ExtendWith(Quiet.class)
final class UncleanLeaderTest {

    private static final String STEPS = "PRODUCE 1 981273, PRODUCE_ONE 3 751541, CALM 3 836997, STOP 2 524410, "
        + "SETTLE 3 409501, RACK_KILL 3 320401, START 1 736640, START 3 473224, HEARTBEAT 3 715765, "
        + "UNCLEAN_ELECTION 3 528158, POWER_CUT 3 767805";

    private static int lostRecords(int minRacks, int level) {
        Setup setup = new Setup(List.of("a", "b", "a"), List.of(3, 1, 2), 3, minRacks, level, 1, Set.of());
        History history = new History(setup, History.steps(STEPS));
        Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
        assertNull(outcome.violation(), () -> String.join("\n", Simulation.story(history, Set.of())));
        return outcome.excused();
    }

    @Test
    void aProtectedPartitionRecoversTheRecords() {
        assertEquals(0, lostRecords(2, 1));
    }

    @Test
    void levelZeroLosesThemAsStockKafkaDoes() {
        assertEquals(1, lostRecords(1, 0));
    }
}
