// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** Histories in which stock Kafka loses a record, and a protected partition does not. */
@ExtendWith(Quiet.class)
final class StockLossesTest {

    private static int lostRecords(int minReplicas, int level, String steps) {
        Setup setup = new Setup(List.of("a", "b", "a"), List.of(3, 1, 2), minReplicas, level == 0 ? 1 : 2, level, 1,
            level == 0 ? Set.of(1, 2, 3) : Set.of());
        History history = new History(setup, History.steps(steps));
        Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
        assertNull(outcome.violation(), () -> String.join("\n", Simulation.story(history, Set.of())));
        return outcome.excused();
    }

    @Test
    void anUncleanLeaderLosesPowerBeforeAFollowerRejoins() {
        String steps = "PRODUCE 1 981273, PRODUCE_ONE 3 751541, CALM 3 836997, STOP 2 524410, SETTLE 3 409501, "
            + "RACK_KILL 3 320401, START 1 736640, START 3 473224, HEARTBEAT 3 715765, UNCLEAN_ELECTION 3 528158, "
            + "POWER_CUT 3 767805";
        assertEquals(1, lostRecords(3, 0, steps));
        assertEquals(0, lostRecords(3, 1, steps));
    }

    @Test
    void aLeaderDoesNotCountARestartedFollower() {
        String steps = "FENCE 1 0, METADATA 3 0, KILL 2 0, PRODUCE 3 0, START 2 0, METADATA 2 0, FETCH 2 1, FETCH 2 1, "
            + "FETCH 2 1, NEW_DISK 3 0";
        assertEquals(0, lostRecords(2, 0, steps));
        assertEquals(0, lostRecords(2, 1, steps));
    }
}
