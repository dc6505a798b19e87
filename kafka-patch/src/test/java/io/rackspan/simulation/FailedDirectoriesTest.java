// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertNull;

/** Failed and replaced log directories keep no partition offline that has a complete replica. */
@ExtendWith(Quiet.class)
final class FailedDirectoriesTest {

    private static void assertNoViolation(Setup setup, String steps) {
        History history = new History(setup, History.steps(steps));
        assertNull(Simulation.play(history, Set.of(), null).violation(),
            () -> String.join("\n", Simulation.story(history, Set.of())));
    }

    @Test
    void theRestartedLeaderIsElectedAgain() {
        assertNoViolation(new Setup(List.of("a", "b", "c", "a", "b"), List.of(3, 5, 2, 4, 1), 1, 2, 1, 1, Set.of()),
            "RACK_KILL 1 408700, DISK_FAILURE 2 633544, DISK_FAILURE 5 644806, RACK_KILL 3 12108, SETTLE 5 283492, "
            + "START 3 263065");
    }

    @Test
    void aReplicaThatWasAddedOnAFailedDirectoryIsNotAwaited() {
        assertNoViolation(new Setup(List.of("a", "b", "a", "b", "a", "b"), List.of(4, 5, 6, 2), 2, 1, 2, 1, Set.of()),
            "DISK_FAILURE 1 638758, DEFAULT_RACKS 2 889120, FENCE 2 350203, FENCE 4 308954, REASSIGN 4 136038, "
            + "KILL 5 768309, KILL 6 895274, START 5 48184, START 6 687966");
    }

    @Test
    void aReplicaOnANewDiskDoesNotJoinTheIsrBeforeItsDirectoryIsAssigned() {
        assertNoViolation(new Setup(List.of("a", "b", "c"), List.of(1, 2), 2, 2, 1, 1, Set.of()),
            "RELABEL 1 353738, NEW_DISK 2 603149, START 2 237553, HEARTBEAT 1 871371, HEARTBEAT 2 520411, "
            + "METADATA 1 276394, METADATA 2 270210, FETCH 2 470663, DELIVER 2 510635, FENCE 2 131698, "
            + "RACK_POWER_CUT 3 231096");
    }

    @Test
    void aLastKnownLeaderThatIsNoLongerAReplicaCanStillBeUnfenced() {
        assertNoViolation(new Setup(List.of("a", "b", "a"), List.of(1, 3, 2), 2, 2, 1, 1, Set.of()),
            "REASSIGN_AGAIN 3 983080, NEW_DISK 1 289756, REASSIGN_AGAIN 3 183732, LOWER 1 634869, KILL 2 844735, "
            + "START 1 742210, START 2 345388, METADATA 3 322300, SEND_HEARTBEAT 1 343809, SEND_HEARTBEAT 2 910873, "
            + "SEND_HEARTBEAT 3 703064, DELIVER 3 717111, SEND_FETCH 2 292783, METADATA 1 1001903, DELIVER 1 621727, "
            + "SEND_FETCH 1 224919, DELIVER 3 657715, HALF_METADATA 3 337523, DELIVER 1 257473, KILL 3 745024, "
            + "DELIVER 1 118775, DELIVER 1 766787, NEW_DISK 1 453792");
    }
}
