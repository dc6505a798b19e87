// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

/** The simulation finds it when a rule is knocked out that few histories miss. All rules are in the table of docs/results/counts/simulation/report.md. */
@ExtendWith(Quiet.class)
final class RulesTest {

    private static final int HISTORIES = 300;
    /** The search for these rules starts at a seed that is known to miss them, and continues if it no longer does. */
    private static final Map<Rule, Integer> FIRST_SEEDS = Map.of(Rule.HIGH_WATERMARK_NUMBER, 205,
        Rule.SUCCESSOR_COMPLETE, 149, Rule.INTACT_PROVEN, 122, Rule.EARLY_SPAN, 121, Rule.ELECTED_MEMBERS, 78,
        Rule.END_OFFSET_ACKNOWLEDGED, 51, Rule.UNCLEAN_MEMBERS, 35, Rule.LEDGER_FIRST, 34, Rule.LOWER_REFUSED, 28,
        Rule.QUORUM_MEMBERS, 23);

    @ParameterizedTest
    @EnumSource(names = {"APPEND_GATE", "AFTER_APPEND_GATE", "NEWEST_RACKS", "CHANGES_WAKE", "TRUNCATION", "QUORUM_SPAN", "QUORUM_NUMBER", "ELIGIBLE_CLEAN",
        "ELIGIBLE_KEPT", "LOWER_REFUSED", "FENCED_LEAVE", "STOCK_REFUSED", "QUORUM_TERM", "QUORUM_MEMBERS", "ELECTED_MEMBERS", "UNCLEAN_MEMBERS",
        "SETS_LOWER_REFUSED", "HIGH_WATERMARK_NUMBER", "LEDGER_FIRST", "LOGS_COMPARED", "INTACT_PROVEN", "INTACT_ELECTED", "HAND_OVER",
        "END_OFFSET_ACKNOWLEDGED", "SUCCESSOR_COMPLETE", "EARLY_SPAN", "EARLY_SLOW_LEADER", "EARLY_PAUSED_LEADER", "EARLY_NOT_AWAITED",
        "EARLY_RETURN", "EARLY_DEFERRED", "EARLY_INHERITED"})
    void aRuleThatIsKnockedOutIsMissed(Rule rule) {
        int first = FIRST_SEEDS.getOrDefault(rule, 0);
        Simulate.Finding finding = Simulate.find(rule, first, first + HISTORIES - 1, Peril.SURVIVED);
        assertNotNull(finding, "nothing is violated in " + HISTORIES + " histories without the rule that " + rule.text);
        System.out.println(rule + ": " + finding.histories() + " histories, " + finding.violation().getMessage());
        assertNotEquals(Violation.Kind.FAILED, finding.violation().kind, finding.violation().getMessage());
    }
}
