// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import io.rackspan.Seeds;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** At level 4, an acknowledged record survives power cuts of all racks together with the loss of a rack's disks. */
@ExtendWith(Quiet.class)
final class BlackoutHistoriesTest {

    private static final int HISTORIES = 40;
    private static final String FETCH = "FETCH 2 1, FETCH 2 1, ";
    private static final String STREAM = "FETCH 2 4097, FETCH 2 4097, ";
    private static final String SET = "FETCH 2 1, PRODUCE_QUORUM 1 0, DELIVER_PROMPT 1 0, " + FETCH;
    private static final String CUT = "BLACKOUT 1 0, CALM 1 0";

    private static History history(int level, int minRacks, String steps) {
        return new History(new Setup(List.of("a", "b"), List.of(1, 2), 2, minRacks, level, 1, Set.of()),
            History.steps(steps));
    }

    private static Simulation.Outcome play(History history) {
        Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
        assertNull(outcome.violation(), () -> {
            History shortened = Shortening.shorten(history, Set.of());
            return String.join("\n", Simulation.story(shortened, Set.of())) + "\nsteps: " + shortened.text();
        });
        return outcome;
    }

    @Test
    void randomHistoriesKeepTheirPromises() {
        int promised = 0;
        for (long seed : Seeds.take(HISTORIES)) {
            promised += play(Blackouts.history(seed, Simulate.LENGTH)).promised();
        }
        assertTrue(promised > 5 * HISTORIES, promised + " records promised");
    }

    @Test
    void onlyAFlushedTopicKeepsItsRecordThroughPowerCuts() {
        String steps = "PRODUCE 1 0, " + FETCH + "BLACKOUT 1 0, START 1 0, START 2 0, BLACKOUT 1 0, NEW_DISK 1 0";
        assertEquals(0, play(history(4, 2, steps)).excused());
        assertEquals(0, play(history(4, 1, "SWITCH_FLUSHES 1 1, CALM 1 0, " + steps)).excused());
        assertEquals(1, play(history(3, 2, steps)).excused());
        assertEquals(1, play(history(4, 1, steps)).excused());
        assertEquals(1, play(history(4, 2, "SWITCH_FLUSHES 1 3, CALM 1 0, " + steps)).excused());
    }

    static List<Arguments> scripted() {
        return List.of(
            Arguments.of(Rule.FLUSH_HOLD, "SLOW_FLUSHES 2 0, PRODUCE 1 0, " + FETCH + CUT),
            Arguments.of(Rule.FLUSH_HOLD, "SLOW_FLUSHES 2 0, PRODUCE 1 0, " + STREAM + CUT),
            Arguments.of(Rule.FLUSH_LIMIT, "SLOW_FLUSHES 1 0, PRODUCE 1 0, " + FETCH + CUT),
            Arguments.of(Rule.FLUSH_LIMIT, "SLOW_FLUSHES 1 0, PRODUCE_ONE 1 0, " + FETCH + "CONSUME 1 0, " + CUT),
            Arguments.of(Rule.FLUSH_QUORUM, SET + "SLOW_FLUSHES 1 0, PRODUCE_QUORUM 1 0, " + FETCH + CUT),
            // Broker 2 restarts with a record that is in the page cache only
            Arguments.of(Rule.FLUSH_FOUND, "SLOW_FLUSHES 2 0, PRODUCE_ONE 1 0, FETCH 2 1, KILL 2 0, START 2 0, "
                + "SETTLE 1 0, " + FETCH + "DELIVER_PROMPT 1 0, " + FETCH + "CONSUME 1 0, " + CUT),
            // Broker 2 flushes a record, truncates it, and fetches another one at its offset
            Arguments.of(Rule.FLUSH_TRUNCATED, "FENCE 1 0, METADATA 2 0, PRODUCE_ONE 2 0, SLOW_FLUSHES 2 0, "
                + "FENCE 2 0, HEARTBEAT 1 0, METADATA 1 0, SETTLE 1 0, PRODUCE_ONE 1 0, " + FETCH + FETCH
                + "DELIVER_PROMPT 1 0, " + FETCH + "CONSUME 1 0, " + CUT));
    }

    @ParameterizedTest
    @MethodSource("scripted")
    void theRuleIsNeeded(Rule rule, String steps) {
        History history = history(4, 2, steps);
        play(history);
        Violation violation = Simulation.play(history, Set.of(rule), null).violation();
        assertNotNull(violation, () -> String.join("\n", Simulation.story(history, Set.of(rule))));
        assertEquals(Violation.Kind.TOO_FEW_COPIES, violation.kind, violation.getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"PRODUCE 1 0, ", "PRODUCE_QUORUM 1 0, "})
    void theLeadersFlushAnswersAWriteThatWaitsOnlyForIt(String produce) {
        String steps = SET + "SLOW_FLUSHES 1 0, " + produce + FETCH + "FLUSH_ROUND 1 0";
        List<String> story = Simulation.story(history(4, 2, steps), Set.of());
        assertEquals("    record 1 is answered: NONE", story.get(story.indexOf("all heals") - 2), story::toString);
    }

    @Test
    void aRaiseOfTheLevelFlushesOlderRecords() {
        String steps = "PRODUCE 1 0, " + FETCH + "SWITCH_FLUSHES 1 0, CALM 1 0, BLACKOUT 1 0, NEW_DISK 1 0";
        assertEquals(0, play(history(3, 2, steps)).excused());
    }

    @ParameterizedTest
    @EnumSource(names = {"FLUSH_HOLD", "FLUSH_LIMIT", "FLUSH_QUORUM"})
    void randomHistoriesMissTheRule(Rule rule) {
        Simulate.Finding finding = Simulate.find(rule, 0, HISTORIES - 1, Peril.SURVIVED);
        assertNotNull(finding, "nothing is violated without the rule that " + rule.text);
        assertNotEquals(Violation.Kind.FAILED, finding.violation().kind, finding.violation().getMessage());
    }
}
