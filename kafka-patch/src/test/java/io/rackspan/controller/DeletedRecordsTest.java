// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.recovery.DeletedRecords;
import io.rackspan.metadata.recovery.DeletionReports;
import io.rackspan.metadata.recovery.LogReport.Epoch;
import io.rackspan.metadata.recovery.RecoveryState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Arrays;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** The deletion that the controller hands to each new leader. Broker 3 is down and misses it. */
final class DeletedRecordsTest extends RecoveringTopic {

    private Deletion recorded() throws Exception {
        return controller.partition().recovery.deleted().deletion();
    }

    private void send(BrokerHeartbeatRequestData heartbeat, Deletion deletion) throws Exception {
        DeletionReports.into(Map.of(new TopicIdPartition(controller.topic, 0), deletion), heartbeat);
        controller.send(heartbeat);
    }

    private Deletion deleteAsLeader(long offset) throws Exception {
        Deletion deletion = new Deletion(offset, controller.partition().leaderEpoch);
        send(controller.heartbeatOf(controller.leader()), deletion);
        return deletion;
    }

    private void loseThirdReplica() throws Exception {
        createTopic(2);
        controller.fence(3);
    }

    @Test
    void onlyTheCurrentLeaderMovesTheDeletionAndOnlyForward() throws Exception {
        loseThirdReplica();
        send(controller.heartbeatOf(2), new Deletion(90, 0));
        send(controller.heartbeatOf(1), new Deletion(90, 1));
        assertEquals(Deletion.NONE, recorded());
        Deletion deletion = deleteAsLeader(60);
        int partitionEpoch = controller.partition().partitionEpoch;
        deleteAsLeader(60);
        deleteAsLeader(50);
        assertEquals(deletion, recorded());
        assertEquals(partitionEpoch, controller.partition().partitionEpoch);
    }

    @ParameterizedTest
    @CsvSource({"100, 60", "40, 40"})
    void anUncleanLeaderDeletesNothingBeyondItsOwnLog(long endOffset, long expected) throws Exception {
        loseThirdReplica();
        deleteAsLeader(60);
        controller.fence(2, 1);
        returnAfterPowerCut(3);
        report(3, endOffset);
        controller.elect(ElectionType.UNCLEAN);
        assertEquals(3, controller.leader());
        assertEquals(new Deletion(expected, 0), recorded());
    }

    @ParameterizedTest
    @CsvSource({"1, 60", "3, 0"})
    void onlyASuspectAddsItsDeletionToARecovery(int deleter, long expected) throws Exception {
        loseThirdReplica();
        controller.fence(2, 1);
        for (int broker = 1; broker <= 3; broker++) {
            returnAfterPowerCut(broker);
        }
        send(heartbeatWith(controller, log(deleter, 80, new Epoch(0, 60)), controller.partition().leaderEpoch),
            new Deletion(60, 0));
        report(2, 100);
        report(4 - deleter, 70);
        assertEquals(2, controller.leader(), "the longest log has missed the deletion");
        assertEquals(expected, recorded().offset());
    }

    @Test
    void aLaterLeaderRecordsTheSameOffsetForItsOwnEpoch() throws Exception {
        loseThirdReplica();
        deleteAsLeader(60);
        controller.fence(1);
        assertEquals(deleteAsLeader(60), recorded());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 5})
    void aSuspectsDeletionFromBeforeAnUncleanElectionIsIgnored(long deletedSince) throws Exception {
        loseThirdReplica();
        controller.fence(2, 1);
        returnAfterPowerCut(3);
        report(3, 10);
        controller.elect(ElectionType.UNCLEAN);
        if (deletedSince > 0) {
            deleteAsLeader(deletedSince);
        }
        controller.fence(3);
        returnAfterPowerCut(3);
        send(heartbeatWith(controller, log(3, 80, new Epoch(0, 60)), controller.partition().leaderEpoch),
            new Deletion(60, 0));
        assertEquals(deletedSince, recorded().offset());
    }

    @Test
    void aSuspectBeatsAnEqualLogIfNobodyReportsADeletion() throws Exception {
        controller.createTopic(List.of(3, 1, 2), Map.of(RACKS, "2", REPLICAS, "2"));
        controller.fence(3, 2, 1);
        for (int broker = 1; broker <= 3; broker++) {
            returnAfterPowerCut(broker);
        }
        report(3, 100);
        report(2, 100, new Epoch(0, 60));
        report(1, 100, new Epoch(0, 60));
        assertEquals(1, controller.leader());
    }

    @Test
    void aWinnerOfAnotherHistoryKeepsItsRecords() throws Exception {
        loseThirdReplica();
        controller.fence(2, 1);
        returnAfterPowerCut(3);
        report(3, 10);
        controller.elect(ElectionType.UNCLEAN);
        assertEquals(deleteAsLeader(50), recorded());
        controller.fence(3);
        returnAfterPowerCut(1);
        report(1, 100);
        controller.elect(ElectionType.UNCLEAN);
        assertEquals(1, controller.leader());
        assertEquals(Deletion.NONE, recorded());
    }

    @Test
    void theFieldBeginsAsInEarlierBuilds() {
        RecoveryState earlier = RecoveryState.NONE.withPin(2);
        RecoveryState state = new RecoveryState(2, List.of(), 0, List.of(), RecoveryState.NO_REQUEST,
            new DeletedRecords(new Deletion(60, 3), 2));
        byte[] known = earlier.intoChange(new PartitionChangeRecord()).unknownTaggedFields().get(0).data();
        PartitionChangeRecord change = state.intoChange(new PartitionChangeRecord());
        assertEquals(17, known.length);
        assertArrayEquals(known, Arrays.copyOf(change.unknownTaggedFields().get(0).data(), known.length));
        assertEquals(state, RecoveryState.in(change, null));
        assertEquals(earlier, RecoveryState.in(earlier.intoChange(change), null));
    }
}
