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

/** Histories in which logs lose records at their start or in their middle. */
@ExtendWith(Quiet.class)
final class ShrinkingLogsTest {

    private static final Setup THREE_RACKS = new Setup(List.of("a", "b", "c"), List.of(1, 2, 3), 1, 2, 1, 1, Set.of());

    /** Broker 1 writes alone and empties its log. After an unclean election, the others acknowledge offset 0 again. */
    private static final String STALE_AND_EMPTIED = "STOP 2 0, STOP 3 0, SETTLE 1 0, MIN_RACKS 1 0, "
        + "DELIVER_PROMPT 1 0, PRODUCE 1 0, PRODUCE 1 0, PRODUCE 1 0, RETENTION 1 0, KILL 1 0, START 2 0, START 3 0, "
        + "SETTLE 1 0, UNCLEAN_ELECTION 1 0, SETTLE 1 0, DELIVER_PROMPT 1 0, SETTLE 1 0, FETCH 3 1, "
        + "DELIVER_PROMPT 1 0, SETTLE 1 0, FETCH 3 1, DELIVER_PROMPT 1 0, MIN_RACKS 1 1, PRODUCE 2 0, FETCH 3 1, "
        + "FETCH 3 1, ";

    private static void losesRecordsOnlyWithout(Rule rule, String steps) {
        failsOnlyWithout(rule, Violation.Kind.LOST, steps);
    }

    private static void failsOnlyWithout(Rule rule, Violation.Kind kind, String steps) {
        History history = new History(THREE_RACKS, History.steps(steps));
        assertNull(Simulation.play(history, Set.of(), null).violation(),
            () -> String.join("\n", Simulation.story(history, Set.of())));
        Violation violation = Simulation.play(history, Set.of(rule), null).violation();
        assertEquals(kind, violation == null ? null : violation.kind,
            () -> String.join("\n", Simulation.story(history, Set.of(rule))));
    }

    @Test
    void replicaWithAHoleLeadsAgain() {
        losesRecordsOnlyWithout(Rule.HOLES_CUT,
            "PRODUCE 1 0, PRODUCE 1 0, PRODUCE 1 0, CALM 1 0, POWER_CUT 1 1025, CALM 1 0, PREFERRED 1 0, CALM 1 0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "KILL 2 0, KILL 3 0, ", "FLUSH 2 0, FLUSH 3 0, POWER_CUT 2 0, POWER_CUT 3 0, "})
    void staleEmptiedReplicaReturnsAndLeadsAgain(String outage) {
        losesRecordsOnlyWithout(Rule.EMPTIED_FOLLOWER,
            STALE_AND_EMPTIED + outage + "CALM 1 0, PREFERRED 1 0, CALM 1 0");
    }

    /** Broker 3 is down while the others delete their records. It wins a comparison, or an unclean election. */
    @ParameterizedTest
    @ValueSource(strings = {"POWER_CUT 1 0, POWER_CUT 2 0, START 3 0, START 1 0, START 2 0",
        "KILL 1 0, KILL 2 0, START 3 0, SETTLE 1 0, UNCLEAN_ELECTION 1 0, SETTLE 1 0"})
    void replicaThatMissedADeletionLeads(String outage) {
        History history = new History(THREE_RACKS, History.steps("PRODUCE 1 0, PRODUCE 1 0, CALM 1 0, STOP 3 0, "
            + "SETTLE 1 0, DELETE_RECORDS 1 0, FETCH 2 1, HEARTBEAT 1 0, SETTLE 1 0, " + outage));
        List<String> story = Simulation.story(history, Set.of());
        assertEquals("nothing is violated", story.get(story.size() - 1), () -> String.join("\n", story));
    }

    /**
     * Broker 3 never sees the record at offset 1, with which the log of broker 2 ends after its power cut. The logs
     * must not seem to conflict.
     */
    @Test
    void lastCopyWasFetchedAfterCompaction() {
        failsOnlyWithout(Rule.COMPACTED_EPOCHS, Violation.Kind.NO_LEADER,
            "PRODUCE 1 0, CALM 1 0, STOP 3 0, FENCE 1 0, SETTLE 1 0, "
            + "FETCH 1 1, DELIVER_PROMPT 1 0, PRODUCE 2 0, FLUSH 2 0, PRODUCE 2 0, FETCH 1 1, FETCH 1 1, "
            + "FETCH 1 1, COMPACT 1 1, "
            + "FENCE 2 0, START 3 0, SETTLE 1 0, FETCH 3 1, CALM 1 0, KILL 1 0, SETTLE 1 0, PRODUCE 2 0, FETCH 3 1, "
            + "FETCH 3 1, KILL 3 0, SETTLE 1 0, START 3 0, FENCE 2 0, SETTLE 1 0, POWER_CUT 2 0, SETTLE 1 0, "
            + "START 2 0");
    }
}
