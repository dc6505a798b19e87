// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import io.rackspan.Seeds;
import io.rackspan.common.RackspanVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** A cluster of the real classes keeps what it promises. */
@ExtendWith(Quiet.class)
final class SimulationTest {

    private static final int HISTORIES = 1_000;
    /** The search starts with this seed, which saves hundreds of histories as long as it violates something without the rule. */
    private static final long MISSES_MAXIMAL_ISR = 255;

    @Test
    void whatIsPromisedIsKeptWhateverHappens() {
        long promised = 0;
        long elections = 0;
        for (long seed : Seeds.take(HISTORIES)) {
            History history = History.random(seed, Simulate.LENGTH, Peril.SURVIVED);
            Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
            if (outcome.violation() != null)
                fail("seed " + seed + ", shortened:\n" + String.join("\n", Simulation.story(Shortening.shorten(history, Set.of()), Set.of())));
            promised += outcome.promised();
            elections += outcome.elections();
        }
        assertTrue(promised > 3 * HISTORIES && elections > 4 * HISTORIES, promised + " records promised, " + elections + " elections");
    }

    @Test
    void aSeedGivesTheSameHistoryEachTime() {
        for (long seed = 0; seed < 5; seed++) {
            History history = History.random(seed, Simulate.LENGTH, Peril.SURVIVED);
            List<String> story = Simulation.story(history, Set.of());
            assertTrue(story.size() > 50, "seed " + seed + " is idle: " + story);
            assertEquals(story, Simulation.story(history, Set.of()), "seed " + seed);
        }
    }

    @Test
    void aHistoryIsWrittenAndReadAgain() {
        History history = History.random(1, Simulate.LENGTH, Peril.SURVIVED);
        assertEquals(history.steps(), History.steps(history.text()));
    }

    @Test
    void aViolationIsShortenedToWhatItTakes() {
        Set<Rule> broken = Set.of(Rule.MAXIMAL_ISR);
        for (long tried = 0; tried < HISTORIES; tried++) {
            History history = History.random((MISSES_MAXIMAL_ISR + tried) % HISTORIES, Simulate.LENGTH, Peril.SURVIVED);
            Violation violation = Simulation.play(history, broken, null).violation();
            if (violation == null)
                continue;
            History shortened = Shortening.shorten(history, broken);
            assertTrue(shortened.steps().size() < 40, () -> String.join("\n", Simulation.story(shortened, broken)));
            Violation same = Simulation.play(shortened, broken, null).violation();
            assertNotNull(same);
            assertEquals(violation.kind, same.kind);
            return;
        }
        fail("no violation was found");
    }

    @Test
    void theLevelIsRaisedOnlyWithoutStockBrokersWhichThenCannotRegister() {
        Setup setup = new Setup(List.of("a", "b", "c"), List.of(1, 2, 3), 1, 2, 0, 2, Set.of(3));
        List<String> story = Simulation.story(new History(setup, History.steps("RAISE 1 0, REPLACE 3 0, CALM 1 0, RAISE 1 0, REPLACE 3 0, CALM 1 0")), Set.of());
        String text = String.join("\n", story);
        assertTrue(text.contains("rackspan.version is not raised. ") && text.contains("do not support this level: broker 3"), text);
        assertTrue(text.contains("rackspan.version is raised to 1: Settings[minReplicas=1, minRacks=2]"), text);
        assertTrue(text.contains("3 restarts from the stock distribution and is refused"), text);
        assertEquals("nothing is violated", story.get(story.size() - 1), text);
    }

    @Test
    void everyLevelIsSimulated() {
        Set<Integer> levels = new HashSet<>();
        for (long seed = 0; seed < 100; seed++) {
            levels.add(History.random(seed, Simulate.LENGTH, Peril.SURVIVED).setup().level());
            levels.add(History.random(seed, Simulate.LENGTH, Set.of(Peril.BLACKOUT)).setup().level());
        }
        assertEquals(RackspanVersion.values().length, levels.size(), levels.toString());
    }

    @Test
    void aBrokerHasNoRack() {
        Setup setup = new Setup(List.of("a", "b", "c", "a"), List.of(2, 4, 3, 1), 2, 3, 1, 1, Set.of());
        List<String> story = Simulation.story(new History(setup, History.steps("UNLABEL 4 1029845, START 4 0, PRODUCE 1 2169, RACK_POWER_CUT 2 190176, " +
            "RACK_POWER_CUT 4 835899, FENCE 3 655140, START 4 559483")), Set.of());
        String text = String.join("\n", story);
        assertTrue(text.contains("4 is refused without a rack") && text.contains("4 cannot register"), text);
        assertEquals("nothing is violated", story.get(story.size() - 1), text);
    }

