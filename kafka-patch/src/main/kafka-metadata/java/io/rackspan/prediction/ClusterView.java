// SPDX-License-Identifier: Apache-2.0
package io.rackspan.prediction;

import org.apache.kafka.common.config.TopicConfig;

import io.rackspan.common.Degrade;
import io.rackspan.metadata.Flushing;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.RackRules;
import io.rackspan.protocol.Electable;
import io.rackspan.protocol.Ledger;
import io.rackspan.protocol.Racks;
import io.rackspan.protocol.RecoveryStatus;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A cluster as its metadata has it at one moment: all that predictions go by. Immutable.
 *
 * @param level    the level of rackspan.version
 * @param elr      true if replicas that left the ISR may stay eligible as leaders (eligible.leader.replicas.version)
 * @param brokers  the registered brokers by id
 * @param defaults the values of {@link #SETTINGS} that count for topics without one of their own
 * @param topics   the topics by name
 * @param voters   the voters of the controllers' quorum
 */
public record ClusterView(short level, boolean elr, SortedMap<Integer, Broker> brokers, Map<String, String> defaults,
                   SortedMap<String, Topic> topics, List<Voter> voters) {

    /** The settings of a topic that predictions go by. */
    public static final Set<String> SETTINGS = Set.of(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, LevelSettings.MIN_RACKS, LevelSettings.ACTION,
        TopicConfig.ACKS_ALL_SCOPE_CONFIG, TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, Flushing.NAME);

    /**
     * A registered broker; `rack` is {@link Racks#UNNAMED} for one without broker.rack.
     *
     * @param diskBlocked true if one of its log directories is known to be full or hung
     */
    public record Broker(int id, String rack, boolean fenced, boolean diskBlocked) {

        public Broker(int id, String rack, boolean fenced) {
            this(id, rack, fenced, false);
        }
    }

    /** A voter; `rack` is null if it is not known. `alive` if it follows the leader of the quorum, or is it. */
    public record Voter(int id, String rack, boolean alive) { }

    /** A topic with the values of {@link #SETTINGS} that it has of its own. */
    public record Topic(String name, Map<String, String> own, List<Partition> partitions) {

        /** The number of replicas of partition 0, which the controller goes by for all; those of `otherwise` if there is no such partition. */
        public int replicasOfFirst(Partition otherwise) {
            return partitions.stream().filter(p -> p.index == 0).findFirst().orElse(otherwise).replicas.size();
        }
    }

    /**
     * A partition; `leader` is -1 if there is none, `adding` are those of `replicas` that a reassignment adds.
     *
     * @param pinned   true if it stays protected because one of its minimums was lowered
     * @param recovery the state of its log comparison; null if none is in progress, or if that was not read
     */
    public record Partition(int index, int leader, List<Integer> replicas, List<Integer> isr, List<Integer> elr, List<Integer> adding, Ledger ledger,
                            Electable electable, boolean pinned, RecoveryStatus recovery) {

        public Partition(int index, int leader, List<Integer> replicas, List<Integer> isr, List<Integer> elr, List<Integer> adding, Ledger ledger,
                         Electable electable) {
            this(index, leader, replicas, isr, elr, adding, ledger, electable, false, null);
        }

        public Partition(int index, int leader, List<Integer> replicas, List<Integer> isr, List<Integer> elr, List<Integer> adding) {
            this(index, leader, replicas, isr, elr, adding, Ledger.EMPTY, Electable.NONE);
        }

        public Partition withIsr(List<Integer> other) {
            return new Partition(index, leader, replicas, other, elr, adding, ledger, electable, pinned, recovery);
        }

        public Partition withElr(List<Integer> other) {
            return new Partition(index, leader, replicas, isr, other, adding, ledger, electable, pinned, recovery);
        }

        public Partition withElectable(Electable other) {
            return new Partition(index, leader, replicas, isr, elr, adding, ledger, other, pinned, recovery);
        }

        public Partition withRecovery(boolean isPinned, RecoveryStatus status) {
            return new Partition(index, leader, replicas, isr, elr, adding, ledger, electable, isPinned, status);
        }

        /** True if the partition has an electable set of which no member may lead now. */
        public boolean lacksElectable() {
            return !electable.isEmpty() && leader < 0;
        }
    }

    /** What counts of the settings of one topic. */
    public record Settings(int minReplicas, int minRacks, boolean clamped, boolean quorumScope, boolean uncleanElection) { }

    public Settings settings(Topic topic) {
        Map<String, String> values = new HashMap<>(defaults);
        values.putAll(topic.own);
        boolean quorum = level > 0 && !InternalTopics.contains(topic.name) &&
            LevelSettings.needsLevel(TopicConfig.ACKS_ALL_SCOPE_CONFIG, values.get(TopicConfig.ACKS_ALL_SCOPE_CONFIG));
        return new Settings(
            Degrade.minReplicas(topic.own, Integer.parseInt(values.getOrDefault(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1").trim())),
            RackRules.minRacks(level, topic.own, defaults),
            level == 0 || LevelSettings.isClamped(topic.own.get(LevelSettings.ACTION), defaults.get(LevelSettings.ACTION)),
            quorum,
            Boolean.parseBoolean(values.getOrDefault(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "false").trim()));
    }

    /** The topics that are flushed. This reads the settings of all topics. */
    public Flushing flushing() {
        Map<String, Map<String, String>> own = new HashMap<>();
        topics.forEach((name, topic) -> own.put(name, topic.own));
        return Flushing.of(level, own, defaults);
    }

    /** The min.insync.racks of a topic, ignoring a degrade. */
    public int declaredMinRacks(Topic topic) {
        Degrade degrade = Degrade.of(topic.own.get(Degrade.NAME));
        if (degrade == null) {
            return RackRules.minRacks(level, topic.own, defaults);
        }
        return RackRules.minRacks(level, degrade.from().isEmpty() ? Map.of() : Map.of(LevelSettings.MIN_RACKS, degrade.from()), defaults);
    }

    /**
     * True if the controller compares logs when no replica of the partition is electable. For a partition with a leader this assumes that
     * all nodes support the comparison.
     */
    public boolean comparesLogs(Topic topic, Partition partition) {
        return level > 0 && (partition.replicas.size() > 1 || partition.recovery != null || partition.pinned || !partition.electable.isEmpty()
            || declaredMinRacks(topic) > 1);
    }

    /** The rack of a broker; null if it is not registered, so that it is in no rack. */
    public String rackOf(int broker) {
        Broker registered = brokers.get(broker);
        return registered == null ? null : registered.rack;
    }

    public boolean isAlive(int broker) {
        Broker registered = brokers.get(broker);
        return registered != null && !registered.fenced;
    }

    /** Those of the replicas whose brokers run, and have no log directory that is known to be full or hung. */
    public List<Integer> ableToStore(Collection<Integer> replicas) {
        return replicas.stream().filter(replica -> isAlive(replica) && !brokers.get(replica).diskBlocked).toList();
    }

    public int span(Collection<Integer> replicas) {
        return Racks.span(replicas, this::rackOf);
    }

    public SortedSet<String> racksOf(Collection<Integer> replicas) {
        SortedSet<String> found = new TreeSet<>();
        for (int replica : replicas)
            if (rackOf(replica) != null)
                found.add(rackOf(replica));
        return found;
    }

    /** The racks that registered brokers are in. */
    public SortedSet<String> racks() {
        return racksOf(brokers.keySet());
    }

    /** The registered brokers of these racks. */
    public SortedSet<Integer> brokersIn(Collection<String> racks) {
        SortedSet<Integer> found = new TreeSet<>();
        for (Broker broker : brokers.values())
            if (racks.contains(broker.rack))
                found.add(broker.id);
        return found;
    }

    /** Adds the brokers with a full or hung log directory, which the metadata does not show. */
    public ClusterView withBlockedDisks(Collection<Integer> blocked) {
        SortedMap<Integer, Broker> marked = new TreeMap<>(brokers);
        marked.replaceAll((id, broker) -> new Broker(id, broker.rack, broker.fenced, blocked.contains(id)));
        return new ClusterView(level, elr, marked, defaults, topics, voters);
    }

    public ClusterView withTopics(SortedMap<String, Topic> others) {
        return new ClusterView(level, elr, brokers, defaults, others, voters);
    }
}
