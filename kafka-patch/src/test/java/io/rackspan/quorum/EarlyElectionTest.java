// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.RegisterControllerRecord;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.ElectionState;
import org.apache.kafka.raft.Endpoints;
import org.apache.kafka.raft.FileQuorumStateStore;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.util.MockTime;

import io.rackspan.config.FailoverConfigs;
import io.rackspan.config.FailoverTimes;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Kafka's Raft client on a mock clock. Voters 1 and 3 and a broker follow voter 2, which answers no fetch. */
final class EarlyElectionTest {

    private static final int LEADER = 2;
    private static final int BROKER = 9;
    private static final int EPOCH = 7;
    private static final long STEP_MS = 10;
    private static final ListenerName LISTENER = new ListenerName("CONTROLLER");

    @TempDir
    Path directory;

    private final MockTime time = new MockTime();
    private final Metrics metrics = new Metrics();
    private final Channel channel = new Channel();

    /** Holds a port without listening on it. */
    private final Socket deadLeader = new Socket();
    private MetadataImage image = MetadataImage.EMPTY;
    private RaftLog log;
    private EarlyElection election;
    private KafkaRaftClient<?> client;

    private static final class Channel implements NetworkChannel {

        private final List<VoteRequestData> votes = new ArrayList<>();
        private final List<RaftRequest.Outbound> unanswered = new ArrayList<>();
        private boolean isSilent;
        private int correlationId;

        @Override
        public void send(RaftRequest.Outbound request) {
            if (request.data() instanceof VoteRequestData vote) {
                votes.add(vote);
            } else if (isSilent) {
                unanswered.add(request);
            } else {
                request.completion.complete(new RaftResponse.Inbound(request.correlationId(),
                    RaftUtil.errorResponse(ApiKeys.forId(request.data().apiKey()), Errors.BROKER_NOT_AVAILABLE),
                    request.destination()));
            }
        }

        @Override
        public int newCorrelationId() {
            return correlationId++;
        }

        @Override
        public ListenerName listenerName() {
            return LISTENER;
        }
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        log.close();
        metrics.close();
        deadLeader.close();
    }

    private SocketAddress refusingAddress() throws IOException {
        deadLeader.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return deadLeader.getLocalSocketAddress();
    }

    private void follow(int nodeId, SocketAddress leader) throws IOException {
        InetSocketAddress address = (InetSocketAddress) leader;
        Map<Integer, InetSocketAddress> voters = Map.of(1, address, LEADER, address, 3, address);
        log = KafkaRaftLog.createLog(Topic.CLUSTER_METADATA_TOPIC_PARTITION, Uuid.METADATA_TOPIC_ID,
            Files.createDirectories(directory.resolve("__cluster_metadata-0")).toFile(), time, time.scheduler,
            new MetadataLogConfig(new AbstractConfig(MetadataLogConfig.CONFIG_DEF, Map.of(), false)), nodeId);
        FileQuorumStateStore state = new FileQuorumStateStore(directory.resolve("quorum-state").toFile());
        state.writeElectionState(ElectionState.withElectedLeader(EPOCH, LEADER, Optional.empty(), voters.keySet()),
            KRaftVersion.KRAFT_VERSION_0);
        election = new EarlyElection(nodeId, Map.of(), channel, () -> client, time.scheduler, time);
        client = new KafkaRaftClient<>(OptionalInt.of(nodeId), Uuid.randomUuid(), MetadataRecordSerde.INSTANCE,
            election, log, time, null, new LogContext(), true, "cluster", List.of(), Endpoints.empty(),
            Feature.KRAFT_VERSION.supportedVersionRange(),
            new QuorumConfig(new AbstractConfig(QuorumConfig.CONFIG_DEF, Map.of(), false)));
        client.initialize(voters, state, metrics, ignored -> { });
        // Controller 0 is registered, but is no voter.
        List.of(0, 1, LEADER, 3).forEach(id -> publish(new RegisterControllerRecord().setControllerId(id)));
        configure(3, 2, true);
    }