    @Test
    void racksAreRequiredWhileABrokerHasNone() {
        Setup setup = new Setup(List.of("a", "b", "a"), List.of(1, 2, 3), 1, 1, 1, 1, Set.of());
        List<String> story = Simulation.story(new History(setup, History.steps("UNLABEL 3 0, MIN_RACKS 1 1, MIN_REPLICAS 1 1")), Set.of());
        String text = String.join("\n", story);
        assertTrue(text.contains("3 restarts without a rack"), text);
        assertTrue(text.contains("the topic gets Settings[minReplicas=2, minRacks=1]") && !text.contains("minRacks=2]"), text);
        assertEquals("nothing is violated", story.get(story.size() - 1), text);
    }

    @Test
    void aBrokerWithoutARackRegistersDuringADegrade() {
        holds(new Setup(List.of("a", "b", "a"), List.of(1, 2, 3), 1, 2, 1, 1, Set.of()), "DEGRADE 1 4096, UNLABEL 3 0, CALM 1 0, TIME 1 7999, " +
            "TIME 1 7999, EXPIRE 1 0, FENCE 2 0, METADATA 1 0, PRODUCE 1 0, FETCH 3 1, FETCH 3 1");
    }

    @Test
    void aRequestThatArrivesTwiceIsAnsweredOnce() {
        Setup setup = new Setup(List.of("a", "b", "a", "b", "a"), List.of(5, 3, 4, 2), 1, 2, 2, 1, Set.of(), List.of(5, 3, 1, 2));
        holds(setup, "TIME 5 7999, TIME 5 7999, FETCH 3 1, CHECK_ISR 5 0, DELIVER 5 0, DELIVER 5 0, FETCH 4 1, DELIVER 5 0, FENCE 5 0, FENCE 3 0, " +
            "DEGRADE 1 820175, FENCE 4 525229 1, CALM 5 549422 1, FENCE 2 1006698 1, FENCE 4 269269 1, METADATA 3 21890 1, NEW_DISK 5 37465 1, " +
            "NEW_DISK 1 1047203 1, START 5 652562 1, START 1 558215 1, FENCE 3 0 1, LOSE 5 0 1, DELIVER_PROMPT 5 0 1");
    }

    @Test
    void aMinimumChangesInAnOutage() {
        holds(new Setup(List.of("a", "b", "c", "a", "b"), List.of(4, 2, 1, 3), 3, 3, 1, 1, Set.of()), "KILL 4 838371, POWER_CUT 2 831985, " +
            "START 4 303244, STOP 3 316591, START 3 960577, FENCE 1 865303, START 2 569728, OUTAGE_MINIMUMS 5 903115");
    }

    @Test
    void aMinimumIsLoweredInAnOutageAndOneEligibleReplicaSuffices() {
        holds(new Setup(List.of("a", "b", "c"), List.of(1, 3, 2), 1, 3, 1, 1, Set.of()), "SHUTDOWN 2 814307, FENCE 3 570414, FENCE 1 125997, " +
            "START 2 412483, MIN_RACKS 3 243951, HEARTBEAT 2 873176, METADATA 2 691166, SHUTDOWN 2 118676, PRODUCE 2 501802");
    }

    @Test
    void theLevelIsNotLoweredInAnOutageIfOneEligibleReplicaSuffices() {
        holds(new Setup(List.of("a", "b", "c", "a"), List.of(3, 4, 1), 2, 2, 1, 1, Set.of()), "MIN_REPLICAS 3 0, FENCE 3 658689, FENCE 1 0, " +
            "FENCE 4 838556, LOWER 1 908118, HEARTBEAT 4 121114, METADATA 4 321176, PRODUCE_ONE 1 92124, CONSUME 1 13174, FENCE 4 0");
    }

    @Test
    void aMinimumIsRaisedAndTheLeaderIsLate() {
        holds(new Setup(List.of("a", "b", "c"), List.of(1, 2, 3), 1, 1, 1, 1, Set.of()), "LATE_MINIMUMS 1 18, PRODUCE 1 0, TIME 1 7999, TIME 1 7999, " +
            "CHECK_ISR 1 0, DELIVER 1 0, DELIVER 1 0, STOP 1 0, FENCE 1 0, METADATA 2 0");
    }

