// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.move.PlacementAudit.Finding;
import io.rackspan.tools.racks.move.PlacementAudit.Kind;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Plans a reassignment that removes the findings of an audit, worst first.
 *
 * <p>Every finding gets better as replicas are spread more evenly. So the search moves one replica at a time from
 * the fullest rack to the emptiest, and keeps the first placement with the best result, which also needs the fewest
 * copies. A move names running brokers only, because kafka-reassign-partitions.sh rejects the whole file otherwise.
 */
public final class Repair {

    /** A partition before and after. */
    public record Move(String topic, int partition, List<Integer> before, List<Integer> after) {

        /** The replicas that have to be copied. */
        public long copies() {
            return after.stream().filter(replica -> !before.contains(replica)).count();
        }
    }

    /**
     * @param topics            the topics to repair
     * @param replicationFactor partitions with fewer replicas get this many
     * @param maxPartitions     the most partitions to move
     * @param reassigning       partitions with a reassignment in progress, which are left alone
     */
    public record Scope(Collection<String> topics, int replicationFactor, int maxPartitions,
                        Set<TopicPartition> reassigning) { }

    /** Why a partition that could be improved has to wait for a later repair. */
    public enum Delay { BROKERS_DOWN, NO_LEADER, REASSIGNING, OVER_LIMIT }

    public record Postponed(String topic, int partition, Delay reason) { }

    public record Plan(List<Move> moves, List<Postponed> postponed) { }

    private record Candidate(Topic topic, Partition partition, int[] score) { }

    private final ClusterView view;
    private final PlacementAudit audit;
    private final Map<String, String> sites;
    private final Map<Integer, Integer> load = new HashMap<>();

    public Repair(ClusterView view, int minRacks) {
        this.view = view;
        this.audit = new PlacementAudit(view, minRacks);
        this.sites = SimilarRacks.sites(view.racks());
        view.topics().values().forEach(topic -> topic.partitions().forEach(
            partition -> addLoad(partition.replicas(), 1)));
    }

    /** The moves for all topics, without adding replicas. */
    public List<Move> moves() {
        return plan(new Scope(view.topics().keySet(), 1, Integer.MAX_VALUE, Set.of())).moves();
    }

    public Plan plan(Scope scope) {
        Plan plan = new Plan(new ArrayList<>(), new ArrayList<>());
        for (Candidate candidate : worstFirst(scope)) {
            Partition partition = candidate.partition;
            int size = Math.max(partition.replicas().size(), scope.replicationFactor);
            List<Integer> ideal = best(candidate, size, view.brokers()::containsKey);
            if (ideal.equals(partition.replicas()) || isRejected(candidate.topic, ideal)) {
                continue;
            }
            Delay delay = delay(candidate, scope, plan.moves.size());
            if (delay == null) {
                List<Integer> possible = ideal.stream().allMatch(view::isAlive) ? ideal
                    : best(candidate, size, view::isAlive);
                boolean asGood = Arrays.compare(score(candidate, possible), score(candidate, ideal)) <= 0
                    && crowding(possible) <= crowding(ideal);
                boolean improves = Arrays.compare(score(candidate, possible), candidate.score) < 0 &&
                    view.span(possible) >= view.span(partition.replicas());
                boolean moves = !possible.equals(partition.replicas()) && (asGood || improves)
                    && !isRejected(candidate.topic, possible);
                if (moves) {
                    plan.moves.add(new Move(candidate.topic.name(), partition.index(), partition.replicas(), possible));
                    addLoad(partition.replicas(), -1);
                    addLoad(possible, 1);
                }
                delay = moves && asGood ? null : Delay.BROKERS_DOWN;
            }
            if (delay != null) {
                plan.postponed.add(new Postponed(candidate.topic.name(), partition.index(), delay));
            }
        }
        return plan;
    }

    /** True if the controller would reject these replicas because of strict placement. */
    private boolean isRejected(Topic topic, List<Integer> replicas) {
        String setting = TopicConfig.MIN_IN_SYNC_RACKS_STRICT_PLACEMENT_CONFIG;
        String strict = topic.own().getOrDefault(setting, view.defaults().getOrDefault(setting, "false"));
        return Boolean.parseBoolean(strict.trim()) && !InternalTopics.contains(topic.name())
            && view.span(replicas) < view.settings(topic).minRacks();
    }

    private List<Candidate> worstFirst(Scope scope) {
        List<Candidate> found = new ArrayList<>();
        for (String name : scope.topics) {
            Topic topic = view.topics().get(name);
            for (Partition partition : topic.partitions()) {
                int[] score = score(topic, partition, partition.replicas());
                if (partition.replicas().size() < scope.replicationFactor
                        || Arrays.stream(score).anyMatch(value -> value > 0)) {
                    found.add(new Candidate(topic, partition, score));
                }
            }
        }
        found.sort((one, other) -> Arrays.compare(other.score, one.score));
        return found;
    }

