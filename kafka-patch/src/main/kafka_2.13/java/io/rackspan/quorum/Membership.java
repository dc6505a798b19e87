// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftState;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.server.ProcessRole;
import org.apache.kafka.server.config.ServerConfigs;

import io.rackspan.controllers.ControllerRack;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides when a controller may act as a member of the quorum. This is a network channel of the Raft client, which
 * responds itself to the requests that it holds back.
 *
 * <ul>
 * <li>A voter that has seen the epoch of a rescue, but lacks the rescue's records, asks for no votes. The voters of its
 * own log could otherwise elect it.
 * <li>A rebuilt controller does not start its quorum while another one has a leader.
 * <li>A voter that was removed does not join again by itself until it restarts.
 * <li>Fetches carry the controller's rack.
 * </ul>
 */
public final class Membership extends ForwardingChannel {

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private final BooleanSupplier isVoter;

    /** Null on a node that is only a broker. */
    private final String rack;
    private volatile int epochOfOthers;
    private volatile boolean hasStarted;
    private volatile boolean wasVoter;

    /** Only the Raft thread uses these. */
    private boolean hasExplainedRescue;
    private boolean hasExplainedRemoval;

    /** @param channel carries the requests, and is closed by its owner */
    public Membership(KafkaConfig config, NetworkChannel channel, Supplier<KafkaRaftClient<?>> raft) {
        this(config.processRoles().contains(ProcessRole.ControllerRole) ? rackOf(config) : null, channel,
            () -> RaftState.isVoter(raft.get()));
    }

    Membership(String rack, NetworkChannel channel, BooleanSupplier isVoter) {
        super(channel);
        this.rack = rack;
        this.isVoter = isVoter;
    }

    static String rackOf(KafkaConfig config) {
        return Objects.requireNonNullElse(config.getString(ServerConfigs.BROKER_RACK_CONFIG), "");
    }

    /**
     * Checks that no rescue of this node is unfinished, and starts to ask the controllers for their epochs. Run the
     * result after the Raft client has been initialized with a log that ends in {@code lastEpoch}, and before it polls.
     */
    public Runnable prepare(KafkaConfig config, String clusterId, Collection<InetSocketAddress> controllers,
                            int lastEpoch, KafkaRaftClient<?> raft) {
        Path directory = Path.of(config.metadataLogDir());
        RescueMarks.requireFinished(directory);
        if (rack != null && RescueMarks.isNewVoter(directory, config.nodeId(), lastEpoch)) {
            requireNoLeader(Survey.take(config, clusterId, controllers).join());
            return () -> { };
        }
        // Other voters may be waiting for this one, so only a controller that needs no votes asks again patiently.
        var quick = Survey.take(config, clusterId, rack == null ? List.of() : controllers, ControllerProbe.TIMEOUT_MS);
        return () -> {
            boolean leads = RaftState.isLeader(raft);
            int highest = quick.join().highestEpoch();
            if (leads && controllers.size() > 1) {
                Survey patient = Survey.take(config, clusterId, quick.join().failures().keySet()).join();
                highest = Math.max(highest, patient.highestEpoch());
            }
            started(highest, lastEpoch, leads);
        };
    }

    static void requireNoLeader(Survey survey) {
        if (!survey.leaders().isEmpty()) {
            throw secondQuorum(String.join(" ", survey.rivalsOf(List.of())) + " This controller was rebuilt as the "
                + "only voter of a new one.");
        }
    }

    private static KafkaException secondQuorum(String evidence) {
        return new KafkaException(evidence + " It stops instead of leading a second quorum. Keep its data, and follow "
            + RescueMarks.TWO_QUORUMS + ".");
    }

