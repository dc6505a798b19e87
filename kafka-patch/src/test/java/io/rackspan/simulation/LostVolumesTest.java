// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The last leader of a topic that requires one rack returns with less than it had. */
@ExtendWith(Quiet.class)
final class LostVolumesTest {

    private static final String WRITE_AND_LEAVE = "PRODUCE 1 0, CALM 1 0, KILL 3 0, SETTLE 1 0, STOP 2 0, SETTLE 1 0, ";

    private static void needs(Rule rule, int level, String steps) {
        History history = new History(new Setup(List.of("a", "b", "c"), List.of(1, 2, 3), 2, 1, level, 1, Set.of()),
            History.steps(steps));
        Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
        assertNull(outcome.violation(), () -> String.join("\n", Simulation.story(history, Set.of())));
        assertEquals(0, outcome.excused());
        Simulation.Outcome without = Simulation.play(history, Set.of(rule), null);
        assertTrue(without.violation() != null ? without.violation().kind == Violation.Kind.LOST
                : level == 0 && without.excused() > 0,
            () -> String.join("\n", Simulation.story(history, Set.of(rule))));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void withAnEmptyDisk(int level) {
        needs(Rule.LOGS_COMPARED, level,
            WRITE_AND_LEAVE + "START 2 0, KILL 2 0, START 2 0, NEW_DISK 1 3, START 1 0, SETTLE 1 0");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void withTheSnapshotOfARunningBroker(int level) {
        needs(Rule.PROOF_OFF_VOLUME, level,
            "SNAPSHOT 1 0, " + WRITE_AND_LEAVE + "ROLL_BACK 1 0, START 1 0, SETTLE 1 0");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void withTheSnapshotOfAStoppedBroker(int level) {
        needs(Rule.PROOF_OF_DEPARTURE, level,
            "STOP 1 0, SNAPSHOT 1 0, CALM 1 0, " + WRITE_AND_LEAVE + "ROLL_BACK 1 1, START 1 0, SETTLE 1 0");
    }

    @Test
    void withARecordThatItHadTruncated() {
        History history = new History(new Setup(List.of("a", "b", "c"), List.of(1, 2, 3), 2, 1, 2, 1, Set.of()),
            History.steps("FENCE 1 0, PRODUCE_ONE 1 0, SNAPSHOT 1 0, CALM 2 0, PRODUCE_QUORUM 2 0, FETCH 1 1, "
                + "DELIVER_PROMPT 2 0, FETCH 1 1, ROLL_BACK 1 1, KILL 2 0, START 2 0"));
        Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
        String story = String.join("\n", Simulation.story(history, Set.of()));
        assertNull(outcome.violation(), story);
        assertEquals(0, outcome.excused(), story);
        assertTrue(story.contains("an operator chooses"), story);
    }
}
