// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.move.PlacementAudit.Finding;
import io.rackspan.tools.racks.move.PlacementAudit.Kind;

import org.apache.kafka.common.config.TopicConfig;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Rates placements by the findings of a {@link PlacementAudit}. */
final class PlacementScore {

    /** Everything that the findings depend on, which many partitions have in common. */
    private record Shape(Map<String, String> settings, boolean isInternal, List<String> racks) { }

    private final ClusterView view;
    private final PlacementAudit audit;
    private final Map<Shape, int[]> known = new HashMap<>();

    PlacementScore(ClusterView view, int minRacks) {
        this.view = view;
        this.audit = new PlacementAudit(view, minRacks);
    }

    /** One entry for each kind of finding, worst kind first. Scores compare lexicographically, and lower is better. */
    int[] of(Topic topic, List<Integer> replicas) {
        List<String> racks = new ArrayList<>(replicas.size());
        replicas.forEach(replica -> racks.add(view.rackOf(replica)));
        return known.computeIfAbsent(new Shape(topic.own(), InternalTopics.contains(topic.name()), racks), __ -> {
            int[] score = new int[Kind.values().length];
            for (Finding finding : findings(topic, replicas)) {
                score[finding.kind().ordinal()] =
                    finding.kind() == Kind.TOO_FEW_RACKS ? audit.missingRacks(topic, replicas) : 1;
            }
            return score;
        });
    }

    List<Finding> findings(Topic topic, List<Integer> replicas) {
        return audit.findings(topic, new Partition(0, -1, replicas, replicas, List.of(), List.of()));
    }

    boolean hasFindings(Topic topic, List<Integer> replicas) {
        return Arrays.stream(of(topic, replicas)).anyMatch(value -> value > 0);
    }

    boolean isBetter(Topic topic, List<Integer> replicas, List<Integer> other) {
        return Arrays.compare(of(topic, replicas), of(topic, other)) < 0;
    }

    /** True if the controller would reject these replicas because of strict placement. */
    boolean isRejected(Topic topic, List<Integer> replicas) {
        String setting = TopicConfig.MIN_IN_SYNC_RACKS_STRICT_PLACEMENT_CONFIG;
        String strict = topic.own().getOrDefault(setting, view.defaults().getOrDefault(setting, "false"));
        return Boolean.parseBoolean(strict.trim()) && !InternalTopics.contains(topic.name())
            && view.span(replicas) < view.settings(topic).minRacks();
    }
}