    /** @param leads true for an only voter, which needs no votes */
    void started(int highestEpoch, int lastEpoch, boolean leads) {
        epochOfOthers = highestEpoch;
        if (leads && RescueMarks.isRescueBetween(lastEpoch, highestEpoch)) {
            throw secondQuorum("This controller is the only voter of a quorum that a rescue has replaced: its log ends "
                + "in epoch " + lastEpoch + ", and another controller is in epoch " + highestEpoch + ".");
        }
        if (leads) {
            wasVoter = true;
        }
        hasStarted = true;
    }

    /** Returns the reason why the quorum cannot rely on this controller yet, if there is one. */
    public Optional<String> obstacle() {
        if (!hasStarted) {
            return Optional.of("the controller is starting");
        }
        if (!isVoter.getAsBoolean()) {
            return Optional.of("the controller is not a voter");
        }
        return wasVoter ? Optional.empty() : Optional.of("the controller has not caught up with a quorum leader");
    }

    @Override
    public void send(RaftRequest.Outbound request) {
        if (request.data() instanceof VoteRequestData vote && isReplaced(vote)) {
            respond(request, rejection(vote));
        } else if (wasVoter && (request.data() instanceof AddRaftVoterRequestData
                || request.data() instanceof RemoveRaftVoterRequestData)) {
            if (!hasExplainedRemoval) {
                LOG.warn("This controller was removed from the voters. It stays an observer until it restarts or is "
                    + "added with kafka-metadata-quorum.sh add-controller.");
            }
            hasExplainedRemoval = true;
            respond(request, RaftUtil.errorResponse(ApiKeys.forId(request.data().apiKey()), Errors.NONE));
        } else {
            observe(request);
            channel.send(request);
        }
    }

    private boolean isReplaced(VoteRequestData vote) {
        var own = vote.topics().get(0).partitions().get(0);
        int epoch = Math.max(epochOfOthers, own.replicaEpoch());
        boolean isReplaced = RescueMarks.isRescueBetween(own.lastOffsetEpoch(), epoch);
        if (isReplaced && !hasExplainedRescue) {
            LOG.warn("The quorum was rescued and is in epoch {}, but this controller's log ends in epoch {}. It asks "
                + "for no votes until it has caught up with the new quorum.", epoch, own.lastOffsetEpoch());
            hasExplainedRescue = true;
        }
        return isReplaced;
    }

    /** A log can name a former voter, so only leading or a log that ends at the high watermark shows membership. */
    private void observe(RaftRequest.Outbound request) {
        if (request.data() instanceof BeginQuorumEpochRequestData) {
            wasVoter = true;
        } else if (rack != null && request.data() instanceof FetchRequestData fetch) {
            ControllerRack.into(fetch, rack);
            if (!wasVoter && isVoter.getAsBoolean()) {
                long end = fetch.topics().get(0).partitions().get(0).fetchOffset();
                request.completion.thenAccept(response -> {
                    if (response.data() instanceof FetchResponseData data && isCommitted(end, data)) {
                        wasVoter = true;
                    }
                });
            }
        }
    }

    private static boolean isCommitted(long end, FetchResponseData response) {
        return response.responses().stream().flatMap(topic -> topic.partitions().stream())
            .anyMatch(log -> log.errorCode() == Errors.NONE.code() && log.highWatermark() == end
                && log.divergingEpoch().epoch() < 0 && log.snapshotId().epoch() < 0);
    }

    /** A voter looks for a leader only after rejections. After errors it starts the next election at once. */
    private static VoteResponseData rejection(VoteRequestData vote) {
        var log = vote.topics().get(0);
        return new VoteResponseData().setTopics(List.of(new VoteResponseData.TopicData().setTopicName(log.topicName())
            .setPartitions(List.of(new VoteResponseData.PartitionData().setVoteGranted(false).setLeaderId(-1)
                .setLeaderEpoch(log.partitions().get(0).replicaEpoch())))));
    }

    private static void respond(RaftRequest.Outbound request, ApiMessage response) {
        request.completion.complete(new RaftResponse.Inbound(request.correlationId(), response, request.destination()));
    }
}
