// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Only another topic requires two racks. Broker 3 has the only copy of the offsets in rack b, as 4 is out of sync. */
final class ReassignedCommitsTest {

    private static ControllerFixture offsets(int racks, Map<String, String> own, Integer... replicas) throws Exception {
        ControllerFixture cluster = ControllerFixture.withBrokers(Map.of(), 3, "a", "a", "b", "b");
        assertEquals("", cluster.creationRefusal("payments", List.of(1, 3), Map.of("min.insync.racks", "" + racks)));
        cluster.topicName = "__consumer_offsets";
        cluster.createTopic(List.of(replicas), own);
        return cluster;
    }

    @Test
    void reassignmentWaitsForAnotherCopyInThatRack() throws Exception {
        try (ControllerFixture cluster = offsets(2, Map.of(), 1, 3, 4)) {
            cluster.alterIsr(1, 3);
            cluster.reassign(1, 2, 4);
            cluster.alterIsr(1, 2, 3);
            assertEquals(Set.of(1, 2, 3, 4), cluster.replicas());
            cluster.alterIsr(1, 2, 3, 4);
            assertEquals(Set.of(1, 2, 4), cluster.replicas());
        }
    }

    @Test
    void cancellationIsRefused() throws Exception {
        try (ControllerFixture cluster = offsets(2, Map.of(), 1, 4)) {
            cluster.reassign(1, 2, 3);
            cluster.alterIsr(1, 3);
            assertTrue(cluster.cancelReassignment().contains("must stay in 2 racks"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nothingWaitsIfCommitsNeedOneRack(boolean hasOwn) throws Exception {
        Map<String, String> own = hasOwn ? Map.of("min.insync.racks", "1") : Map.of();
        try (ControllerFixture cluster = offsets(hasOwn ? 2 : 1, own, 1, 3, 4)) {
            cluster.alterIsr(1, 3);
            cluster.reassign(1, 2, 4);
            cluster.alterIsr(1, 2, 3);
            assertEquals(Set.of(1, 2, 4), cluster.replicas());
        }
    }
}
