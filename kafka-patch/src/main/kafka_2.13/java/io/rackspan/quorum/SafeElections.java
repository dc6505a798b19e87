// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftState;
import org.apache.kafka.raft.ReplicaKey;
import org.apache.kafka.server.ProcessRole;
import org.apache.kafka.server.common.OffsetAndEpoch;

import java.nio.file.Path;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Keeps the elections of a quorum safe, and its controllers running, after one of them has lost its disk. This is a
 * network channel of the Raft client, and it also sees the client's responses.
 *
 * <p>A vote that a {@link NewVoter} must not give or take becomes a rejection on its way. To Raft that equals a lost
 * message, so none of its own rules changes.
 */
public final class SafeElections extends ForwardingChannel {

    private final int nodeId;
    private final Supplier<KafkaRaftClient<?>> raft;

    /** Null on a node that is only a broker. */
    private final NewVoter voter;
    private volatile Set<Integer> voters = Set.of();

    /**
     * @param log          the directory of the metadata log
     * @param lacksRecords true if the metadata log is empty, or is known to have lost committed records
     * @param channel      carries the requests, and is closed by its owner
     */
    public SafeElections(KafkaConfig config, Path log, boolean lacksRecords, NetworkChannel channel,
                         Supplier<KafkaRaftClient<?>> raft, Time time) {
        this(config.nodeId(), !config.processRoles().contains(ProcessRole.ControllerRole) ? null
            : new NewVoter(config.nodeId(), log, lacksRecords, time), channel, raft);
    }

    SafeElections(int nodeId, NewVoter voter, NetworkChannel channel, Supplier<KafkaRaftClient<?>> raft) {
        super(channel);
        this.nodeId = nodeId;
        this.voter = voter;
        this.raft = raft;
    }

    /** A leader has caught up. Call it once the Raft client is initialized, because an only voter then leads. */
    public void checkLeadership() {
        if (voter != null && voter.isNew() && RaftState.isLeader(raft.get())) {
            voter.caughtUp();
        }
    }

    /** Returns the Raft client's response to another node, without a vote that this controller must not give. */
    public ApiMessage responded(ApiMessage request, ApiMessage response) {
        checkLeadership();
        if (voter != null && voter.isNew() && response instanceof VoteResponseData vote && !vote.topics().isEmpty()) {
            var candidate = candidate((VoteRequestData) request);
            // The pre-vote of ControllerProbe has no directory id, and does not describe the sender's log.
            if (!candidate.preVote() || !candidate.replicaDirectoryId().equals(ReplicaKey.NO_DIRECTORY_ID)) {
                voter.heard(candidate.replicaId(), logEnd(candidate));
            }
            var result = vote.topics().get(0).partitions().get(0);
            result.setVoteGranted(result.voteGranted() && supports(candidate));
        }
        return response;
    }

    @Override
    public void send(RaftRequest.Outbound request) {
        if (voter == null || !voter.isNew() && !(request.data() instanceof VoteRequestData)) {
            channel.send(request);
            return;
        }
        if (request.data() instanceof VoteRequestData vote) {
            supports(candidate(vote)); // Notes the voters, and explains a wait even if nobody responds.
        }
        var sent = new RaftRequest.Outbound(request.correlationId(), request.data(), request.destination(),
            request.createdTimeMs());
        sent.completion.thenApply(response -> {
            if (response.data() instanceof VoteResponseData vote) {
                vote.topics().forEach(topic -> topic.partitions()
                    .forEach(result -> voted(candidate((VoteRequestData) request.data()), result)));
            } else if (response.data() instanceof FetchResponseData fetch) {
                fetch.responses().forEach(topic -> topic.partitions()
                    .forEach(result -> fetched((FetchRequestData) request.data(), result)));
            }
            return response;
        }).whenComplete((response, error) -> {
            if (error == null) {
                request.completion.complete(response);
            } else {
                request.completion.completeExceptionally(error);
            }
        });
        channel.send(sent);
    }

    private void voted(VoteRequestData.PartitionData own, VoteResponseData.PartitionData result) {
        result.setVoteGranted(result.voteGranted() && supports(own));
        // The loser of an election restarts as its candidate, although it has the winner's records. Kafka exits if
        // the voter that rejects this request knows no leader.
        if (result.errorCode() == Errors.INVALID_REQUEST.code() && !own.preVote()
                && own.lastOffsetEpoch() == own.replicaEpoch()) {
            result.setErrorCode(Errors.NONE.code());
        }
        if (own.preVote() && isForgottenTerm(result.leaderId(), result.leaderEpoch(), own.replicaEpoch())) {
            result.setLeaderId(-1).setLeaderEpoch(result.leaderEpoch() + 1);
        }
    }

    private void fetched(FetchRequestData request, FetchResponseData.PartitionData result) {
        var own = request.topics().get(0).partitions().get(0);
        var leader = result.currentLeader();
        if (isForgottenTerm(leader.leaderId(), leader.leaderEpoch(), own.currentLeaderEpoch())) {
            leader.setLeaderId(-1).setLeaderEpoch(leader.leaderEpoch() + 1);
        }
        if (result.errorCode() == Errors.NONE.code() && result.divergingEpoch().epoch() < 0
                && result.snapshotId().epoch() < 0) {
            voter.fetched(own.fetchOffset(), result.highWatermark());
        }
    }

    /**
     * True if a response takes a new voter for the leader of an epoch in which it has fetched or asked for
     * pre-votes, or of a later one. Its former disk has led, and Kafka would exit. It moves to the next epoch instead,
     * as a leader does that restarts with its disk. Raft ignores a late response once this controller really leads.
     */
    private boolean isForgottenTerm(int leaderId, int leaderEpoch, int ownEpoch) {
        return voter.isNew() && leaderId == nodeId && leaderEpoch >= ownEpoch;
    }

    private boolean supports(VoteRequestData.PartitionData candidate) {
        if (!voter.isNew()) {
            return true;
        }
        RaftState.votersWithoutLeader(raft.get()).ifPresent(ids -> voters = ids);
        return voter.supports(candidate.replicaId(), logEnd(candidate), voters);
    }

    private static VoteRequestData.PartitionData candidate(VoteRequestData request) {
        return request.topics().get(0).partitions().get(0);
    }

    private static OffsetAndEpoch logEnd(VoteRequestData.PartitionData candidate) {
        return new OffsetAndEpoch(candidate.lastOffset(), candidate.lastOffsetEpoch());
    }
}
