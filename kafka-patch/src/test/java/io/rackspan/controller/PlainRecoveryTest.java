// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.test.TestUtils;

import io.rackspan.metadata.recovery.LogReport.Epoch;
import io.rackspan.metadata.recovery.LogReports;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Elections of a topic that requires one rack, when no replica is known to be complete. */
final class PlainRecoveryTest extends RecoveringTopic {

    private void create(int level, boolean hasElr) throws Exception {
        startAt(level);
        if (!hasElr) {
            assertEquals("", controller.update(EligibleLeaderReplicasVersion.FEATURE_NAME, 0,
                UpgradeType.SAFE_DOWNGRADE, false));
        }
        controller.createTopic(List.of(1, 2, 3), Map.of(REPLICAS, "2"));
    }

    /** All replicas stop. Broker 1 is the last leader. */
    private void loseAll(int level, boolean hasElr) throws Exception {
        create(level, hasElr);
        controller.fence(3, 2, 1);
    }

    @ParameterizedTest
    @CsvSource({"0, true, true", "0, true, false", "0, false, true", "0, false, false",
        "1, true, true", "3, true, false"})
    void theLastLeaderIsNotElectedWithFewerRecords(int level, boolean hasElr, boolean isNewDisk) throws Exception {
        loseAll(level, hasElr);
        if (isNewDisk) {
            returnWithNewDisk(1);
        } else {
            returnAfterPowerCut(1);
        }
        report(1, isNewDisk ? 0 : 80);
        returnAfterPowerCut(2);
        report(2, 100);
        controller.balance();
        assertEquals(NOBODY, controller.leader(), "broker 3 may have more");
        assertTrue(level > 0 || controller.partition().recovery.isEmpty(), "level 0 has stock metadata");
        returnAfterPowerCut(3);
        report(3, 90);
        assertEquals(2, controller.leader());
        assertEquals(Set.of(2), controller.isr());
        assertTrue(level > 0 || controller.partition().recovery.isEmpty(), "level 0 has stock metadata");
    }

    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "1, true"})
    void theLastLeaderNeedsNoOtherReplicaAfterACrashOfItsProcess(int level, boolean hasElr) throws Exception {
        loseAll(level, hasElr);
        returnAfterCrash(1);
        report(1, 100);
        assertEquals(1, controller.leader());
    }

    @Test
    void withoutElrsACleanShutdownNeedsNoReport() throws Exception {
        loseAll(0, false);
        restart(1, true);
        assertEquals(1, controller.leader());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void anIntactFollowerWaitsForWhatTheLastLeaderAcknowledgedAlone(int level) throws Exception {
        loseAll(level, true);
        returnAfterCrash(2);
        report(2, 100);
        assertEquals(NOBODY, controller.leader());
        returnAfterPowerCut(1);
        report(1, 500);
        assertEquals(1, controller.leader(), "broker 3 is not needed");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void theProofOfAnEarlierProcessDoesNotCount(int level) throws Exception {
        create(level, true);
        long snapshot = controller.epoch(1);
        controller.fence(1);
        restart(1, true);
        controller.alterIsr(1, 2, 3);
        controller.fence(3, 2, 1);
        returnAfterCrash(1);
        BrokerHeartbeatRequestData heartbeat =
            heartbeatWith(controller, log(1, 50), controller.partition().leaderEpoch);
        LogReports.into(LogReports.in(heartbeat), List.of(snapshot, controller.epoch(1)), heartbeat);
        controller.send(heartbeat);
        assertEquals(NOBODY, controller.leader());
    }

    @Test
    void aRestoredSuspectWithAnAbandonedRecordLosesToAProvenLog() throws Exception {
        create(1, true);
        controller.fence(1);
        controller.heartbeat(1, false);
        controller.alterIsr(1, 2, 3);
        // Broker 2 writes offset 50 in epoch 1, and is backed up. Broker 1 commits its own offset 50 of epoch 0.
        controller.fence(2);
        controller.heartbeat(2, false);
        controller.alterIsr(1, 2, 3);
        controller.fence(3, 2, 1);
        returnAfterPowerCut(2);
        report(2, 51, new Epoch(0, 0), new Epoch(1, 50));
        returnAfterCrash(1);
        report(1, 51);
        assertEquals(1, controller.leader());
    }

    /** The last leader may have been rolled back to before a deletion that every replica had. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aProvenLogWinsATie(int level) throws Exception {
        loseAll(level, true);
        returnAfterPowerCut(1);
        returnAfterCrash(2);
        report(1, 100);
        report(2, 100);
        assertEquals(2, controller.leader());
    }

    private void restoreTheLastLeader(int level, long committed) throws Exception {
        create(level, true);
        // Broker 1 is backed up with offsets 50 to 54 of epoch 0, which it truncates when it returns.
        controller.fence(1);
        controller.heartbeat(1, false);
        controller.alterIsr(1, 2, 3);
        controller.fence(3, 2);
        returnAfterCrash(2);
        controller.fence(1);
        returnAfterPowerCut(1);
        returnAfterCrash(3);
        report(1, 55);
        report(3, 40);
        report(log(2, 900, new Epoch(0, 0), new Epoch(1, 50)).committedBelow(committed),
            controller.partition().leaderEpoch);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aRestoredLastLeaderLosesToCommittedRecordsOfALaterEpoch(int level) throws Exception {
        restoreTheLastLeader(level, 900);
        assertEquals(2, controller.leader());
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "0, 2", "1, 1", "1, 2"})
    void anOperatorChoosesBetweenLogsThatMayBothBeCommitted(int level, int chosen) throws Exception {
        restoreTheLastLeader(level, 50);
        controller.balance();
        assertEquals(NOBODY, controller.leader());
        controller.fence(3 - chosen);
        controller.balance();
        assertEquals(NOBODY, controller.leader(), "stopping a broker is not yet a choice");
        assertEquals(Errors.NONE, controller.elect(ElectionType.UNCLEAN));
        assertEquals(chosen, controller.leader());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void theTailOfADeposedLeaderCausesNoWaitAfterAPowerCut(int level) throws Exception {
        create(level, true);
        controller.fence(1);
        controller.fence(3, 2);
        for (int broker = 1; broker <= 3; broker++) {
            returnAfterPowerCut(broker);
        }
        report(1, 55);
        report(3, 50);
        report(2, 52, new Epoch(0, 0), new Epoch(1, 50));
        assertEquals(2, controller.leader());
    }

    @Test
    void anOperatorElectsTheLongestLiveLogAtLevel0() throws Exception {
        loseAll(0, true);
        returnWithNewDisk(1);
        returnAfterPowerCut(3);
        report(1, 0);
        report(3, 70);
        assertEquals(Errors.NONE, controller.elect(ElectionType.UNCLEAN));
        assertEquals(3, controller.leader());
    }

    @Test
    void theWaitForALiveReplicaEndsWhenItIsFencedAtLevel0() throws Exception {
        loseAll(0, true);
        restart(3, true);
        returnAfterCrash(1);
        report(1, 100);
        controller.fence(3);
        TestUtils.waitForCondition(() -> controller.leader() == 1, "Broker 1 was not elected");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void besideAStockBrokerOnlyANewDiskIsKeptFromLeading(boolean hasElr) throws Exception {
        loseAll(0, hasElr);
        controller.startStock(2, "b");
        returnAfterPowerCut(1);
        assertEquals(1, controller.leader());
        controller.fence(1);
        returnWithNewDisk(1);
        controller.heartbeat(2, false);
        controller.balance();
        assertEquals(NOBODY, controller.leader());
    }

    @Test
    void brokersOfBuild5ReportOnceAReplicaHasDeparted() throws Exception {
        controller.recoveryVersion = 1;
        for (int broker = 1; broker <= 3; broker++) {
            controller.fence(broker);
            restart(broker, true);
        }
        controller.createTopic(List.of(1, 2, 3), Map.of(REPLICAS, "2"));
        controller.fence(3, 2, 1);
        assertTrue(!controller.partition().recovery.isEmpty(), "those brokers report only partitions with a state");
        returnAfterPowerCut(2);
        returnAfterPowerCut(1);
        assertEquals(NOBODY, controller.leader());
    }

    @Test
    void aSingleReplicaIsElectedWithoutAReport() throws Exception {
        controller.createTopic(List.of(1), Map.of());
        controller.fence(1);
        returnAfterPowerCut(1);
        assertEquals(1, controller.leader());
        assertTrue(controller.partition().recovery.isEmpty());
    }
}
