// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import kafka.server.ReplicaQuota;

import org.apache.kafka.common.protocol.Errors;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;

/** Which replicas an exceeded replication quota holds back. */
final class ThrottleExemptionsTest extends StalledFollowerTest {

    private final ReplicaQuota exceeded = mock(ReplicaQuota.class, call -> true);

    private boolean isThrottled(int id) {
        return broker.replicas.shouldLeaderThrottle(exceeded, broker.partition(), id);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lag time", "restart", "lower level"})
    void removedFollowerIsExemptUntil(String end) {
        lead(TWO_RACKS, 1, 2, 3);
        stallAllBut(2);
        Runnable metadata = broker.controllerNotesLate();
        assertFalse(isThrottled(3));
        metadata.run();
        broker.time.sleep(LeaderFixture.REPLICA_LAG_MS - 1);
        broker.publish(broker.electing(1));
        assertFalse(isThrottled(3));
        switch (end) {
            case "lag time" -> broker.time.sleep(1);
            case "restart" -> broker.publish(LeaderFixture.broker(3, "c", 2));
            default -> broker.publish(LeaderFixture.level(2));
        }
        assertTrue(isThrottled(3));
    }

    @Test
    void newLeaderExemptsFollowerThatWasFenced() {
        lead(TWO_RACKS, 1, 2, 3);
        fence(3);
        broker.publish(broker.electing(-1).setIsr(List.of(1, 2)));
        broker.publish(broker.electing(1));
        assertFalse(isThrottled(3));
    }

    @Test
    void laggingAndNewReplicasAreThrottled() {
        lead(TWO_RACKS, 1, 2);
        broker.produce(1);
        broker.leaderProposesShrink();
        accept(1);
        broker.publish(assignment(1, 2, 3).setAddingReplicas(List.of(3)));
        assertTrue(isThrottled(2) && isThrottled(3));
    }

    @ParameterizedTest
    @ValueSource(strings = {"leader", "follower"})
    void writesWaitForThrottledReplicaOnlyWhileItAdvances(String side) {
        addReplicaThatCatchesUpOnce(side + ".replication.throttled.replicas", "*");
        var response = broker.produce(-1);
        pass(WatchedFollower.THROTTLED_WAIT_MS, 2);
        assertFalse(response.isDone());
        pass(2 * ROUND_MS, 2);
        assertEquals(Errors.NONE, error(response));

        broker.fetch(3, broker.logEnd() - 1);
        response = broker.produce(-1);
        pass(2 * ROUND_MS, 2);
        assertFalse(response.isDone());
        broker.fetch(3, broker.logEnd() - 1);
        assertEquals(List.of(1, 2, 3), proposed());
    }

    @Test
    void writesWaitForUnthrottledReplicaAsInKafka() {
        addReplicaThatCatchesUpOnce("leader.replication.throttled.replicas", "");
        var response = broker.produce(-1);
        pass(3 * WatchedFollower.THROTTLED_WAIT_MS, 2);
        assertFalse(response.isDone());
    }

    /** Replica 3 reaches the log end of its previous fetch, but not the high watermark. */
    private void addReplicaThatCatchesUpOnce(String setting, String value) {
        Map<String, String> config = new HashMap<>(TWO_RACKS);
        config.put(setting, value);
        lead(config, 1, 2);
        broker.publish(assignment(1, 2, 3).setAddingReplicas(List.of(3)));
        broker.fetch(3, 0);
        broker.produce(-1);
        fetch(2);
        broker.fetch(3, broker.logEnd() - 1);
    }

    @Test
    void clusterThatRequiresOneRackIsUnchanged() {
        lead(Map.of(), 1, 2, 3);
        broker.controllerChangesIsr(List.of(1, 2));
        assertTrue(isThrottled(3));
    }
}
