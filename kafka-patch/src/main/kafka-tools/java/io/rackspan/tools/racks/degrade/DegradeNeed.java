// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.degrade;

import io.rackspan.common.Degrade;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Prediction;
import io.rackspan.tools.racks.common.CommitLogs;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Output;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The topics that need a degrade to accept writes and commits, and the highest minimums with which all of them do.
 * Degrades that are in force are ignored, so that a new one can extend them.
 *
 * @param racks    the value for --to; null if enough racks are in sync
 * @param replicas the value for --min-insync-replicas; null if enough replicas are in sync
 */
public record DegradeNeed(List<Topic> topics, Integer racks, Integer replicas) {

    public static DegradeNeed of(ClusterView view, Collection<Topic> candidates) {
        List<Topic> topics = new ArrayList<>();
        Integer racks = null;
        Integer replicas = null;
        CommitLogs logs = new CommitLogs(view);
        for (Topic topic : candidates) {
            Impact impact = Impact.now(view, withoutDegrade(topic));
            boolean isAffected = false;
            for (int i = 0; i < topic.partitions().size(); i++) {
                Partition partition = topic.partitions().get(i);
                Prediction now = impact.predictions().get(i);
                if (Impact.lacksReplicas(now)) {
                    isAffected = true;
                    racks = lowest(racks, view.span(now.isr()), impact.requiredRacks(partition));
                    replicas = lowest(replicas, now.isr().size(), impact.requiredReplicas(partition));
                }
            }
            for (CommitLogs.Shortage shortage : logs.blocking(topic)) {
                isAffected = true;
                racks = lowest(racks, shortage.inSync(), view.declaredMinRacks(topic));
            }
            if (isAffected) {
                topics.add(topic);
            }
        }
        return new DegradeNeed(topics, racks, replicas);
    }

    private static Integer lowest(Integer known, int inSync, int required) {
        return inSync >= required || known != null && known <= inSync ? known : Integer.valueOf(inSync);
    }

    /** The topic with its declared settings. */
    public static Topic withoutDegrade(Topic topic) {
        Degrade degrade = DegradeVerb.of(topic);
        if (degrade == null) {
            return topic;
        }
        Map<String, String> own = new HashMap<>(topic.own());
        own.remove(Degrade.NAME);
        own.compute(LevelSettings.MIN_RACKS, (name, lowered) -> degrade.from().isEmpty() ? null : degrade.from());
        return new Topic(topic.name(), own, topic.partitions());
    }

    /** The command that degrades these topics: by name, or else with --affected. */
    public String command(Output output, boolean byName, String period, String reason) {
        List<String> words = new ArrayList<>();
        if (racks != null) {
            words.addAll(List.of("--to", racks.toString()));
        }
        if (replicas != null) {
            words.addAll(List.of("--min-insync-replicas", replicas.toString()));
        }
        words.addAll(List.of("--for", period));
        words.addAll(reason.startsWith("-") ? List.of("--reason=" + reason) : List.of("--reason", reason));
        if (byName) {
            return output.command("degrade", words, topics.stream().map(Topic::name).toList());
        }
        words.add(0, "--affected");
        return output.command("degrade", words, List.of());
    }
}