    @Test
    void aReassignmentBeginsDuringAnother() {
        holds(new Setup(List.of("a", "b", "c", "a", "b"), List.of(2, 1, 4), 1, 1, 1, 1, Set.of()),
            "REASSIGN_AGAIN 5 827763, REASSIGN_AGAIN 3 224654, FENCE 4 669838, FENCE 1 580093, FENCE 2 634462");
    }

    @Test
    void aCopyOfAProposalThatWasRefusedArrivesLater() {
        holds(new Setup(List.of("a", "b", "a", "b"), List.of(2, 1, 4), 1, 1, 1, 1, Set.of()), "FENCE 1 0, FENCE 4 0, METADATA 2 593580, HEARTBEAT 4 0, " +
            "METADATA 2 179405, FETCH 4 600861, FENCE 4 0, LOSE 2 772842, DELIVER_PROMPT 2 833338, METADATA 2 104996, PRODUCE 2 0, HEARTBEAT 4 0, " +
            "DELIVER 2 119029, FENCE 2 0");
    }

    @Test
    void aRecordThatWasCommittedInOneRackBeforeADegradeIsAnsweredDuringIt() {
        holds(new Setup(List.of("a", "b", "a"), List.of(1, 2, 3), 2, 2, 2, 1, Set.of()), "PRODUCE_PREEMPTED 1 1020518, SHUTDOWN 2 726590, FETCH 3 324114, " +
            "FETCH 3 994788, MIN_RACKS 1 968145, MIN_RACKS 3 382249, DEGRADE 3 282944, RESUME 1 358889");
    }

    @Test
    void aSetIsRefusedBelowItsLevelWhichIsRaisedAgain() {
        holds(new Setup(List.of("a", "b", "c"), List.of(2, 3, 1), 2, 2, 2, 1, Set.of()), "FETCH 1 1, PRODUCE_QUORUM 1 382502, LOWER 2 88421, " +
            "DELIVER_PROMPT 2 4549, RAISE 1 830959");
    }

    @Test
    void aReplicaReturnsThatIsEligibleNoMore() {
        holds(new Setup(List.of("a", "b", "a", "b"), List.of(2, 3, 1, 4), 3, 1, 1, 1, Set.of()), "REASSIGN 4 551334, PRODUCE_ONE 3 31024, " +
            "FETCH 3 0, FETCH 3 0, METADATA 2 0, CONSUME 3 0, FENCE 2 0, REPLACE 3 0, REASSIGN 2 67252, REPLACE 3 0");
    }

    @Test
    void aLeaderLeavesTheOtherRackAndAnEligibleReplicaIsElectedAtOnce() {
        holds(new Setup(List.of("a", "b", "a"), List.of(1, 2, 3), 1, 2, 1, 1, Set.of()), "FENCE 1 0, FENCE 3 0, HEARTBEAT 3 0, " +
            "RELABEL 2 791076, METADATA 3 0, PRODUCE_ONE 2 0, CONSUME 2 0, FENCE 3 0");
    }

    private static final Setup READS_WHAT_IT_KNOWS = new Setup(List.of("a", "b", "a"), List.of(3, 2, 1), 2, 1, 1, 1, Set.of());
    private static final String WHILE_ITS_PROPOSAL_IS_ACCEPTED = "TIME 3 7999, TIME 3 7999, FETCH 2 1, CHECK_ISR 3 0, DELIVER 3 0, DELIVER 3 0, FETCH 1 1, " +
        "DELIVER 3 0, TIME 3 7999, TIME 3 7999, METADATA 3 1, PRODUCE 3 0, FETCH 2 1, FETCH 2 1, FENCE 3 0, FENCE 2 0";

    @Test
    void aLeaderThatReadsWhatItKnowsKeepsItsProposal() {
        holds(READS_WHAT_IT_KNOWS, WHILE_ITS_PROPOSAL_IS_ACCEPTED);
        History history = new History(READS_WHAT_IT_KNOWS, History.steps(WHILE_ITS_PROPOSAL_IS_ACCEPTED));
        Violation violation = Simulation.play(history, Set.of(Rule.KNOWN_METADATA), null).violation();
        assertNotNull(violation, "stock's leader counts without a replica that is in the ISR");
        assertEquals(Violation.Kind.LOST, violation.kind);
    }

    private static void holds(Setup setup, String steps) {
        History history = new History(setup, History.steps(steps));
        assertNull(Simulation.play(history, Set.of(), null).violation(), () -> String.join("\n", Simulation.story(history, Set.of())));
    }
}
