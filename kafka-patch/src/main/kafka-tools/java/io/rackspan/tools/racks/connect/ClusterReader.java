// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;

import io.rackspan.common.Degrade;
import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.UnversionedCluster;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.protocol.DescribedPartition;
import io.rackspan.protocol.Racks;
import io.rackspan.tools.DescribedDegrade;
import io.rackspan.tools.UnenforcedNotes;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.VoidingSettings;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads a {@link ClusterView} through an admin client. Nothing is guessed. */
public final class ClusterReader {

    /** Voters fetch twice a second; one that has not for as long does not follow. */
    private static final long SILENT_MS = 5_000;

    /** Brokers read metadata all the time; the controller fences one that has not for 9 s, by default. */
    private static final long BEHIND_MS = 10_000;

    private static final long FIRST_FETCH_MS = 1_500;

    /** A response has all settings of each topic. */
    private static final int TOPICS_A_REQUEST = 500;

    /** The settings that a view has. */
    private static final Set<String> KEPT = Stream.concat(ClusterView.SETTINGS.stream(), StockSettings.UNKNOWN.stream()).collect(Collectors.toUnmodifiableSet());

    /**
     * @param unenforced the brokers' explanations of the values that they do not enforce
     * @param targets    the final replicas of each running reassignment, including one that ended during the reading
     * @param nowMs      the time of the active controller
     * @param denied     the listed topics that the user may not read, which the view lacks; see {@link AccessCheck} for those that are not listed
     * @param readOnly   the topics of the view whose settings the user may not change
     * @param compacted  the topics of the view that are compacted
     */
    public record Snapshot(ClusterView view, List<String> unenforced, Reach reach, Map<TopicPartition, List<Integer>> targets,
                           Config clusterDefaults, long nowMs, Set<String> denied, Set<String> readOnly, Set<String> compacted) {

        public Snapshot(ClusterView view, List<String> unenforced, Reach reach, Map<TopicPartition, List<Integer>> targets,
                        Config clusterDefaults, long nowMs, Set<String> denied, Set<String> readOnly) {
            this(view, unenforced, reach, targets, clusterDefaults, nowMs, denied, readOnly, Set.of());
        }

        public Set<TopicPartition> reassigning() {
            return targets.keySet();
        }

        public void warnOfUnenforced(Output output) {
            unenforced.forEach(text -> output.warn("not-enforced", text));
        }

        public Snapshot with(Reach other) {
            return new Snapshot(view, unenforced, other, targets, clusterDefaults, nowMs, denied, readOnly, compacted);
        }
    }

    private final Admin admin;
    private final BrokerSettings brokerSettings;
    private final Connection connection;
    private final boolean asksAllBrokers;

    /** @param asksAllBrokers false to take the gateway's settings for those of all brokers, and wait for no other */
    public ClusterReader(Connection connection, boolean asksAllBrokers) {
        this.admin = connection.admin();
        this.brokerSettings = connection.brokerSettings();
        this.connection = connection;
        this.asksAllBrokers = asksAllBrokers;
    }

    public Snapshot read(Node gateway) throws ExecutionException, InterruptedException {
        Map<String, FinalizedVersionRange> features = admin.describeFeatures().featureMetadata().get().finalizedFeatures();
        Map<TopicPartition, PartitionReassignment> moves = admin.listPartitionReassignments().reassignments().get();
        List<String> names = List.copyOf(admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get());
        Map<ConfigResource, KafkaFuture<Config>> requested = requestTopicConfigs(admin, names); // answered while the partitions are read
        Set<String> denied = new TreeSet<>();
        Map<String, TopicDescription> described = AccessCheck.permitted(admin.describeTopics(TopicCollection.ofTopicNames(names),
            new DescribeTopicsOptions().includeAuthorizedOperations(true)).topicNameValues(), denied::add);
        // Behind the partitions: of a broker that dies meanwhile they may say that it is in sync, and this that it is fenced
        SortedMap<Integer, Broker> brokers = new TreeMap<>();
        var nodes = admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes().get();
        for (Node node : nodes)
            brokers.put(node.id(), new Broker(node.id(), Racks.of(node), node.isFenced()));
        Map<ConfigResource, Config> configs = AccessCheck.permitted(requested, resource -> denied.add(resource.name()));
        short level = level(features, RackspanVersion.FEATURE_NAME);
        boolean elr = level(features, EligibleLeaderReplicasVersion.FEATURE_NAME) > 0;
        SortedMap<String, Topic> topics = new TreeMap<>();
        described.forEach((name, topic) -> {
            Config config = configs.get(new ConfigResource(ConfigResource.Type.TOPIC, name));
            if (config != null) // removed since
                topics.put(name, new Topic(name, stored(config), partitions(topic, moves)));
        });
        List<Node> asked = nodes.stream().filter(node -> !node.isFenced())
            .filter(node -> asksAllBrokers || node.id() == gateway.id())
            .sorted(Comparator.comparing(Node::id)).toList();
        BrokerSettings.Result own = brokerSettings.read(asked);
        ConfigResource cluster = new ConfigResource(ConfigResource.Type.BROKER, "");
        Config clusterDefaults = admin.describeConfigs(List.of(cluster)).all().get().get(cluster);
        List<String> unenforced = Stream.concat(configs.values().stream(), own.configs().stream())
            .flatMap(config -> UnenforcedNotes.of(config).stream()).distinct().sorted().toList();
        Map<String, String> defaults = defaults(clusterDefaults, own.configs(), connection.quorumHealth().allowsUnclean());
        if (UnversionedCluster.is(level, Stream.concat(Stream.of(defaults), topics.values().stream().map(Topic::own))))
            level = UnversionedCluster.LEVEL;
        QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
        Stream<Node> responding = asked.stream().filter(node -> !own.silent().contains(node));
        awaitFresh(quorum, Stream.concat(Stream.of(gateway), responding).map(Node::id).distinct().toList());
        return new Snapshot(new ClusterView(level, elr, brokers, defaults, topics, voters(quorum, brokers)), unenforced,
            new Reach(ids(own.silent()), ids(own.cutOff())), targets(moves), clusterDefaults,
            now(quorum).orElseThrow(), denied, topics.keySet().stream().filter(name -> isReadOnly(described.get(name))).collect(Collectors.toSet()),
            compacted(configs));
    }

