// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftState;
import org.apache.kafka.raft.ReplicaKey;
import org.apache.kafka.raft.VoterSet;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.controllers.ControllerRack;
import io.rackspan.controllers.ControllerReport;
import io.rackspan.controllers.QuorumHealth;
import io.rackspan.controllers.RivalLeaders;
import io.rackspan.controllers.UncleanDefault;
import io.rackspan.metadata.UncleanControllers;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Watches the quorum from the active controller. It collects the controllers' racks, checks the voters' addresses and
 * looks for a second quorum. It publishes the results in metrics and in DescribeQuorum responses, and rejects a
 * conversion that would store a wrong address.
 */
public final class QuorumMonitor implements MetadataPublisher {

    private static final String OFFLINE = "OfflineVoterCount";
    private static final String LAGGING = "LaggingVoterCount";
    private static final String UNREACHABLE = "UnreachableVoterCount";
    private static final String OBSERVERS = "ObserverControllerCount";
    private static final String CROWDED = "CrowdedControllerRackCount";

    private static final long PERIOD_MS = 2_000;
    private static final Logger LOG = LoggerFactory.getLogger(QuorumMonitor.class);

    private final KafkaConfig config;
    private final String clusterId;
    private final KafkaRaftClient<?> raft;
    private final ListenerName listener;
    private final Map<Integer, String> racks = new ConcurrentHashMap<>();
    private final AddressFaults faults = new AddressFaults(Time.SYSTEM);
    private final RivalSearch rivals;
    private final KafkaMetricsGroup group = new KafkaMetricsGroup("kafka.controller", "KafkaController");
    private final ScheduledExecutorService thread =
        Executors.newSingleThreadScheduledExecutor(ThreadUtils.createThreadFactory("quorum-monitor", true));
    private volatile QuorumHealth health = QuorumHealth.UNKNOWN;
    private volatile long brokerRacks;
    private volatile List<Integer> uncleanIds = List.of();

    public QuorumMonitor(KafkaConfig config, String clusterId, KafkaRaftClient<?> raft) {
        this.config = config;
        this.clusterId = clusterId;
        this.raft = raft;
        listener = ListenerName.normalised(config.controllerListenerNames().get(0));
        rivals = new RivalSearch(Time.SYSTEM, others -> Survey.take(config, clusterId, others));
        racks.put(config.nodeId(), Membership.rackOf(config));
        group.newGauge(OFFLINE, () -> health.down().size());
        group.newGauge(LAGGING, () -> health.lagging().size());
        group.newGauge(UNREACHABLE, () -> health.wrongAddresses().size());
        group.newGauge(OBSERVERS, () -> health.observers().size());
        group.newGauge(CROWDED, () -> health.crowdedRacks(health.racks(), brokerRacks).size());
        thread.scheduleWithFixedDelay(this::watch, PERIOD_MS, PERIOD_MS, TimeUnit.MILLISECONDS);
    }

    /** Notes the rack in a fetch of the metadata log. */
    public void fetched(FetchRequestData request) {
        int id = FetchRequest.replicaId(request);
        if (id >= 0 && id != config.nodeId()) {
            racks.compute(id, (key, old) -> ControllerRack.in(request).orElse(null));
        }
    }

    /** Adds the reports on the controllers. */
    public void describe(DescribeQuorumResponseData response) {
        Map<Integer, String> wrong = faults.confirmed();
        Set<Integer> ids = new TreeSet<>(racks.keySet());
        ids.addAll(wrong.keySet());
        ControllerReport.into(response, ids.stream()
            .map(id -> new ControllerReport(id, racks.getOrDefault(id, ""), wrong.getOrDefault(id, ""))).toList());
        RivalLeaders.into(response, rivals.found());
        UncleanDefault.into(response,
            config.uncleanLeaderElectionEnable() || uncleanIds.stream().anyMatch(ids::contains));
    }

    /** Fails if the request converts a static quorum while the address of a voter does not reach that voter. */
    public CompletableFuture<Void> checkConversion(UpdateFeaturesRequestData request) {
        var update = request.featureUpdates().find(KRaftVersion.FEATURE_NAME);
        if (update == null || update.maxVersionLevel() < 1 || raft.kraftVersion().isReconfigSupported()) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.runAsync(() -> RaftState.advertisedVoters(raft).ifPresent(this::requireReach), thread);
    }

