// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.tools.racks.autopilot.PermissionWatch.Granted;
import io.rackspan.tools.racks.common.Access;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What an autopilot says about its topics and permissions before any outage. */
final class CoverageTest extends AutopilotFixture {

    @Test
    void aDryRunListsEverySelectedTopic() throws Exception {
        IntStream.range(0, 6).forEach(i -> cluster.put("orders" + i, ALL));
        List.of("payments", OFFSETS).forEach(topic -> cluster.put(topic, ALL));
        start(DEGRADE, true);
        run(3);
        assertEquals(List.of(OFFSETS + ": the topics of the degrade rules depend on it",
            "orders0, orders1, orders2, orders3, orders4, orders5: by degrade rule 1"),
            lines(" select ").stream().map(line -> line.split(" select ")[1]).toList());
    }

    @Test
    void missingPermissionsAreFailuresAndTheOtherTopicsAreStillDegraded() throws Exception {
        cluster.put("orders", ALL, 1, 2);
        List.of("orders-fixed", "payments").forEach(topic -> cluster.put(topic, ALL));
        granted = new Granted(new Access(Set.of(OFFSETS, "orders-secret", "public"), false), false);
        readOnly = Set.of("orders-fixed", "payments");
        start(DEGRADE, false);
        run(11);
        assertEquals(List.of("DEGRADE orders"), changes);
        for (String line : List.of("failed " + OFFSETS + ": groups", "failed orders-secret: the policy selects it",
                "failed orders-fixed: a degrade needs", "failed: moving leaders needs", "skip public: ")) {
            assertEquals(1, lines(line).size(), line);
        }
        DecisionLog log = running.values().iterator().next();
        assertEquals(4, log.subjects(DecisionLog.FAILED));
        granted = Granted.ALL;
        readOnly = Set.of();
        run(1);
        assertEquals(0, log.subjects(DecisionLog.FAILED));
    }

    @Test
    void aFailedMoveCountsUntilItSucceeds() throws Exception {
        cluster.put("orders", ALL);
        cluster.rejectedTopics.add("orders");
        start(LEADERS, false);
        run(10);
        assertEquals(1, running.values().iterator().next().subjects(DecisionLog.FAILED));
        cluster.rejectedTopics.clear();
        run(21);
        assertEquals(0, running.values().iterator().next().subjects(DecisionLog.FAILED));
    }
}