    private static Set<String> compacted(Map<ConfigResource, Config> configs) {
        return configs.keySet().stream().filter(topic -> {
            ConfigEntry policy = configs.get(topic).get(TopicConfig.CLEANUP_POLICY_CONFIG);
            return policy != null && String.valueOf(policy.value()).contains(TopicConfig.CLEANUP_POLICY_COMPACT);
        }).map(ConfigResource::name).collect(Collectors.toSet());
    }

    private static Map<TopicPartition, List<Integer>> targets(Map<TopicPartition, PartitionReassignment> moves) {
        return moves.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, move -> move.getValue().replicas()
            .stream().filter(replica -> !move.getValue().removingReplicas().contains(replica)).toList()));
    }

    private static boolean isReadOnly(TopicDescription topic) {
        return topic.authorizedOperations() != null && !topic.authorizedOperations().contains(AclOperation.ALTER_CONFIGS);
    }

    private static short level(Map<String, FinalizedVersionRange> features, String name) {
        FinalizedVersionRange range = features.get(name);
        return range == null ? 0 : range.maxVersionLevel();
    }

    public static Map<ConfigResource, KafkaFuture<Config>> requestTopicConfigs(Admin admin, List<String> names) {
        Map<ConfigResource, KafkaFuture<Config>> requests = new HashMap<>();
        for (int from = 0; from < names.size(); from += TOPICS_A_REQUEST)
            requests.putAll(admin.describeConfigs(names.subList(from, Math.min(names.size(), from + TOPICS_A_REQUEST)).stream()
                .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name)).toList()).values());
        return requests;
    }

    /** The answers, without those for topics that were removed meanwhile. */
    public static <K, V> Map<K, V> present(Map<K, KafkaFuture<V>> answers) throws ExecutionException, InterruptedException {
        Map<K, V> found = new HashMap<>();
        for (Map.Entry<K, KafkaFuture<V>> answer : answers.entrySet()) {
            try {
                found.put(answer.getKey(), answer.getValue().get());
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof UnknownTopicOrPartitionException))
                    throw e;
            }
        }
        return found;
    }

    /** A topic's own settings as the controller stores them: a degrade has lowered min.insync.racks. */
    public static Map<String, String> stored(Config config) {
        Map<String, String> own = new HashMap<>(values(config, ConfigSource.DYNAMIC_TOPIC_CONFIG));
        Degrade degrade = DescribedDegrade.in(config);
        if (degrade != null)
            own.putAll(Map.of(Degrade.NAME, degrade.toString(), LevelSettings.MIN_RACKS, String.valueOf(degrade.to())));
        return Map.copyOf(own);
    }

    /** The values of {@link #KEPT} settings that come from this source. */
    public static Map<String, String> values(Config config, ConfigSource source) {
        Map<String, String> found = new HashMap<>();
        for (ConfigEntry entry : config.entries())
            if (entry.source() == source && entry.value() != null && KEPT.contains(entry.name()))
                found.put(entry.name(), entry.value());
        return Map.copyOf(found);
    }

    private static List<Partition> partitions(TopicDescription topic, Map<TopicPartition, PartitionReassignment> moves) {
        List<Partition> found = new ArrayList<>();
        for (TopicPartitionInfo info : topic.partitions()) {
            PartitionReassignment move = moves.get(new TopicPartition(topic.name(), info.partition()));
            List<Integer> adding = move == null ? List.of() : List.copyOf(move.addingReplicas());
            int leader = info.leader() == null ? -1 : info.leader().id();
            found.add(new Partition(info.partition(), leader, ids(info.replicas()), ids(info.isr()), ids(info.elr()), adding,
                DescribedPartition.ledgerOf(info), DescribedPartition.electableOf(info), DescribedPartition.isPinned(info),
                DescribedPartition.recoveryOf(info)));
        }
        return List.copyOf(found);
    }

    public static List<Integer> ids(List<Node> nodes) {
        return nodes == null ? List.of() : nodes.stream().map(Node::id).toList();
    }

    /**
     * The values for topics without their own. Where a setting may differ between brokers the strictest of what they have counts: the
     * leader is not known before it is elected. Settings of this distribution count from the cluster default only.
     */
    private static Map<String, String> defaults(Config cluster, List<Config> brokers, boolean controllerAllowsUnclean) {
        Map<String, String> found = new HashMap<>(values(cluster, ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG));
        int minReplicas = !brokers.isEmpty() ? 1
            : Integer.parseInt(found.getOrDefault(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1").trim());
        boolean unclean = controllerAllowsUnclean || Boolean.parseBoolean(found.get(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG));
        for (Config config : brokers) {
            minReplicas = Math.max(minReplicas, Integer.parseInt(config.get(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG).value().trim()));
            unclean |= Boolean.parseBoolean(config.get(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG).value().trim());
        }
        for (String name : VoidingSettings.REPLICATION_FACTORS.values())
            brokers.stream().map(config -> config.get(name)).filter(Objects::nonNull).mapToInt(entry -> Integer.parseInt(entry.value().trim())).min()
                .ifPresent(lowest -> found.put(name, String.valueOf(lowest)));
        found.put(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, String.valueOf(minReplicas));
        found.put(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, String.valueOf(unclean));
        return Map.copyOf(found);
    }

    /** A new controller knows nothing about a broker until its first fetch, so that gets a moment. */
    private void awaitFresh(QuorumInfo quorum, List<Integer> brokers) throws ExecutionException, InterruptedException {
        try {
            requireFresh(quorum, brokers);
        } catch (KafkaException e) {
            Thread.sleep(FIRST_FETCH_MS);
            requireFresh(admin.describeMetadataQuorum().quorumInfo().get(), brokers);
            throw new NetworkException("A broker caught up while the cluster was being read. Run the command again");
        }
    }

    private static OptionalLong now(QuorumInfo quorum) {
        return timestamp(quorum.voters(), quorum.leaderId(), ReplicaState::lastCaughtUpTimestamp);
    }

    /** True if the node has fetched metadata from the active controller within this time. */
    public static boolean hasFetched(QuorumInfo quorum, int id, long ms) {
        List<ReplicaState> nodes = Stream.concat(quorum.voters().stream(), quorum.observers().stream()).toList();
        return isWithin(ms, now(quorum), timestamp(nodes, id, ReplicaState::lastFetchTimestamp));
    }

    private List<Voter> voters(QuorumInfo quorum, SortedMap<Integer, Broker> brokers) {
        OptionalLong now = now(quorum);
        List<Voter> found = new ArrayList<>();
        for (ReplicaState voter : quorum.voters()) {
            Broker combined = brokers.get(voter.replicaId());
            String rack = combined == null ? connection.quorumHealth().racks().get(voter.replicaId()) : combined.rack();
            found.add(new Voter(voter.replicaId(), rack, voter.replicaId() == quorum.leaderId() || isWithin(SILENT_MS, now, voter.lastFetchTimestamp())));
        }
        return List.copyOf(found);
    }

    /** The quorum lists a node once for each directory id, so twice for a while after a disk replacement. The latest entry counts. */
    private static OptionalLong timestamp(List<ReplicaState> replicas, int id, Function<ReplicaState, OptionalLong> which) {
        return replicas.stream().filter(replica -> replica.replicaId() == id).map(which).flatMapToLong(OptionalLong::stream).max();
    }

    private static boolean isWithin(long ms, OptionalLong now, OptionalLong then) {
        return now.isPresent() && then.isPresent() && now.getAsLong() - then.getAsLong() < ms;
    }

    /** Requires that these brokers have the newest metadata, according to the quorum. */
    public static void requireFresh(QuorumInfo quorum, List<Integer> brokers) {
        List<ReplicaState> nodes = Stream.concat(quorum.voters().stream(), quorum.observers().stream()).toList();
        requireFresh(now(quorum),
            brokers.stream().collect(Collectors.toMap(id -> id, id -> timestamp(nodes, id, ReplicaState::lastCaughtUpTimestamp))));
    }

    /**
     * Requires that brokers have the newest metadata: any of them may have answered. One that is cut off from the controllers shows a
     * cluster in which all is well.
     *
     * @param now    the present time of the quorum's leader
     * @param caught by broker, when it had last read all that there was
     */
    public static void requireFresh(OptionalLong now, Map<Integer, OptionalLong> caught) {
        SortedSet<Integer> behind = new TreeSet<>();
        caught.forEach((broker, then) -> {
            if (!isWithin(BEHIND_MS, now, then))
                behind.add(broker);
        });
        if (!behind.isEmpty())
            throw new KafkaException("Brokers " + behind + " have not caught up with the controller for " + BEHIND_MS / 1000 + " s, so their metadata may be stale");
    }
}
