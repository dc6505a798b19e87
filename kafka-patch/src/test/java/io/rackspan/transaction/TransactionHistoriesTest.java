// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import io.rackspan.Seeds;

import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mockito.MockedStatic;
import org.mockito.Mockito;

import java.util.List;
import java.util.function.IntFunction;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** Seeded histories of the real coordinator classes. TRANSACTION_SEEDS sets their number. */
final class TransactionHistoriesTest {

    private static final int SEEDS = Integer.parseInt(System.getenv().getOrDefault("TRANSACTION_SEEDS", "80"));
    private static final int SEARCHED_SEEDS = 2000;
    private static final List<String> LOGGERS =
        List.of("kafka.coordinator", "org.apache.kafka.coordinator", "io.rackspan.transaction");

    /** The histories cause thousands of warnings. */
    @BeforeAll
    static void silenceCoordinators() {
        LOGGERS.forEach(name -> Configurator.setLevel(name, Level.OFF));
    }

    @AfterAll
    static void restoreLogging() {
        LOGGERS.forEach(name -> Configurator.setLevel(name, (Level) null));
    }

    @Test
    void everyTransactionEndsWithOneOutcome() {
        int commits = 0;
        int overflows = 0;
        for (int seed : Seeds.take(SEEDS)) {
            for (Client client : new History(seed, null).run().clients) {
                commits += client.commits - 1;
                overflows += client.transactions.stream().map(transaction -> transaction.producer.producerId)
                    .distinct().count() > 1 ? 1 : 0;
            }
        }
        assertTrue(commits > SEEDS / 10 && overflows > SEEDS / 10, commits + " commits, " + overflows + " overflows");
    }

    @Test
    void failoverCanFollowEachAppend() {
        for (int seed : Seeds.take(SEEDS / 40)) {
            int appends = new History(seed, null).run().log.appends;
            for (int append = 1; append <= appends; append++) {
                new History(seed, null).withFailoverAfter(append).run();
            }
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ENTRIES_HANDLE_OWN_RESULTS")
    void historiesFailWithout(Rule rule) {
        findFailure(seed -> new History(seed, rule), rule.failure, rule.firstSeed);
    }

    @Test
    void historiesFailIfEntriesHandleMergedResults() {
        Rule rule = Rule.ENTRIES_HANDLE_OWN_RESULTS;
        try (MockedStatic<?> merged = Mockito.mockStatic(MarkerResults.class, call -> call.getArgument(1))) {
            findFailure(seed -> new History(seed, null), rule.failure, rule.firstSeed);
        }
    }

    private static void findFailure(IntFunction<History> history, String expected, int firstSeed) {
        for (int seed = firstSeed; seed < firstSeed + SEARCHED_SEEDS; seed++) {
            try {
                history.apply(seed).run();
            } catch (AssertionError e) {
                if (String.valueOf(e.getCause().getMessage()).contains(expected)) {
                    return;
                }
            }
        }
        fail("No history failed with '" + expected + "'");
    }
}
