// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.test.TestUtils;

import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.metadata.recovery.LogReport.Epoch;
import io.rackspan.protocol.LedgerNote;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Elections of a protected partition when no replica is known to be complete. */
final class LogRecoveryTest extends RecoveringTopic {

    /** All replicas stop. Broker 1 is the last leader. */
    private void loseAll() throws Exception {
        createTopic(2);
        controller.fence(3, 2, 1);
    }

    @Test
    void theLastLeaderIsNotElectedWithAnEmptyDisk() throws Exception {
        loseAll();
        returnAfterPowerCut(2);
        returnWithNewDisk(1);
        report(1, 0);
        report(2, 90);
        assertEquals(NOBODY, controller.leader(), "broker 3 may have more");
        returnAfterPowerCut(3);
        report(3, 100);
        assertEquals(3, controller.leader());
        assertEquals(Set.of(3), controller.isr());
        assertEquals(LeaderRecoveryState.RECOVERED, controller.partition().leaderRecoveryState);
    }

    @Test
    void aLaterEpochBeatsAHigherOffset() throws Exception {
        createTopic(2);
        controller.fence(1, 2, 3);
        for (int broker = 1; broker <= 3; broker++) {
            returnAfterPowerCut(broker);
        }
        report(1, 100);
        report(2, 60, new Epoch(0, 0), new Epoch(1, 50));
        report(3, 50);
        assertEquals(2, controller.leader());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUncommittedRecordOfALaterEpochDoesNotBeatACommittedOne(boolean hasProof) throws Exception {
        controller.createTopic(List.of(1, 2, 3), Map.of(RACKS, "2", REPLICAS, "2"));
        controller.fence(1);
        controller.heartbeat(1, false);
        controller.alterIsr(1, 2, 3);
        // Broker 2 has written offset 50 in epoch 1. Broker 1 leads again and commits its own offset 50 of epoch 0.
        controller.fence(2, 3, 1);
        returnWithNewDisk(1);
        returnAfterPowerCut(2);
        if (hasProof) {
            returnAfterCrash(3);
        } else {
            returnAfterPowerCut(3);
        }
        report(1, 0);
        report(2, 51, new Epoch(0, 0), new Epoch(1, 50));
        report(3, 51);
        if (!hasProof) {
            assertEquals(NOBODY, controller.leader(), "broker 3 may be a backup, and broker 2 right");
            assertEquals(Errors.NONE, controller.elect(ElectionType.UNCLEAN));
        }
        assertEquals(3, controller.leader());
    }

    @Test
    void aRestoredBackupWithAnUncommittedTailDoesNotBeatTheLastLeader() throws Exception {
        createTopic(2);
        controller.fence(1);
        controller.heartbeat(1, false);
        controller.alterIsr(1, 2, 3);
        controller.fence(3, 1, 2);
        // The backup of broker 1 is from its first outage, when it had offsets 50 to 54 of epoch 0 alone.
        for (int broker : List.of(2, 3, 1)) {
            returnAfterPowerCut(broker);
        }
        report(1, 55);
        report(2, 100, new Epoch(0, 0), new Epoch(1, 50));
        report(3, 90, new Epoch(0, 0), new Epoch(1, 50));
        assertEquals(2, controller.leader());
    }

    @Test
    void aLogThatRetentionHasEmptiedBeatsAStaleOne() throws Exception {
        loseAll();
        for (int broker = 1; broker <= 3; broker++) {
            returnAfterPowerCut(broker);
        }
        report(1, 100, new Epoch(0, 100));
        report(2, 100, new Epoch(0, 100));
        report(3, 5);
        assertEquals(1, controller.leader());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEmptiedLogLosesToShorterLogsOfALaterEpoch(boolean areDisksIntact) throws Exception {
        createTopic(2);
        controller.fence(1);
        Epoch later = new Epoch(controller.partition().leaderEpoch, 10);
        controller.fence(3, 2);
        for (int broker = 1; broker <= 3; broker++) {
            if (areDisksIntact) {
                returnAfterCrash(broker);
            } else {
                returnAfterPowerCut(broker);
            }
        }
        report(1, 1000, new Epoch(0, 1000));
        report(2, 500, new Epoch(0, 0), later);
        report(3, 400, new Epoch(0, 0), later);
        assertEquals(2, controller.leader());
    }

    @ParameterizedTest
    @ValueSource(longs = {900, 1000})
    void aProvenLogBeatsAStaleOneThatStartsBehindIt(long staleStart) throws Exception {
        loseAll();
        returnAfterCrash(3);
        returnAfterCrash(1);
        report(3, 1000, new Epoch(0, staleStart));
        report(1, 10);
        assertEquals(1, controller.leader());
    }

    @Test
    void aReplicaThatProvesThatItLostNothingNeedsNoOtherReport() throws Exception {
        loseAll();
        returnAfterCrash(1);
        returnAfterCrash(1);
        report(1, 100);
        assertEquals(1, controller.leader());
        assertEquals(Set.of(2), controller.eligible(), "broker 2 still has everything");
    }

    @Test
    void theWaitForALiveReplicaEndsWhenItIsFenced() throws Exception {
        loseAll();
        restart(3, true);
        returnAfterCrash(1);
        report(1, 100);
        assertEquals(NOBODY, controller.leader());
        controller.fence(3);
        TestUtils.waitForCondition(() -> controller.leader() == 1, "Broker 1 was not elected");
    }

    @Test
    void aCrashDoesNotHideAnEarlierPowerCut() throws Exception {
        loseAll();
        returnAfterPowerCut(1);
        returnAfterCrash(1);
        report(1, 80);
        assertEquals(NOBODY, controller.leader());
    }

    @Test
    void anIntactReplicaThatHadFallenBehindProvesNothing() throws Exception {
        loseAll();
        returnAfterCrash(3);
        report(3, 50);
        assertEquals(NOBODY, controller.leader());
    }

    @Test
    void aSuspectIsNoLongerOneAfterAnotherLeaderHasWritten() throws Exception {
        loseAll();
        returnAfterCrash(1);
        controller.fence(1);
        restart(2, true);
        restart(3, true);
        controller.alterIsr(2, 3);
        controller.fence(2, 3);
        controller.heartbeat(1, false);
        report(1, 100);
        assertEquals(NOBODY, controller.leader());
    }

    @Test
    void reportsOfAnotherIncarnationOrLeaderEpochDoNotCount() throws Exception {
        loseAll();
        for (int broker = 1; broker <= 3; broker++) {
            returnAfterPowerCut(broker);
        }
        report(1, 100);
        LogReport old = log(1, 100);
        returnAfterPowerCut(1);
        report(2, 90);
        report(3, 80);
        report(old, controller.partition().leaderEpoch);
        report(log(1, 100), controller.partition().leaderEpoch - 1);
        assertEquals(NOBODY, controller.leader());
        report(1, 0);
        assertEquals(2, controller.leader());
    }

    @Test
    void thePartitionWaitsForTheLongestLogToComeBack() throws Exception {
        loseAll();
        for (int broker = 1; broker <= 3; broker++) {
            returnAfterPowerCut(broker);
        }
        report(1, 100);
        controller.fence(1);
        report(2, 90);
        report(3, 80);
        assertEquals(NOBODY, controller.leader());
        controller.heartbeat(1, false);
        assertEquals(1, controller.leader());
    }

    @Test
    void anElectableSetThatHasCrashedRecoversAndIsReset() throws Exception {
        controller.createTopic(List.of(1, 2, 3), Map.of(REPLICAS, "2"));
        controller.alterElectable(List.of(1, 2), 1, 2, 3);
        controller.fence(2, 1);
        returnWithNewDisk(1);
        returnAfterCrash(2);
        report(1, 0);
        report(3, 70);
        report(2, 100);
        assertEquals(2, controller.leader());
        assertEquals("[]", controller.electable());
        assertEquals(Set.of(), controller.eligible());
        controller.alterIsr(1, 2, 3);
        assertTrue(controller.partition().recovery.isEmpty());
    }

    @Test
    void anEligibleReplicaWhoseDirectoryWasRemovedIsNotElected() throws Exception {
        controller.setDisks(2, 1, 2);
        restart(2, true);
        createTopic(2);
        controller.assignDisk(2, 1);
        controller.fence(3);
        controller.failDisk(2, 1);
        controller.fence(1);
        controller.setDisks(2, 2);
        restart(2, true);
        controller.assignDisk(2, 2);
        report(2, 0);
        controller.balance();
        assertEquals(NOBODY, controller.leader());
        assertEquals(Set.of(1), controller.eligible());
    }

    @Test
    void aRequestedUncleanElectionWaitsForReportsAndPicksTheLongestLog() throws Exception {
        loseAll();
        returnWithNewDisk(1);
        returnAfterCrash(3);
        report(1, 0);
        assertEquals(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE, controller.elect(ElectionType.UNCLEAN));
        controller.electionTimeoutMs = 60_000;
        FutureTask<Errors> election = new FutureTask<>(() -> controller.elect(ElectionType.UNCLEAN));
        new Thread(election).start();
        report(3, 70);
        assertEquals(Errors.NONE, election.get());
        assertEquals(3, controller.leader());
        assertEquals(Set.of(), controller.eligible());
        assertEquals(LeaderRecoveryState.RECOVERING, controller.partition().leaderRecoveryState);
    }

    @Test
    void onlyAnOperatorElectsANewDiskWhileOtherReplicasAreAbsent() throws Exception {
        loseAll();
        controller.alter(TOPIC, "unclean.leader.election.enable", "true");
        returnWithNewDisk(1);
        restart(1, true);
        LogReport afterCleanRestart = new LogReport(1, controller.epoch(1), controller.epoch(1), 0, List.of(), true);
        report(afterCleanRestart, controller.partition().leaderEpoch);
        assertEquals(NOBODY, controller.leader());
        assertEquals(Errors.NONE, controller.elect(ElectionType.UNCLEAN));
        assertEquals(1, controller.leader());
    }

    @Test
    void anAutomaticUncleanElectionPicksTheLongestLiveLog() throws Exception {
        createTopic(2);
        controller.alter(TOPIC, "unclean.leader.election.enable", "true");
        controller.alterIsr(1, 3);
        controller.fence(3);
        returnAfterPowerCut(3);
        controller.fence(1);
        report(2, 40);
        assertEquals(NOBODY, controller.leader());
        report(3, 70);
        assertEquals(3, controller.leader());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLedgerMarksARangeUnlessTheNewLeaderIsProvenComplete(boolean keepsDisk) throws Exception {
        createTopic(1);
        controller.fence(3, 2);
        controller.alter(TOPIC, DEGRADE, "to=1,for=1h,reason=outage");
        AlterPartitionRequestData proposal = controller.proposal(1);
        LedgerNote.into(LedgerNote.of(1, 100, 0).beginning(100, 2, "outage"),
            proposal.topics().get(0).partitions().get(0));
        assertEquals(Errors.NONE, controller.answer(proposal));
        controller.fence(1);
        restart(2, true);
        restart(3, true);
        report(2, 100);
        report(3, 90);
        if (keepsDisk) {
            returnAfterCrash(1);
        } else {
            returnWithNewDisk(1);
        }
        report(1, keepsDisk ? 150 : 0);
        assertEquals(keepsDisk ? 1 : 2, controller.leader());
        assertEquals(keepsDisk ? -1 : 100, controller.partition().ledger.ranges().get(0).truncatedAt());
    }

    @Test
    void aPartitionWithABrokerOfBuild1DoesNotWaitForItsReport() throws Exception {
        loseAll();
        controller.registersBuild1 = true;
        returnAfterCrash(2);
        returnAfterCrash(1);
        assertEquals(1, controller.leader());
    }
}
