// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertNull;

/** Removing replicas raises the leader epoch even if the partition has no leader. */
@ExtendWith(Quiet.class)
final class CancelledInRecoveryTest {

    @Test
    void theLastLeaderIsStillElectedWithoutTheAbsentReplica() {
        Setup setup = new Setup(List.of("a", "b", "c", "a", "b", "c"), List.of(4, 1, 6), 2, 1, 2, 1, Set.of());
        History history = new History(setup, History.steps("FETCH 6 851209, PRODUCE_QUORUM 1 467002, "
            + "RACK_POWER_CUT 4 116583, DELIVER 4 314316, REASSIGN_BACK 3 464514, KILL 6 566971, START 4 679323, "
            + "START 6 1025120, CANCEL 4 1046796"));
        assertNull(Simulation.play(history, Set.of(), null).violation(),
            () -> String.join("\n", Simulation.story(history, Set.of())));
    }
}
