// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.EndQuorumEpochRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.server.network.BrokerEndPoint;
import org.apache.kafka.server.util.Scheduler;

import io.rackspan.common.Rule;
import io.rackspan.config.DynamicSettings;
import io.rackspan.config.FailoverSettings;
import io.rackspan.contact.Handshakes;
import io.rackspan.metadata.RackRules;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Ends a voter's fetch timeout when the active controller's host refuses connections. The kernel still accepts them for
 * a process that is paused or overloaded, so silence has no effect here.
 *
 * <p>This is the Raft client's network channel. It gives the local client the request that a resigning leader would
 * have sent, which changes only that timer. The pre-vote still needs a majority that has lost the leader too.
 * Observers learn the result of an election from {@link LeaderSearch}.
 */
public final class EarlyElection extends ForwardingChannel implements MetadataPublisher {

    /** A dying process closes its connections and its listener in any order. */
    static final long FIRST_DELAY_MS = 50;

    /** All voters lose their connections together. They take turns, because a split vote costs an election timeout. */
    static final long TURN_MS = 200;

    /** The least time between two probes, for a voter that keeps failing while the others reach the leader. */
    static final long REST_MS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(EarlyElection.class);

    private final int nodeId;
    private final Map<String, ?> serverProperties;
    private final Supplier<KafkaRaftClient<?>> raft;
    private final Scheduler scheduler;
    private final Time time;
    private final LeaderSearch search;
    private final AtomicBoolean isBusy = new AtomicBoolean();
    private volatile MetadataImage image = MetadataImage.EMPTY;

    /** @param channel carries the requests, and is closed by its owner */
    public EarlyElection(int nodeId, Map<String, ?> serverProperties, NetworkChannel channel,
                         Supplier<KafkaRaftClient<?>> raft, Scheduler scheduler, Time time) {
        super(channel);
        this.nodeId = nodeId;
        this.serverProperties = serverProperties;
        this.raft = raft;
        this.scheduler = scheduler;
        this.time = time;
        this.search = new LeaderSearch(channel, () -> raft.get().leaderAndEpoch(), this::votersToAsk, scheduler, time);
    }

    @Override
    public void send(RaftRequest.Outbound request) {
        request.completion.thenAccept(response -> {
            if (response.data() instanceof FetchResponseData fetch
                    && fetch.errorCode() == Errors.BROKER_NOT_AVAILABLE.code()) {
                disconnected(request.destination());
            }
        });
        if (request.data() instanceof FetchRequestData && !isVoter(nodeId)) {
            search.watch(request);
        }
        channel.send(request);
    }

    private List<Node> votersToAsk() {
        MetadataImage now = image;
        return !isEnabled(now) ? List.of() : now.cluster().controllers().keySet().stream()
            .flatMap(id -> raft.get().voterNode(id, listenerName()).stream()).toList();
    }

    private void disconnected(Node node) {
        LeaderAndEpoch term = raft.get().leaderAndEpoch();
        if (term.isLeader(node.id()) && isVoter(nodeId) && isBusy.compareAndSet(false, true)) {
            long turn = image.cluster().controllers().keySet().stream()
                .filter(id -> id < nodeId && id != node.id() && isVoter(id)).count();
            scheduler.scheduleOnce("early-election", () -> probe(node, term), FIRST_DELAY_MS + turn * TURN_MS);
        }
    }

    private boolean isVoter(int id) {
        return raft.get().voterNode(id, listenerName()).isPresent();
    }

    private void probe(Node leader, LeaderAndEpoch term) {
        scheduler.scheduleOnce("early-election-rest", () -> isBusy.set(false), REST_MS);
        if (isEnabled(image) && term.equals(raft.get().leaderAndEpoch()) && refuses(leader)) {
            LOG.info("Active controller {} of epoch {} refuses connections. Ending the fetch timeout early.",
                leader.id(), term.epoch());
            // The client ignores the request if it has reached a later epoch meanwhile.
            raft.get().handle(new RaftRequest.Inbound(listenerName(), newCorrelationId(),
                ApiKeys.END_QUORUM_EPOCH.oldestVersion(),
                EndQuorumEpochRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION, term.epoch(),
                    leader.id(), List.of(nodeId)),
                time.milliseconds()));
        }
    }

    private boolean isEnabled(MetadataImage now) {
        return RackRules.NONE.updated(now.features(), now.configs()).applies(Rule.EARLY_ELECTION)
            && FailoverSettings.of(DynamicSettings.resolve(serverProperties, dynamicValues(now, ""),
                dynamicValues(now, Integer.toString(nodeId)))).fencesEarly();
    }

    private static Map<String, String> dynamicValues(MetadataImage now, String node) {
        return now.configs().configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, node));
    }

    /** Kafka's network client reports a refusal, a timeout and a closed connection alike. */
    private static boolean refuses(Node node) {
        BrokerEndPoint address = new BrokerEndPoint(node.id(), node.host(), node.port());
        return new Handshakes(address).attempt() instanceof ConnectException;
    }

    @Override
    public String name() {
        return "EarlyElection";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage newImage, LoaderManifest manifest) {
        image = newImage;
    }

    @Override
    public void close() {
        image = MetadataImage.EMPTY;
    }
}
