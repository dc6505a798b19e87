// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.junit.jupiter.api.Test;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.PlannedSettings;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.common.VoidingSettings;
import io.rackspan.tools.racks.common.VoidingSettings.Finding;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.preflight.PreflightReport;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class VoidingSettingsTest {

    private static final String UNCLEAN = "unclean.leader.election.enable";
    private static final String OFFSETS = "offsets.topic.replication.factor";

    private static ClusterView view(int level, Map<String, String> defaults, Map<String, String> own) {
        ClusterView view = Views.of("abc", Views.topic("t", own, Views.partition(List.of(1, 2, 3))));
        return new ClusterView((short) level, true, view.brokers(), defaults, view.topics(), view.voters());
    }

    private static List<String> named(ClusterView view) {
        return VoidingSettings.in(view, view.topics().values()).findings().stream().map(Finding::setting).toList();
    }

    @Test
    void allThreeVerbsNameUncleanElections() throws Exception {
        ClusterView now = view(3, Map.of(UNCLEAN, "true", Views.MIN_REPLICAS, "2"), Map.of());
        ClusterView then = PlannedSettings.apply(now, Map.of(Views.MIN_RACKS, "2"), null);
        AuditVerb.Request request = new AuditVerb.Request(2, false, null, new AuditVerb.Scope(List.of("t"), 1, 1));
        List<CapturedOutput.Command> verbs = List.of(
            output -> new PreflightReport(now, then, now.topics().values(), output).printSettings(),
            output -> AuditVerb.run(Inventory.of(then), request, output),
            output -> AuditVerb.run(Inventory.of(now), request, output),
            output -> StatusVerb.run(then, then.topics().values(), output));
        List<Integer> exitCodes = new ArrayList<>();
        for (CapturedOutput.Command verb : verbs) {
            CapturedOutput printed = CapturedOutput.of(false, verb);
            printed.assertContains("Warning: " + UNCLEAN + "=true", "acknowledged records of t.");
            assertEquals(UNCLEAN, CapturedOutput.of(true, verb).json().at("/voidingSettings/0/setting").asText());
            exitCodes.add(printed.exitCode());
        }
        assertEquals(List.of(1, 1, 0, 0), exitCodes);
    }

    @Test
    void eachSettingIsNamedOnlyWhereItHasAnEffect() {
        Map<String, String> twoRacks = Map.of(Views.MIN_RACKS, "2", OFFSETS, "3");
        Map<String, String> scope = Map.of("acks.all.scope", "min.insync.replicas");
        assertEquals(List.of(), named(view(3, twoRacks, scope)));
        assertEquals(List.of("acks.all.scope"), named(view(1, twoRacks, scope)));
        assertEquals(List.of(UNCLEAN), named(view(0, Map.of(), Map.of(UNCLEAN, "true"))));
        assertEquals(List.of(), named(view(3, Map.of(UNCLEAN, "true"), Map.of(UNCLEAN, "false"))));
        assertEquals(List.of(Views.MIN_RACKS), named(view(3, twoRacks, Map.of(Views.MIN_RACKS, "1"))));
        assertEquals(List.of(OFFSETS), named(view(3, Map.of(OFFSETS, "1"), Map.of(Views.MIN_RACKS, "2"))));
        assertEquals(List.of(), named(view(3, Map.of(OFFSETS, "1"), Map.of())));
    }

    @Test
    void anExistingInternalTopicCountsByItsRacks() {
        Topic orders = Views.topic("t", Map.of(Views.MIN_RACKS, "2"), Views.partition(List.of(1, 3)));
        Topic offsets = Views.topic("__consumer_offsets", Map.of(), Views.partition(List.of(1, 2)));
        assertEquals(List.of(OFFSETS), named(Views.of("aab", orders, offsets)));
        assertEquals(List.of(), named(Views.of("acb", orders, offsets)));
    }
}
