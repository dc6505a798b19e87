// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Loss;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.degrade.DegradeNeed;
import io.rackspan.tools.racks.move.PlacementAudit;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Two sites. Only payments requires both, and it is in sync, unlike the offsets topic. */
final class BlockedCommitsTest {

    private static final String OFFSETS = "__consumer_offsets";
    private static final Partition HEALTHY = Views.partition(List.of(1, 2, 3, 4));
    private static final Partition SHRUNK = Views.partition(List.of(1, 2, 3), 1, 2);
    private static final Partition MISPLACED = Views.partition(List.of(1, 2));
    private static final Map<String, String> STRICT = Map.of(Views.MIN_RACKS, "2");

    @Test
    void degradeOfTheAffectedTopicsFreesTheirCommits() {
        for (Partition offsets : List.of(SHRUNK, MISPLACED)) {
            ClusterView view = view(STRICT, Map.of(), offsets);
            assertEquals(new DegradeNeed(List.of(view.topics().get("payments")), 1, null),
                DegradeNeed.of(view, view.topics().values()));
        }
    }

    @Test
    void statusNamesTheTopicsAndTheCommands() throws Exception {
        CapturedOutput shrunk = status(view(STRICT, Map.of(), SHRUNK));
        assertEquals(1, shrunk.exitCode());
        shrunk.assertContains("commits on 1 topic are rejected", "too few racks in " + OFFSETS, "payments",
            "degrade --affected --to 1");
        shrunk.assertOmits("Plan a repair");
        status(view(STRICT, Map.of(), MISPLACED)).assertContains("Plan a repair");
    }

    @Test
    void nothingIsBlockedAfterADegradeOrWithAnOwnMinimum() throws Exception {
        Degrade degrade = new Degrade(1, "2", Instant.EPOCH, Instant.EPOCH.plusSeconds(60), "me", "test");
        for (ClusterView view : List.of(view(STRICT, Map.of(), HEALTHY), view(Map.of(), Map.of(), SHRUNK),
                view(STRICT, Map.of(Views.MIN_RACKS, "1"), SHRUNK),
                view(Map.of(Views.MIN_RACKS, "1", Degrade.NAME, degrade.toString()), Map.of(), SHRUNK))) {
            status(view).assertOmits("are rejected");
        }
    }

    @Test
    void stopWaitsUntilTheOtherReplicaOfTheSiteHasCaughtUp() {
        Loss fourth = Loss.ofBrokers(List.of(4));
        Partition catchingUp = Views.partition(List.of(1, 2, 3, 4), 1, 2, 4);
        assertEquals(List.of(List.of(3)), StopCheck.obstacles(view(STRICT, Map.of(), catchingUp), fourth).stream()
            .map(StopCheck.Obstacle::waitFor).toList());
        assertEquals(List.of(), StopCheck.obstacles(view(STRICT, Map.of(), HEALTHY), fourth));
        assertEquals(List.of(), StopCheck.obstacles(view(Map.of(), Map.of(), catchingUp), fourth));
    }

    @Test
    void stopAndLossOfTheOnlyReplicaInASiteBlockCommits() throws Exception {
        Partition uneven = Views.partition(List.of(1, 2, 3));
        Loss third = Loss.ofBrokers(List.of(3));
        ClusterView view = view(STRICT, Map.of(), uneven);
        assertEquals(List.of(List.of()),
            StopCheck.obstacles(view, third).stream().map(StopCheck.Obstacle::waitFor).toList());
        CapturedOutput lost = whatIf(view, third);
        assertEquals(1, lost.exitCode());
        lost.assertContains("commits on 1 topic are rejected", "too few racks in " + OFFSETS, "payments");

        Degrade degrade = new Degrade(1, "2", Instant.EPOCH, Instant.EPOCH.plusSeconds(60), "me", "test");
        for (ClusterView fine : List.of(view(STRICT, Map.of(), HEALTHY), view(Map.of(), Map.of(), uneven),
                view(STRICT, Map.of(Views.MIN_RACKS, "1"), uneven),
                view(Map.of(Views.MIN_RACKS, "1", Degrade.NAME, degrade.toString()), Map.of(), uneven))) {
            assertEquals(List.of(), StopCheck.obstacles(fine, third));
            whatIf(fine, third).assertOmits("are rejected");
        }
        assertEquals(List.of(), StopCheck.obstacles(view(STRICT, Map.of(), MISPLACED), Loss.ofBrokers(List.of(2))));
    }

    private static CapturedOutput whatIf(ClusterView view, Loss loss) throws Exception {
        return CapturedOutput.of(false, output -> WhatIfVerb.run(view, view.topics().values(), List.of(loss), output));
    }

    @Test
    void auditRequiresTheRacksOfTheStrictestTopic() {
        assertEquals(PlacementAudit.Kind.TOO_FEW_RACKS,
            new PlacementAudit(view(STRICT, Map.of(), MISPLACED), 1).findings(List.of(OFFSETS)).get(0).kind());
    }

    private static ClusterView view(Map<String, String> payments, Map<String, String> own, Partition offsets) {
        Topic clicks = Views.topic("clicks", Map.of(), HEALTHY);
        return Views.of("aabb", Views.topic("payments", payments, HEALTHY), clicks, Views.topic(OFFSETS, own, offsets));
    }

    private static CapturedOutput status(ClusterView view) throws Exception {
        return CapturedOutput.of(false, output -> StatusVerb.run(view, view.topics().values(), output));
    }
}
