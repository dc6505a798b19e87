// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.test.TestUtils;

import io.rackspan.metadata.recovery.RecoveryState;
import io.rackspan.protocol.Electable;
import io.rackspan.protocol.Flag;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.FutureTask;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The controller's part in electing the preferred replica 2, which is in sync but outside the electable set. */
final class RequestedHandOverTest extends RecoveringTopic {

    @BeforeEach
    void preferAnotherReplica() throws Exception {
        createTopic(2);
        controller.alterElectable(List.of(1, 3), 1, 2, 3);
        controller.reassign(2, 1, 3);
    }

    private boolean isRequested() throws Exception {
        return controller.partition().recovery.handOverRequest() != RecoveryState.NO_REQUEST;
    }

    private void proposeHandOver(Integer... members) throws Exception {
        AlterPartitionRequestData proposal = controller.proposalWith(Electable.of(List.of(members)), 1, 2, 3);
        Flag.HAND_OVER.into(proposal.topics().get(0).partitions().get(0), true);
        controller.answer(proposal);
    }

    @Test
    void theResponseToAPreferredElectionWaitsForTheHandOver() throws Exception {
        controller.electionTimeoutMs = 60_000;
        FutureTask<Errors> election = new FutureTask<>(() -> controller.elect(ElectionType.PREFERRED));
        new Thread(election).start();
        TestUtils.waitForCondition(this::isRequested, "The leader was not asked to hand over");
        proposeHandOver(1, 2, 3);
        assertEquals(Errors.NONE, election.get());
        assertEquals(2, controller.leader());
        assertFalse(isRequested());
    }

    @Test
    void balancingAsksTheLeaderToo() throws Exception {
        controller.balance();
        assertTrue(isRequested());
    }

    @Test
    void aReplicaOutsideTheProposedSetIsNotElected() throws Exception {
        proposeHandOver(1, 3);
        assertEquals(1, controller.leader());
    }

    @Test
    void nothingIsRequestedForAReplicaThatIsOutOfSync() throws Exception {
        controller.alterIsr(1, 3);
        controller.electionTimeoutMs = 60_000;
        assertEquals(Errors.PREFERRED_LEADER_NOT_AVAILABLE, controller.elect(ElectionType.PREFERRED));
        assertFalse(isRequested());
    }
}
