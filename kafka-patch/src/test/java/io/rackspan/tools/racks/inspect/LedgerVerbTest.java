// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import com.fasterxml.jackson.databind.JsonNode;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.protocol.Electable;
import io.rackspan.protocol.Ledger;
import io.rackspan.protocol.LedgerNote;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LedgerVerbTest {

    private static final Degrade DEGRADE = new Degrade(1, "2", Instant.EPOCH, Instant.EPOCH, "User:ops", "outage");
    private static final Ledger OPEN =
        Ledger.EMPTY.with(LedgerNote.of(1, 100, 1_000).beginning(100, 2, DEGRADE.toString()));
    private static final Ledger CLOSED = OPEN.with(LedgerNote.of(1, 200, 2_000).ending(200));
    private static final LedgerNote BOTH_RACKS_IN_SYNC = LedgerNote.of(2, 200, 3_000);

    private static CapturedOutput ledger(boolean json, Ledger ledger) throws Exception {
        List<Integer> replicas = List.of(1, 2);
        ClusterView view = Views.of("ab", Views.topic("t", Map.of(),
            new Partition(0, 1, replicas, replicas, List.of(), List.of(), ledger, Electable.NONE)));
        return CapturedOutput.of(json, output -> LedgerVerb.run(view, view.topics().values(), output));
    }

    @Test
    void reachedRangeIsFine() throws Exception {
        Ledger reached = CLOSED.with(BOTH_RACKS_IN_SYNC);
        assertEquals(0, ledger(false, reached).exitCode());
        ledger(false, reached).assertOmits("truncated");
        assertTrue(ledger(true, reached).json().at("/ranges/0/truncatedAt").isNull());
    }

    @Test
    void truncatedRangeIsANoEvenAfterTheRacksAreBack() throws Exception {
        Ledger truncated = CLOSED.truncatedAt(150).with(BOTH_RACKS_IN_SYNC);
        assertEquals(1, ledger(false, truncated).exitCode());
        ledger(false, truncated).assertContains("may be lost in 1 partition.", "t-0 at offsets 150 to 199");
        assertEquals(150, ledger(true, truncated).json().at("/ranges/0/truncatedAt").asLong());
    }

    @Test
    void manyRangesAreSummarizedUnlessVerbose() throws Exception {
        List<Integer> replicas = List.of(1, 2);
        Partition partition = new Partition(0, 1, replicas, replicas, List.of(), List.of(), CLOSED, Electable.NONE);
        ClusterView view = Views.of("ab", IntStream.range(0, 200)
            .mapToObj(i -> Views.topic("t" + i, Map.of(), partition)).toArray(ClusterView.Topic[]::new));
        CapturedOutput.Command command = output -> LedgerVerb.run(view, view.topics().values(), output);
        CapturedOutput brief = CapturedOutput.of(false, command);
        assertTrue(brief.text().lines().count() <= Report.MAX_LINES, brief.text());
        brief.assertContains("in too few racks in 200 partitions.", "200 topics: not yet replicated to 2 racks");
        CapturedOutput.verbose(command).assertContains("PROMISED", "\nt199 ");
        ledger(false, CLOSED).assertContains("PROMISED");
    }

    @Test
    void rangeTruncatedWhileOpenHasNoEnd() throws Exception {
        Ledger truncated = OPEN.truncatedAt(120);
        ledger(false, truncated).assertContains("at offsets 120 and above");
        ledger(false, truncated).assertOmits(" -1 ");
        JsonNode range = ledger(true, truncated).json().at("/ranges/0");
        assertTrue(range.get("to").isNull() && range.get("ended").isNull(), range.toString());
    }
}