    private void requireReach(VoterSet voters) {
        VoterAddresses addresses = staticAddresses(voters);
        List<String> found = new ArrayList<>();
        try (ControllerProbe probe = new ControllerProbe(config, clusterId)) {
            for (ReplicaKey voter : voters.voterKeys().stream().sorted(Comparator.comparing(ReplicaKey::id)).toList()) {
                if (!addresses.advertised().containsKey(voter)) {
                    found.add("Controller " + voter.id() + " has not reported its address yet.");
                } else if (check(addresses, voter, probe).isPresent()) {
                    check(addresses, voter, probe).ifPresent(found::add);
                }
            }
        }
        if (!found.isEmpty()) {
            throw new InvalidUpdateVersionException("The controller quorum stays static, because a dynamic quorum "
                + "needs an address that reaches each voter. " + String.join(" ", found) + " Start all controllers "
                + "with their own addresses in advertised.listeners, and try again.");
        }
    }

    private Optional<String> check(VoterAddresses addresses, ReplicaKey voter, ControllerProbe probe) {
        return addresses.check(voter, (at, key) -> probe.identify(at, key, raft.leaderAndEpoch().epoch()));
    }

    /** A voter has a directory id once it has told the leader its address. */
    private VoterAddresses staticAddresses(VoterSet voters) {
        Map<ReplicaKey, InetSocketAddress> advertised = new HashMap<>();
        voters.voterKeys().stream().filter(voter -> voter.directoryId().isPresent()).forEach(voter ->
            voters.listeners(voter.id()).address(listener).ifPresent(address -> advertised.put(voter, address)));
        return new VoterAddresses(config.nodeId(), advertised,
            QuorumConfig.parseVoterConnections(config.quorumConfig().voters()));
    }

    private VoterAddresses storedAddresses(DescribeQuorumResponseData quorum) {
        Map<ReplicaKey, InetSocketAddress> advertised = new HashMap<>();
        quorum.topics().get(0).partitions().get(0).currentVoters().forEach(voter ->
            raft.voterNode(voter.replicaId(), listener).ifPresent(node -> advertised.put(
                ReplicaKey.of(voter.replicaId(), voter.replicaDirectoryId()),
                InetSocketAddress.createUnresolved(node.host(), node.port()))));
        return new VoterAddresses(config.nodeId(), advertised, Map.of());
    }

    private void watch() {
        try {
            DescribeQuorumResponseData quorum = RaftState.isLeader(raft) ? quorum() : new DescribeQuorumResponseData();
            describe(quorum);
            health = QuorumHealth.of(quorum);
            if (health.voters().isEmpty()) {
                faults.update(Map.of(), voter -> Optional.empty());
                rivals.reset();
            } else {
                VoterAddresses addresses = RaftState.advertisedVoters(raft).map(this::staticAddresses)
                    .orElseGet(() -> storedAddresses(quorum));
                rivals.update(addresses.others(
                    QuorumConfig.parseBootstrapServers(config.quorumConfig().bootstrapServers())), health.voters());
                checkRunningVoters(addresses);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | RuntimeException e) {
            LOG.debug("Cannot check the controller quorum.", e);
        }
    }

    private void checkRunningVoters(VoterAddresses addresses) {
        Map<ReplicaKey, InetSocketAddress> running = new HashMap<>(addresses.advertised());
        running.keySet().removeIf(voter -> health.down().contains(voter.id()));
        faults.update(running, voter -> {
            try (ControllerProbe probe = new ControllerProbe(config, clusterId)) {
                return check(addresses, voter, probe);
            }
        });
    }

    private DescribeQuorumResponseData quorum() throws InterruptedException, ExecutionException, TimeoutException {
        RaftRequest.Inbound request = new RaftRequest.Inbound(listener, 0, ApiKeys.DESCRIBE_QUORUM.latestVersion(),
            DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION), Time.SYSTEM.milliseconds());
        raft.handle(request);
        return (DescribeQuorumResponseData) request.completion.get(PERIOD_MS, TimeUnit.MILLISECONDS).data();
    }

    @Override
    public String name() {
        return "QuorumMonitor";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        uncleanIds = image.cluster().controllers().values().stream()
            .filter(each -> UncleanControllers.includes(each, image.configs()::configMapForResource))
            .map(each -> each.id()).toList();
        if (brokerRacks == 0 || delta.clusterDelta() != null) {
            brokerRacks =
                image.cluster().brokers().values().stream().flatMap(each -> each.rack().stream()).distinct().count();
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        List.of(OFFLINE, LAGGING, UNREACHABLE, OBSERVERS, CROWDED).forEach(group::removeMetric);
    }
}
