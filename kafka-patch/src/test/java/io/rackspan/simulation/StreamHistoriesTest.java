// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.Set;

/** For each rule of fetch streams, a history that violates something without it, and nothing with it. */
@ExtendWith(Quiet.class)
final class StreamHistoriesTest {

    /** Broker 2 begins a stream and has three requests waiting at broker 1. */
    private static final String STREAMS = "FETCH 2 4096, ";

    private static KnownHistory history(Rule rule, Violation.Kind kind, String racks, int minimum, String steps) {
        List<Integer> replicas = List.of(1, 2, 3).subList(0, racks.length());
        Setup setup = new Setup(List.of(racks.split("")), replicas, minimum, minimum, 3, 1, Set.of());
        return new KnownHistory(rule, kind, setup, STREAMS + steps);
    }

    static List<KnownHistory> all() {
        return List.of(
            // The second record is read from the offset after the first, which has not arrived
            history(Rule.STREAM_REPORTED, Violation.Kind.ACKNOWLEDGED_UNDER_MINIMUM, "ab", 2,
                "PRODUCE 1 0, PRODUCE 1 0"),
            // The first of two responses is lost
            history(Rule.STREAM_CONTINUES, Violation.Kind.DIVERGED, "ab", 2,
                "PRODUCE 1 0, PRODUCE 1 0, LOSE 1 1024, DELIVER 1 0"),
            // A record of broker 1 is in flight while broker 3 leads. Broker 1 truncates it and leads again
            history(Rule.STREAM_START, Violation.Kind.DIVERGED, "abc", 1,
                "FETCH 3 1, PRODUCE_ONE 1 0, FENCE 2 0, FENCE 1 0, METADATA 1 0, METADATA 3 0, PRODUCE_ONE 3 0, " +
                "HEARTBEAT 1 0, METADATA 3 0, FETCH 1 1, FETCH 1 1, FETCH 1 1, DELIVER 1 1, DELIVER 1 1, " +
                "FENCE 3 0, METADATA 1 0, METADATA 2 0, DELIVER 1 0"),
            // Broker 2 fails to append a response
            history(Rule.STREAM_RESTART, Violation.Kind.NOT_WRITABLE, "ab", 2,
                "PRODUCE 1 0, FETCH 2 512"),
            // Broker 2 reports the first record when the second one is in flight
            history(Rule.STREAM_CAUGHT_UP, Violation.Kind.FALSELY_LAGGING, "ab", 2,
                "TIME 1 7999, PRODUCE 1 0, TIME 1 7999, PRODUCE 1 0, DELIVER 1 0, SEND_FETCH 2 1, DELIVER 1 1, " +
                "DELIVER 1 1"),
            // Broker 2 asks for one record at a time
            history(Rule.STREAM_FETCH_SIZE, Violation.Kind.OVER_FETCH_SIZE, "ab", 2,
                "PRODUCE 1 0, FETCH 2 0, PRODUCE 1 0, PRODUCE 1 0, PRODUCE 1 0, PRODUCE 1 0, PRODUCE 1 0, " +
                "FETCH 2 0"));
    }

    @ParameterizedTest
    @MethodSource("all")
    void theRuleIsNeeded(KnownHistory one) {
        new RuleHistoriesTest().theRuleIsNeeded(one);
    }
}