    private void configure(int level, int racks, boolean isEnabled) {
        publish(new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) level));
        Map.of("min.insync.racks", racks, FailoverConfigs.FENCING_ENABLE, isEnabled).forEach((name, value) ->
            publish(new ConfigRecord().setResourceType(ConfigResource.Type.BROKER.id()).setResourceName("")
                .setName(name).setValue(value.toString())));
    }

    private void publish(ApiMessage record) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
        delta.replay(record);
        image = delta.apply(MetadataProvenance.EMPTY);
        election.onMetadataUpdate(delta, image, null);
    }

    /** Handles all queued messages. A request at the end of the queue keeps the client from waiting in real time. */
    private void poll() {
        RaftRequest.Inbound last = new RaftRequest.Inbound(LISTENER, 0, (short) 0,
            DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION), time.milliseconds());
        client.handle(last);
        while (!last.completion.isDone()) {
            client.poll();
        }
    }

    /** Returns the time until the node asks for votes, or the limit. */
    private long runUntilVote(long limitMs) {
        long startMs = time.milliseconds();
        while (time.milliseconds() - startMs < limitMs) {
            poll();
            poll();
            if (!channel.votes.isEmpty()) {
                break;
            }
            time.sleep(STEP_MS);
        }
        return time.milliseconds() - startMs;
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "3, 1"})
    void refusedVotersAskForPreVotesInTurn(int nodeId, int turn) throws IOException {
        follow(nodeId, refusingAddress());
        assertEquals(EarlyElection.FIRST_DELAY_MS + turn * EarlyElection.TURN_MS, runUntilVote(5000));
        assertTrue(channel.votes.stream().allMatch(vote -> vote.topics().get(0).partitions().get(0).preVote()));
        assertEquals(EPOCH, client.leaderAndEpoch().epoch());
    }

    @Test
    void pausedLeaderGetsTheWholeFetchTimeout() throws IOException {
        try (ServerSocket paused = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            follow(1, paused.getLocalSocketAddress());
            assertEquals(QuorumConfig.DEFAULT_QUORUM_FETCH_TIMEOUT_MS, runUntilVote(5000));
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 2, true", "2, 2, true", "3, 1, true", "3, 2, false"})
    void needsLevelThreeRacksAndTheSetting(int level, int racks, boolean isEnabled) throws IOException {
        follow(1, refusingAddress());
        configure(level, racks, isEnabled);
        assertEquals(QuorumConfig.DEFAULT_QUORUM_FETCH_TIMEOUT_MS, runUntilVote(5000));
    }

    @Test
    void nextProbeFollowsAfterARest() throws IOException {
        follow(1, refusingAddress());
        configure(3, 2, false);
        runUntilVote(EarlyElection.FIRST_DELAY_MS);
        configure(3, 2, true);
        long waitedMs = runUntilVote(5000);
        assertTrue(waitedMs > EarlyElection.REST_MS && waitedMs < 2 * EarlyElection.REST_MS, waitedMs + " ms");
    }

    private void followSilentLeader(int nodeId) throws IOException {
        channel.isSilent = true;
        follow(nodeId, refusingAddress());
    }

    private List<Integer> askedNodes() {
        return channel.unanswered.stream().map(request -> request.destination().id()).sorted().toList();
    }

    /** Voter 1 rejects the fetch that it was sent, and names this leader. */
    private void nameLeader(int leader, int epoch) {
        var request = channel.unanswered.stream().filter(each -> each.destination().id() == 1).findAny().orElseThrow();
        channel.unanswered.remove(request);
        var partition = new FetchResponseData.PartitionData().setErrorCode(Errors.FENCED_LEADER_EPOCH.code());
        partition.currentLeader().setLeaderId(leader).setLeaderEpoch(epoch);
        var response = new FetchResponseData().setResponses(List.of(new FetchResponseData.FetchableTopicResponse()
            .setTopicId(Uuid.METADATA_TOPIC_ID).setPartitions(List.of(partition))));
        request.completion.complete(new RaftResponse.Inbound(request.correlationId(), response, request.destination()));
        poll();
    }

    @Test
    void brokerAsksTheOtherVotersOnceItsFetchIsOverdue() throws IOException {
        followSilentLeader(BROKER);
        runUntilVote(FailoverTimes.OVERDUE_MS - STEP_MS);
        assertEquals(List.of(LEADER), askedNodes());
        runUntilVote(3 * LeaderSearch.REPEAT_MS);
        assertEquals(List.of(1, LEADER, 3), askedNodes());
    }

    /** A slow leader, an election that is still open, and a voter that lags. */
    @ParameterizedTest
    @CsvSource({"2, 7", "-1, 8", "3, 6"})
    void brokerKeepsItsFetchUntilAVoterNamesANewerLeader(int leader, int epoch) throws IOException {
        followSilentLeader(BROKER);
        runUntilVote(FailoverTimes.OVERDUE_MS);
        nameLeader(leader, epoch);
        assertFalse(channel.unanswered.get(0).completion.isDone());
        runUntilVote(LeaderSearch.REPEAT_MS);
        nameLeader(3, EPOCH + 1);
        assertEquals(new LeaderAndEpoch(OptionalInt.of(3), EPOCH + 1), client.leaderAndEpoch());
    }

    @ParameterizedTest
    @CsvSource({"1, 3, 2, true", "9, 0, 2, true", "9, 2, 2, true", "9, 3, 1, true", "9, 3, 2, false"})
    void searchNeedsAnObserverLevelThreeRacksAndTheSetting(int nodeId, int level, int racks, boolean isEnabled)
            throws IOException {
        followSilentLeader(nodeId);
        configure(level, racks, isEnabled);
        runUntilVote(2 * FailoverTimes.OVERDUE_MS);
        assertEquals(List.of(LEADER), askedNodes());
    }
}
