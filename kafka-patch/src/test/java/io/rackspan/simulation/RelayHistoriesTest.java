// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.rackspan.Seeds;
import io.rackspan.relay.SimulatedRelay;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Whatever a relay has or does, its mate appends the leader's bytes or nothing, and all replicas end equal. */
@ExtendWith(Quiet.class)
final class RelayHistoriesTest {

    private static final int HISTORIES = 30;

    /** Broker 2 reports a record of broker 1, and gets this fault while the reference to it is on its way to 3. */
    private static History scripted(Relays.Fault fault, boolean streams) {
        String written = "PRODUCE 1 0, FETCH 2 1, FETCH 2 1, ";
        String referred = streams ? "FETCH 3 4097, " + written : written + "SEND_FETCH 3 1, DELIVER 1 0, ";
        return new History(Relays.setup("abb"), History.steps("SWITCH_RELAY 1 0, FETCH 2 1, FETCH 3 1, " + referred +
            "RELAY_FAULT 2 " + fault.ordinal() + ", DELIVER 1 0, RELAY_FAULT 2 0, FETCH 3 1"));
    }

    private static Relays.Use play(History history) {
        Simulation.Outcome outcome = Simulation.play(history, Set.of(), null);
        assertNull(outcome.violation(),
            () -> String.join("\n", Simulation.story(Shortening.shorten(history, Set.of()), Set.of())));
        return outcome.relayed();
    }

    @Test
    void randomHistoriesHaveDeliveredAndUndeliveredReferences() {
        int references = 0;
        int delivered = 0;
        for (long seed : Seeds.take(HISTORIES)) {
            Relays.Use use = play(Relays.history(seed, Simulate.LENGTH));
            references += use.references();
            delivered += use.delivered();
        }
        assertTrue(delivered > 2 * HISTORIES && references - delivered > HISTORIES / 3,
            delivered + " of " + references + " references were delivered");
    }

    @ParameterizedTest
    @CsvSource({"NONE,", "DIVERGED, mismatch", "STALE, mismatch", "COMPACTED, mismatch", "SHORT,", "EXPIRED, missing",
        "HUNG, silent", "UNREACHABLE, disconnected"})
    void onlyAHealthyRelayDeliversAndNoneStallsItsMate(Relays.Fault fault, String reason) {
        Map<String, Long> before = SimulatedRelay.fallbacks();
        for (boolean streams : List.of(false, true)) {
            History history = scripted(fault, streams);
            play(history);
            List<String> story = Simulation.story(history, Set.of());
            String outcome = story.stream().filter(line -> line.endsWith(" records from 2")).findFirst().orElse("");
            String expected = fault == Relays.Fault.NONE ? "3 copies records from 2" : "3 gets no records from 2";
            assertEquals(expected, outcome, () -> String.join("\n", story));
            String afterNextFetch = story.get(story.indexOf("all heals") - 1);
            assertTrue(afterNextFetch.endsWith("3 [0@0]"), afterNextFetch);
        }
        SimulatedRelay.fallbacks().forEach((counted, count) ->
            assertEquals(counted.equals(reason), count > before.get(counted), counted));
    }

    @ParameterizedTest
    @CsvSource({"DIVERGED, false", "DIVERGED, true", "STALE, false", "STALE, true"})
    void onlyTheChecksumRevealsOtherBytesOfTheSameLength(Relays.Fault fault, boolean streams) {
        History history = scripted(fault, streams);
        Violation violation = Simulation.play(history, Set.of(Rule.RELAY_CHECKSUM), null).violation();
        assertNotNull(violation);
        assertEquals(Violation.Kind.DIVERGED, violation.kind, violation.getMessage());
    }
}
