// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.ReplicaKey;

import io.rackspan.controllers.ControllerRack;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mockito.Mockito;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class MembershipTest {

    private static final int RESCUE = 7 + RescueMarks.EPOCH_JUMP;
    private static final Node LEADER = new Node(2, "leader", 9093);

    private final NetworkChannel network = Mockito.mock(NetworkChannel.class);
    private boolean isVoter;
    private final Membership membership = new Membership("a", network, () -> isVoter);

    /** A request that is held back gets its response at once. */
    private boolean isSent(ApiMessage data) {
        RaftRequest.Outbound request = new RaftRequest.Outbound(1, data, LEADER, 0);
        membership.send(request);
        Mockito.verify(network, Mockito.times(request.completion.isDone() ? 0 : 1)).send(request);
        if (request.completion.isDone() && request.completion.join().data() instanceof VoteResponseData vote) {
            assertEquals(0, vote.errorCode(), "only a rejection makes the voter look for the leader");
            assertFalse(vote.topics().get(0).partitions().get(0).voteGranted());
        }
        return !request.completion.isDone();
    }

    private boolean asksForVotes(int epoch, int lastEpoch) {
        ReplicaKey key = ReplicaKey.of(1, Uuid.randomUuid());
        return isSent(RaftUtil.singletonVoteRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION, "cluster", epoch, key, key,
            lastEpoch, 10, true));
    }

    private static FetchRequestData fetchAt(long offset) {
        return RaftUtil.singletonFetchRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION, Uuid.METADATA_TOPIC_ID,
            partition -> partition.setFetchOffset(offset));
    }

    private void fetch(long offset, PartitionData response) {
        RaftRequest.Outbound request = new RaftRequest.Outbound(1, fetchAt(offset), LEADER, 0);
        membership.send(request);
        request.completion.complete(new RaftResponse.Inbound(1, new FetchResponseData()
            .setResponses(List.of(new FetchableTopicResponse().setPartitions(List.of(response)))), LEADER));
    }

    @Test
    void voterThatLacksTheRecordsOfRescueAsksForNoVotes() {
        assertTrue(asksForVotes(1_000_000, 7), "weeks of failed elections are no rescue");
        assertFalse(asksForVotes(RESCUE, 7));
        assertFalse(asksForVotes(RESCUE, 900), "the log can be newer than the rescued copy");
        membership.started(RESCUE + 1, 7, false);
        assertFalse(asksForVotes(7, 7));
        assertFalse(asksForVotes(0, 0));
        assertTrue(asksForVotes(RESCUE + 1, RESCUE));
    }

    @Test
    void onlyVoterOfReplacedQuorumStops() {
        membership.started(9, 7, true);
        membership.started(RESCUE + 1, RESCUE, true);
        assertThrows(KafkaException.class, () -> membership.started(RESCUE, 7, true));
    }

    @Test
    void rebuiltVoterStopsBesideAnotherLeaderUntilItHasLed(@TempDir Path directory) throws IOException {
        Files.createFile(
            Files.createDirectory(directory.resolve(RescueMarks.LOG)).resolve(RescueMarks.voterFile(1, RESCUE)));
        assertTrue(RescueMarks.isNewVoter(directory, 1, RESCUE));
        assertFalse(RescueMarks.isNewVoter(directory, 1, RESCUE + 1));
        assertFalse(RescueMarks.isNewVoter(directory, 2, RESCUE), "another node can get a copy of the log");

        Survey survey = new Survey();
        InetSocketAddress other = InetSocketAddress.createUnresolved("other", 9093);
        survey.epochs().put(other, 7);
        Membership.requireNoLeader(survey);
        survey.leaders().put(other, 2);
        String message = assertThrows(KafkaException.class, () -> Membership.requireNoLeader(survey)).getMessage();
        assertTrue(message.contains("Controller 2 at other:9093"), message);
    }

    @Test
    void removedVoterDoesNotJoinAgain() {
        isVoter = true;
        fetch(10, new PartitionData().setHighWatermark(10));
        assertFalse(isSent(new AddRaftVoterRequestData()));
        assertFalse(isSent(new RemoveRaftVoterRequestData()));
    }

    @Test
    void removedLeaderDoesNotJoinAgain() {
        assertTrue(isSent(new BeginQuorumEpochRequestData()));
        assertFalse(isSent(new AddRaftVoterRequestData()));
    }

    @Test
    void controllerJoinsUnlessTheCurrentQuorumHasCountedIt() {
        fetch(10, new PartitionData().setHighWatermark(10));
        isVoter = true;
        fetch(10, new PartitionData().setHighWatermark(20));
        fetch(21, new PartitionData().setHighWatermark(20));
        fetch(20, new PartitionData().setHighWatermark(20)
            .setDivergingEpoch(new FetchResponseData.EpochEndOffset().setEpoch(1).setEndOffset(15)));
        assertTrue(isSent(new AddRaftVoterRequestData()));
    }

    @Test
    void controllerIsReadyOnceItIsVoterAndHasCaughtUp() {
        assertEquals(Optional.of("the controller is starting"), membership.obstacle());
        membership.started(7, 7, false);
        fetch(10, new PartitionData().setHighWatermark(10));
        assertEquals(Optional.of("the controller is not a voter"), membership.obstacle());
        isVoter = true;
        fetch(10, new PartitionData().setHighWatermark(20));
        assertEquals(Optional.of("the controller has not caught up with a quorum leader"), membership.obstacle());
        fetch(20, new PartitionData().setHighWatermark(20));
        assertEquals(Optional.empty(), membership.obstacle());
    }

    @Test
    void onlyVoterIsReadyAtOnce() {
        isVoter = true;
        membership.started(0, 7, true);
        assertEquals(Optional.empty(), membership.obstacle());
    }

    @Test
    void onlyControllersReportTheirRack() {
        FetchRequestData fetch = fetchAt(0);
        new Membership(null, network, () -> false).send(new RaftRequest.Outbound(1, fetch, LEADER, 0));
        assertEquals(Optional.empty(), ControllerRack.in(fetch));
        assertTrue(isSent(fetch));
        assertEquals(Optional.of("a"), ControllerRack.in(fetch));
    }

    @Test
    void unfinishedRescueKeepsTheNodeFromStarting(@TempDir Path directory) throws IOException {
        for (String name : List.of(RescueMarks.PARTIAL, RescueMarks.RESCUED)) {
            RescueMarks.requireFinished(directory);
            Path mark = Files.createDirectory(directory.resolve(name));
            assertThrows(KafkaException.class, () -> RescueMarks.requireFinished(directory));
            Files.delete(mark);
        }
    }
}
