// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;

import io.rackspan.metadata.recovery.RecoveryState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The leader's part in electing the preferred replica 2, which is behind and outside the electable set. */
final class HandOverTest extends ElectableLeaderTest {

    @BeforeEach
    void requestTheElection() {
        broker.topicConfig("min.insync.racks", "2");
        have(1, 3);
        broker.publish(change().setReplicas(List.of(2, 1, 3, 4))
            .setDirectories(Collections.nCopies(4, DirectoryId.UNASSIGNED)));
        CompletableFuture<PartitionResponse> before = produce();
        fetch(3);
        assertAnswered(before);
        broker.publish(new RecoveryState(0, List.of(), 1, List.of(), 2).intoChange(change()));
    }

    @Test
    void writesWaitForTheSuccessorUntilItCanJoinTheSet() {
        CompletableFuture<PartitionResponse> answer = produce();
        fetch(3);
        assertWaits(answer, "broker 2 could never catch up otherwise");
        assertEquals("", proposed());
        broker.fetch(2, 1);
        assertEquals("[1, 2, 3, 4] [1, 2, 3]", proposed());
        assertTrue(broker.alterPartition.isrUpdates().head().leaderAndIsr().handsOver());
        fetch(2);
        assertAnswered(answer);
    }

    @Test
    void aSuccessorThatHangsDelaysWritesOnlyOnce() {
        CompletableFuture<PartitionResponse> answer = produce();
        fetch(3);
        broker.time.sleep(HandOver.ATTEMPT_MS + ElectableWatch.PERIOD_MS);
        broker.partition().checkElectable();
        assertAnswered(answer);
        broker.publish(change());
        CompletableFuture<PartitionResponse> next = produce();
        fetch(3);
        assertAnswered(next);
    }
}
