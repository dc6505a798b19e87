// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.protocol.Racks;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.drain.AdminDrainCluster;
import io.rackspan.tools.racks.drain.DrainMarks;
import io.rackspan.tools.racks.inspect.NodeWarnings;

import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;

/** Observes a cluster with requests that stock Kafka serves too, through whichever broker is running. */
final class AdminRollCluster implements RollCluster {

    private static final int QUICK_MS = 1_000;
    private static final int REQUEST_MS = 10_000;

    private final Invocation call;

    AdminRollCluster(Invocation call) {
        this.call = call;
    }

    @Override
    public Observation read() throws ExecutionException, InterruptedException, UsageException {
        ClusterView view = NodeWarnings.readWithDisks(call);
        var options = new DescribeClusterOptions().includeFencedBrokers(true).timeoutMs(REQUEST_MS);
        var brokers = call.admin().describeCluster(options).nodes();
        QuorumInfo quorum = quorum(REQUEST_MS);
        Map<Integer, Long> caughtUpMs = latest(quorum.voters().stream(), ReplicaState::lastCaughtUpTimestamp);
        long oldestMs = caughtUpMs.getOrDefault(quorum.leaderId(), Long.MAX_VALUE) - Observation.CAUGHT_UP_MS;
        List<Voter> voters = view.voters().stream().map(voter ->
            new Voter(voter.id(), voter.rack(), caughtUpMs.getOrDefault(voter.id(), 0L) > oldestMs)).toList();
        SortedMap<Integer, Member> members = new TreeMap<>();
        voters.forEach(voter -> members.put(voter.id(), controller(voter, quorum)));
        for (Node broker : brokers.get()) {
            members.put(broker.id(), new Member(broker.id(), broker.host(), broker.port(), Racks.of(broker), true,
                members.containsKey(broker.id())));
        }
        return new Observation(
            new ClusterView(view.level(), view.elr(), view.brokers(), view.defaults(), view.topics(), voters),
            members, quorum.leaderId(), call.output().reach().silent(), call.output().access());
    }

    private static Member controller(Voter voter, QuorumInfo quorum) {
        QuorumInfo.Node node = quorum.nodes() == null ? null : quorum.nodes().get(voter.id());
        Optional<RaftVoterEndpoint> endpoint = node == null ? Optional.empty() : node.endpoints().stream().findFirst();
        return new Member(voter.id(), endpoint.map(RaftVoterEndpoint::host).orElse(""),
            endpoint.map(RaftVoterEndpoint::port).orElse(0), Objects.requireNonNullElse(voter.rack(), Racks.UNNAMED),
            false, true);
    }

    @Override
    public Optional<Fetches> fetches() throws InterruptedException {
        try {
            QuorumInfo quorum = quorum(QUICK_MS);
            Map<Integer, Long> fetched = latest(Stream.concat(quorum.voters().stream(), quorum.observers().stream()),
                ReplicaState::lastFetchTimestamp);
            return Optional.ofNullable(fetched.get(quorum.leaderId()))
                .map(nowMs -> new Fetches(quorum.leaderId(), quorum.leaderEpoch(), nowMs, fetched));
        } catch (ExecutionException | KafkaException e) { // The broker or the active controller is restarting.
            return Optional.empty();
        }
    }

    private QuorumInfo quorum(int timeoutMs) throws ExecutionException, InterruptedException {
        return call.admin().describeMetadataQuorum(new DescribeMetadataQuorumOptions().timeoutMs(timeoutMs))
            .quorumInfo().get();
    }

    /** A node is listed once for each of its directory ids. */
    private static Map<Integer, Long> latest(Stream<ReplicaState> replicas, Function<ReplicaState, OptionalLong> time) {
        Map<Integer, Long> found = new HashMap<>();
        replicas.forEach(each -> time.apply(each).ifPresent(ms -> found.merge(each.replicaId(), ms, Math::max)));
        return found;
    }

    @Override
    public Map<Integer, Port> watch(List<Member> members) throws InterruptedException {
        Map<Integer, PortWatch> watches = new HashMap<>();
        members.forEach(member -> watches.put(member.id(), PortWatch.start(member.host(), member.port())));
        for (PortWatch watch : watches.values()) {
            watch.awaitFirstAttempt();
        }
        return Map.copyOf(watches);
    }

    @Override
    public Set<Integer> drained() throws ExecutionException, InterruptedException {
        ConfigResource cluster = new ConfigResource(ConfigResource.Type.BROKER, "");
        return DrainMarks.in(call.admin().describeConfigs(List.of(cluster)).all().get().get(cluster));
    }

    @Override
    public void elect(Set<TopicPartition> partitions) throws ExecutionException, InterruptedException {
        // The controller would log a rejected request as an error.
        if (!AccessCheck.isAllowedOnCluster(call.admin(), AclOperation.ALTER)) {
            throw new ClusterAuthorizationException("This user may not elect leaders");
        }
        new AdminDrainCluster(call).elect(partitions);
    }
}
