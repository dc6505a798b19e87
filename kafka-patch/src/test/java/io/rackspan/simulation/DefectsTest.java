// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Each defect of build 1 has a history that shows it with its correction knocked out, and not otherwise. */
@ExtendWith(Quiet.class)
final class DefectsTest {

    private static final String REPLICATED = "PRODUCE 1 0, FETCH 2 1, FETCH 3 1, FETCH 2 1, FETCH 3 1, ";
    private static final String QUORUM = "FETCH 2 1, FETCH 3 1, PRODUCE_QUORUM 1 0, DELIVER_PROMPT 1 0, FETCH 2 1, "
        + "FETCH 2 1, ";

    private static History history(int level, String steps) {
        Setup setup = new Setup(List.of("a", "b", "c"), List.of(1, 2, 3), 1, 2, level, 1, Set.of());
        return new History(setup, History.steps(steps));
    }

    private static History history(Defect defect) {
        return switch (defect) {
            case EMPTY_DISK_ELECTED -> history(1, REPLICATED + "KILL 3 0, START 3 0, KILL 2 0, START 2 0, "
                + "NEW_DISK 1 3");
            case DEGRADE_LOSES_OLDER_RECORDS -> history(1, REPLICATED + "STOP 2 0, STOP 3 0, SETTLE 1 0, DEGRADE 1 0, "
                + "NEW_DISK 1 3");
            case STALE_END_OFFSET -> history(2, QUORUM + "LIST_OFFSETS 1 0");
            case UNCLEAN_ELECTION_PICKS_EMPTY_DISK -> history(1, REPLICATED + "FENCE 3 0, STOP 2 0, FENCE 2 0, "
                + "NEW_DISK 1 0, START 1 0, SETTLE 1 0, UNCLEAN_ELECTION 1 0");
            case CRASHES_STAY_OFFLINE -> history(2, QUORUM + "KILL 1 0, KILL 2 0");
        };
    }

    @ParameterizedTest
    @EnumSource
    void theCorrectionIsNeeded(Defect defect) {
        History history = history(defect);
        assertTrue(defect.isShownBy(history), () -> String.join("\n", Simulation.story(history, Set.of(defect.rule)))
            + "\nWith the correction:\n" + String.join("\n", Simulation.story(history, Set.of())));
    }

    /** The search for all of them takes minutes: gradle simulate -Pseeds=10000 -Prules=defects. */
    @Test
    void aDefectIsFoundInRandomHistories() {
        assertNotNull(Defect.STALE_END_OFFSET.find(0, 299, Peril.SURVIVED));
    }
}
