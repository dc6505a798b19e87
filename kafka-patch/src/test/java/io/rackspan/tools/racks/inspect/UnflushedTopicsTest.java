// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.junit.jupiter.api.Test;

import io.rackspan.metadata.Flushing;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.PlannedSettings;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.preflight.PreflightReport;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class UnflushedTopicsTest {

    private static final String OFFSETS = "__consumer_offsets";
    private static final Map<String, String> OFF = Map.of(Flushing.NAME, "false");

    private static Topic topic(String name, Map<String, String> own) {
        return Views.topic(name, own, Views.partition(List.of(1, 2, 3)));
    }

    private static ClusterView view(int level, Topic... topics) {
        ClusterView view = Views.of("abc", topics);
        return new ClusterView((short) level, true, view.brokers(),
            Map.of(Views.MIN_RACKS, "2", Views.MIN_REPLICAS, "2"), view.topics(), view.voters());
    }

    /** Both verbs succeed, and report the same. Returns the text of status. */
    private static CapturedOutput check(ClusterView view, String json, String... texts) throws Exception {
        AuditVerb.Scope scope = new AuditVerb.Scope(view.topics().keySet(), 1, 1);
        CapturedOutput printed = null;
        for (CapturedOutput.Command verb : List.<CapturedOutput.Command>of(
            output -> AuditVerb.run(Inventory.of(view), new AuditVerb.Request(2, false, null, scope), output),
            output -> StatusVerb.run(view, view.topics().values(), output))) {
            printed = CapturedOutput.of(false, verb);
            assertEquals(0, printed.exitCode(), printed.text());
            printed.assertContains(texts);
            assertEquals(json, CapturedOutput.of(true, verb).json().get("unflushedTopics").toString());
        }
        return printed;
    }

    @Test
    void statusAndAuditNameTheTopicsAndSucceed() throws Exception {
        Topic orders = topic("orders", Map.of());
        check(view(4, orders), "[]").assertOmits("flush");
        check(view(4, orders, topic("clicks", OFF)), "[\"clicks\"]", "can lose records: clicks.");
        check(view(3, orders), "[\"orders\"]", "all topics, below rackspan.version 4.");
        check(view(4, orders, topic(OFFSETS, OFF)), "[\"" + OFFSETS + "\"]",
            "Warning: flush.before.ack=false on __consumer_offsets lets a power cut lose the commits");
    }

    private static CapturedOutput preflight(ClusterView now, ClusterView then) throws Exception {
        return CapturedOutput.of(false,
            output -> new PreflightReport(now, then, now.topics().values(), output).printSettings());
    }

    @Test
    void preflightNamesTheTopicsWhoseFlushesStartOrEnd() throws Exception {
        ClusterView three = view(3, topic("orders", Map.of()), topic("clicks", OFF));
        ClusterView four = PlannedSettings.atLevel(three, (short) 4);
        preflight(three, four).assertContains("would begin to wait for a flush: orders.");
        preflight(four, PlannedSettings.apply(four, PlannedSettings.parse(List.of("flush.before.ack=false")), null))
            .assertContains("could lose records: orders.");
        assertTrue(assertThrows(UsageException.class,
            () -> PlannedSettings.apply(three, Map.of(Flushing.NAME, "true"), null)).getMessage()
            .contains("needs rackspan.version 4, and the cluster is at level 3"));
    }
}
