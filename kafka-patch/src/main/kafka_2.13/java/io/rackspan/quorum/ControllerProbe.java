// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.network.ChannelBuilders;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.VoteRequest;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.ReplicaKey;
import org.apache.kafka.server.common.OffsetAndEpoch;

import io.rackspan.common.BlockingClient;

import java.io.IOException;
import java.net.InetSocketAddress;

/** Reads from a controller's metadata log with a node's own credentials, without taking part in the quorum. */
public final class ControllerProbe implements AutoCloseable {

    static final int TIMEOUT_MS = 2000;

    private final BlockingClient client;
    private final String clusterId;
    private final int nodeId;

    ControllerProbe(KafkaConfig config, String clusterId) {
        this(config, clusterId, TIMEOUT_MS);
    }

    ControllerProbe(KafkaConfig config, String clusterId, int timeoutMs) {
        this.clusterId = clusterId;
        nodeId = config.nodeId();
        ListenerName listener = new ListenerName(config.controllerListenerNames().get(0));
        SecurityProtocol mapped = config.effectiveListenerSecurityProtocolMap().get(listener);
        client = new BlockingClient(ChannelBuilders.clientChannelBuilder(
            mapped == null ? SecurityProtocol.forName(listener.value()) : mapped, JaasContext.Type.SERVER, config,
            listener, config.saslMechanismControllerProtocol(), Time.SYSTEM, new LogContext()), timeoutMs);
    }

    /**
     * Finds out whether this voter listens at an address; otherwise the result is INVALID_VOTER_KEY. The request is a
     * pre-vote for an empty log in the current epoch, which any build of Kafka 4 rejects without changing its state.
     */
    Errors identify(InetSocketAddress address, ReplicaKey voter, int epoch) throws IOException {
        VoteResponseData response = (VoteResponseData) client.send(address, new VoteRequest.Builder(
            RaftUtil.singletonVoteRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION, clusterId, epoch,
                ReplicaKey.of(nodeId, ReplicaKey.NO_DIRECTORY_ID), voter, 0, 0, true)));
        return Errors.forCode(response.topics().isEmpty() ? response.errorCode()
            : response.topics().get(0).partitions().get(0).errorCode());
    }

    /** The latest leader that the controller knows. The epoch is 0 until it has been in contact with a quorum. */
    FetchResponseData.LeaderIdAndEpoch leader(InetSocketAddress controller) throws IOException {
        return fetch(controller, 0, new OffsetAndEpoch(0, 0)).currentLeader();
    }

    /** Fetches the batch at a position. A controller that does not lead in this epoch responds with an error code. */
    PartitionData fetch(InetSocketAddress controller, int epoch, OffsetAndEpoch position) throws IOException {
        FetchRequestData request = RaftUtil.singletonFetchRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION,
            Uuid.METADATA_TOPIC_ID, partition -> partition.setCurrentLeaderEpoch(epoch)
                .setFetchOffset(position.offset()).setLastFetchedEpoch(position.epoch()));
        FetchResponseData response = (FetchResponseData) client.send(controller,
            new FetchRequest.SimpleBuilder(request.setClusterId(clusterId).setMaxWaitMs(0).setMaxBytes(1)));
        if (response.errorCode() != Errors.NONE.code() || response.responses().isEmpty()) {
            Errors error = Errors.forCode(response.errorCode());
            throw new IOException("The response is " + error, error.exception());
        }
        return response.responses().get(0).partitions().get(0);
    }

    @Override
    public void close() {
        client.close();
    }
}
