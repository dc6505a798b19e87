// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.LeaderRule;
import io.rackspan.prediction.LeaderRule.Refusal;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.Verdict;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * The effect of an outage on one topic. Its description names no broker, so that topics in the same situation have the
 * same one.
 *
 * @param predictions one for each partition, in the order of the topic's partitions
 */
public record Impact(ClusterView view, Topic topic, List<Prediction> predictions) {

    private static final Comparator<Prediction> SEVERITY = Comparator.comparing(Prediction::fine)
        .thenComparing(Prediction::safe).thenComparing(Prediction::readable).thenComparing(Prediction::writable)
        .thenComparing(prediction -> -prediction.isr().size());

    /** The topic as it is now. */
    public static Impact now(ClusterView view, Topic topic) {
        return new Impact(view, topic,
            topic.partitions().stream().map(partition -> Predictor.now(view, topic, partition)).toList());
    }

    /** The topics that have a problem, the worst first. */
    public static List<Impact> problems(Collection<Impact> impacts) {
        record Ranked(Impact impact, Prediction worst) { }
        return impacts.stream().map(impact -> new Ranked(impact, impact.worst()))
            .filter(ranked -> ranked.worst.fine() != Verdict.YES)
            .sorted(Comparator.comparing(Ranked::worst, SEVERITY.reversed())).map(Ranked::impact).toList();
    }

    /** The number of topics that have a partition like this. */
    public static long count(Collection<Impact> impacts, Predicate<Prediction> condition) {
        return impacts.stream().filter(impact -> impact.predictions.stream().anyMatch(condition)).count();
    }

    /** True if the leader rejects writes until more replicas are in sync. */
    public static boolean lacksReplicas(Prediction prediction) {
        return prediction.refusal() == Refusal.NOT_ENOUGH_REPLICAS || prediction.refusal() == Refusal.NOT_ENOUGH_RACKS;
    }

    /** The racks that must be in sync. An internal topic needs no more than its replicas are in. */
    public int requiredRacks(Partition partition) {
        int racks = view.settings(topic).minRacks();
        return InternalTopics.contains(topic.name()) ? Math.min(racks, view.span(partition.replicas())) : racks;
    }

    public int requiredReplicas(Partition partition) {
        return new LeaderRule(view, topic, partition).minReplicas();
    }

    public Partition partitionOf(Prediction prediction) {
        return topic.partitions().stream().filter(partition -> partition.index() == prediction.partition())
            .findFirst().orElseThrow();
    }

    private Prediction worst() {
        return predictions.stream().max(SEVERITY).orElseThrow();
    }

    /** Describes the partition that is worst off; empty if all are fine. */
    public String describe() {
        Prediction worst = worst();
        List<String> parts = new ArrayList<>();
        if (worst.safe() != Verdict.YES) {
            parts.add("acknowledged records " + (worst.safe() == Verdict.NO ? "are" : "may be") + " lost");
        } else if (worst.readable() == Verdict.YES && worst.electable() != Verdict.YES) {
            parts.add("the new leader may lack acknowledged records");
        }
        if (worst.readable() != Verdict.YES) {
            parts.add(worst.readable() == Verdict.NO ? "partitions have no leader" : "partitions may have no leader");
        } else if (worst.refusal() != null) {
            parts.add("writes are rejected (" + shortage(worst) + ")");
        } else if (worst.writable() != Verdict.YES) {
            parts.add(worst.writable() == Verdict.NO ? "writes stop" : "writes may stop");
        }
        return String.join("; ", parts);
    }

    private String shortage(Prediction prediction) {
        Partition partition = partitionOf(prediction);
        boolean never = prediction.refusal() == Refusal.INCONSISTENT_REPLICA_CONFIGURATION;
        List<Integer> present = never ? partition.replicas() : prediction.isr();
        if (present.isEmpty()) {
            return "too few replicas are in sync";
        }
        String state = never ? " assigned, but " : " in sync, but ";
        int replicas = never ? view.settings(topic).minReplicas() : requiredReplicas(partition);
        List<String> parts = new ArrayList<>();
        if (view.span(present) < requiredRacks(partition)) {
            parts.add(Report.count(view.span(present), "rack") + state + "min.insync.racks="
                + view.settings(topic).minRacks());
        }
        if (present.size() < replicas) {
            parts.add(Report.count(present.size(), "replica") + state + "min.insync.replicas=" + replicas);
        }
        return String.join("; ", parts);
    }
}