    private static Delay delay(Candidate candidate, Scope scope, int planned) {
        Partition partition = candidate.partition;
        if (!partition.adding().isEmpty()
                || scope.reassigning.contains(new TopicPartition(candidate.topic.name(), partition.index()))) {
            return Delay.REASSIGNING;
        }
        if (partition.leader() < 0) {
            return Delay.NO_LEADER;
        }
        return planned >= scope.maxPartitions ? Delay.OVER_LIMIT : null;
    }

    private int[] score(Candidate candidate, List<Integer> replicas) {
        return score(candidate.topic, candidate.partition, replicas);
    }

    /** One entry for each kind of finding, worst kind first. Scores compare lexicographically, and lower is better. */
    int[] score(Topic topic, Partition partition, List<Integer> replicas) {
        int[] score = new int[Kind.values().length];
        Partition placed = new Partition(partition.index(), -1, replicas, replicas, List.of(), List.of());
        for (Finding finding : audit.findings(topic, placed)) {
            score[finding.kind().ordinal()] =
                finding.kind() == Kind.TOO_FEW_RACKS ? audit.missingRacks(topic, replicas) : 1;
        }
        return score;
    }

    /** The best placement of this size on usable brokers, or the current placement if there are too few of them. */
    private List<Integer> best(Candidate candidate, int size, Predicate<Integer> usable) {
        Partition partition = candidate.partition;
        List<Integer> replicas = new ArrayList<>(partition.replicas().stream().filter(usable).toList());
        while (replicas.size() < size) {
            Integer broker = emptiest(replicas, usable);
            if (broker == null) {
                return partition.replicas();
            }
            replicas.add(broker);
        }
        List<Integer> best = List.copyOf(replicas);
        while (spreadOne(partition, replicas, usable)) {
            if (Arrays.compare(score(candidate, replicas), score(candidate, best)) < 0) {
                best = List.copyOf(replicas);
            }
        }
        return best;
    }

    /** Moves one replica from the fullest rack to the emptiest. Returns false if the spread is even already. */
    private boolean spreadOne(Partition partition, List<Integer> replicas, Predicate<Integer> usable) {
        Integer target = emptiest(replicas, usable);
        Integer source = replicas.stream()
            .max(Comparator.comparing((Integer broker) -> sharing(replicas, broker, view::rackOf))
            .thenComparing(broker -> !partition.isr().contains(broker))
            .thenComparing(broker -> !broker.equals(partition.replicas().get(0)))
            .thenComparing(broker -> broker != partition.leader())
            .thenComparing(this::load)).orElseThrow();
        if (target == null || sharing(replicas, source, view::rackOf) - sharing(replicas, target, view::rackOf) < 2) {
            return false;
        }
        replicas.set(replicas.indexOf(source), target);
        return true;
    }

    /** The best broker for one more replica, or null if every usable broker has one. */
    private Integer emptiest(List<Integer> replicas, Predicate<Integer> usable) {
        return view.brokers().keySet().stream().filter(usable).filter(broker -> !replicas.contains(broker))
            .min(Comparator.comparing((Integer broker) -> sharing(replicas, broker, view::rackOf))
                .thenComparing(broker -> sharing(replicas, broker, id -> sites.get(view.rackOf(id))))
                .thenComparing(broker -> !view.isAlive(broker))
                .thenComparing(this::load)).orElse(null);
    }

    /** The number of replicas in the same rack or site as a broker. */
    private static long sharing(List<Integer> replicas, int broker, Function<Integer, String> domain) {
        return replicas.stream().filter(replica -> domain.apply(broker).equals(domain.apply(replica))).count();
    }

    /** Lower for placements that are spread more evenly over racks. */
    private long crowding(List<Integer> replicas) {
        return replicas.stream().filter(view.brokers()::containsKey)
            .mapToLong(replica -> sharing(replicas, replica, view::rackOf)).sum();
    }

    private int load(int broker) {
        return load.getOrDefault(broker, 0);
    }

    private void addLoad(List<Integer> replicas, int change) {
        replicas.forEach(replica -> load.merge(replica, change, Integer::sum));
    }

    /** The document that kafka-reassign-partitions.sh takes. */
    public static Map<String, Object> document(List<Move> moves) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("version", 1);
        document.put("partitions", moves.stream().map(move -> {
            Map<String, Object> partition = new LinkedHashMap<>();
            partition.put("topic", move.topic);
            partition.put("partition", move.partition);
            partition.put("replicas", move.after);
            return partition;
        }).toList());
        return document;
    }
}
