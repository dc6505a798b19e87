// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A reassignment or its cancellation removes a leader that has acknowledged records early. No racks are required. */
final class RemovedLeaderTest {

    private final TimedCluster cluster =
        new TimedCluster(3, "abcd", List.of(List.of(1, 2, 3)), Map.of("min.insync.replicas", "1"));

    @AfterEach
    void close() {
        cluster.close();
    }

    private void lack(Integer... replicas) {
        TimedBroker leader = cluster.broker(cluster.partition(0).leader);
        leader.earlyTopics = List.of(SimulatedController.TOPIC);
        leader.exposed = Map.of(new TopicIdPartition(cluster.controller.topicId(), 0), List.of(replicas));
        cluster.run(500);
    }

    private void assertState(int leader, Integer... replicas) {
        assertEquals(leader, cluster.partition(0).leader);
        assertEquals(List.of(replicas), Replicas.toList(cluster.partition(0).replicas));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void departureOfAnotherReplicaDoesNotEndTheWait(boolean isFenced) {
        lack(2);
        cluster.controller.reassign(0, List.of(2));
        cluster.broker(3).wantsShutDown = !isFenced;
        if (isFenced) {
            cluster.pause(3);
            cluster.controller.expireSession(3);
        }
        cluster.run(8000);
        assertEquals(1, cluster.partition(0).leader);
        lack();
        assertState(2, 2);
    }

    @Test
    void failureOfTheLeaderEndsTheReassignment() {
        lack(2);
        cluster.controller.reassign(0, List.of(2, 3));
        cluster.controller.expireSession(1);
        assertState(2, 2, 3);
    }

    @Test
    void absentReplicaDoesNotDelayTheEnd() {
        cluster.controller.setting("min.insync.replicas", "3");
        cluster.alterIsr(0, List.of(1, 2), Electable.NONE);
        lack(3);
        cluster.controller.reassign(0, List.of(2));
        cluster.run(5000);
        assertState(2, 2);
    }

    @Test
    void cancellationIsRefusedUntilTheOthersHaveTheRecords() {
        cluster.controller.reassign(0, List.of(1));
        cluster.controller.reassign(0, List.of(2, 1, 4));
        cluster.alterIsr(0, List.of(1, 2), Electable.NONE);
        cluster.failover.electPreferred(0);
        lack(1);
        for (int attempt = 0; attempt < 3; attempt++) {
            assertEquals(Errors.INVALID_REPLICA_ASSIGNMENT, cluster.failover.cancelInNoTime(0));
            cluster.run(500);
        }
        assertState(2, 2, 1, 4);
        lack();
        assertEquals(Errors.NONE, cluster.failover.cancelInNoTime(0));
        assertState(1, 1);
    }
}
