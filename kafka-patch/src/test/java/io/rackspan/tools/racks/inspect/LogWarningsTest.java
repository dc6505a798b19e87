// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.common.LogNotice;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Brokers 1 and 2 send the same notice about orders-0. */
final class LogWarningsTest {

    private final Output output = new Output(System.out, false);

    private void assertWarns(String kind, String detail, int count, String text) {
        List<LogNotice> notices = List.of(new LogNotice("orders", 0, kind, detail));
        new LogWarnings(new TreeMap<>(Map.of(1, notices, 2, notices, 3, List.of()))).addTo(output);
        assertEquals(count, output.warnings().size());
        assertTrue(output.warnings().get(0).text().contains(text), output.warnings()::toString);
    }

    @Test
    void damageFailsTheCheck() {
        assertWarns(LogNotice.DAMAGED, "4 to 7", 2, "Broker 1 has missing or corrupt records in orders-0 (offsets 4");
        assertEquals(Verdict.NO, LogWarnings.answer(output));
    }

    @Test
    void recordsThatAreGoneOnlyWarn() {
        assertWarns(LogNotice.GONE, "4 to 7", 2, "Broker 1 has lost records in orders-0 (offsets 4 to 7).");
        assertEquals(Verdict.YES, LogWarnings.answer(output));
    }

    @Test
    void keptTombstonesAreNamedOnce() {
        assertWarns(LogNotice.KEPT, "3", 1, "out of sync: orders-0 (for broker 3).");
        assertEquals(Verdict.YES, LogWarnings.answer(output));
    }
}
