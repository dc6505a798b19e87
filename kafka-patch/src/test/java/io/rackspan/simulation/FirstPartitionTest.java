// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** Partition 0 has two replicas, partition 1 has three, and min.insync.replicas is 3. Two brokers then fail. */
@ExtendWith(Quiet.class)
final class FirstPartitionTest {

    private static final String STEPS = "REASSIGN_BACK 1 840618, PRODUCE 1 646924 1, PRODUCE 3 1021265 1, "
        + "CALM 2 314569, FENCE 1 353029, RACK_POWER_CUT 2 943197, POWER_CUT 3 95409 1";

    private static Simulation.Outcome play(int level) {
        Setup setup = new Setup(List.of("a", "b", "a"), List.of(2, 1, 3), 3, 1, level, 1, Set.of(), List.of(3, 1, 2));
        History history = new History(setup, History.steps(STEPS));
        Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
        assertNull(outcome.violation(), () -> String.join("\n", Simulation.story(history, Set.of())));
        return outcome;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aShortFirstPartitionDoesNotWeakenTheOthers(int level) {
        assertEquals(0, play(level).excused());
    }
}
