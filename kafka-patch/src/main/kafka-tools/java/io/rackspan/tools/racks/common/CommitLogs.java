// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.isInternal;

/**
 * The internal topics that hold transactions, offsets and the state of share groups. Their coordinators reject a commit
 * while its partition is in sync in fewer racks than the commit's topics require.
 */
public final class CommitLogs {

    /** A partition of an internal topic, with the racks of its ISR. */
    public record Shortage(Topic log, Partition partition, int inSync, boolean isMisplaced) { }

    private final ClusterView view;
    private final int strictest;
    private final List<Shortage> shortages = new ArrayList<>();

    public CommitLogs(ClusterView view) {
        this(view, List.of());
    }

    /** The state without these brokers. A partition that loses its whole ISR has a worse problem, and is left out. */
    public CommitLogs(ClusterView view, Collection<Integer> lost) {
        this.view = view;
        List<Topic> logs = InternalTopics.NAMES.stream().filter(name -> isInternal(name))
            .filter(view.topics()::containsKey).map(view.topics()::get).toList();
        this.strictest = logs.isEmpty() ? 1 : view.topics().values().stream()
            .filter(topic -> !InternalTopics.contains(topic.name()))
            .mapToInt(topic -> reachable(topic, view.declaredMinRacks(topic))).max().orElse(1);
        for (Topic log : logs) {
            int required = required(log);
            for (Partition partition : log.partitions()) {
                List<Integer> isr = partition.isr().stream().filter(id -> !lost.contains(id)).toList();
                int inSync = Math.max(1, view.span(isr));
                if (partition.leader() >= 0 && !isr.isEmpty() && inSync < required) {
                    shortages.add(new Shortage(log, partition, inSync, view.span(partition.replicas()) <= inSync));
                }
            }
        }
    }

    /** The racks that the strictest commits need in this topic, ignoring degrades; 1 if it holds no commits. */
    public int required(Topic log) {
        return isInternal(log.name()) ? Math.min(strictest, InternalTopics.commitRacksLimit(log.own())) : 1;
    }

    /** The numbers of racks that the commits on some topic need now, so a degrade counts. */
    public NavigableSet<Integer> racksInForce() {
        return view.topics().values().stream().filter(topic -> !InternalTopics.contains(topic.name()))
            .map(topic -> reachable(topic, view.settings(topic).minRacks()))
            .collect(Collectors.toCollection(TreeSet::new));
    }

    /** The partitions that reject some commits, ignoring degrades. */
    public List<Shortage> shortages() {
        return shortages;
    }

    /** The partitions that reject commits on this topic, unless it is degraded. */
    public List<Shortage> blocking(Topic topic) {
        return blocking(topic, view.declaredMinRacks(topic));
    }

    /** The partitions that reject commits on this topic now. */
    public List<Shortage> blockingNow(Topic topic) {
        return blocking(topic, view.settings(topic).minRacks());
    }

    /** Of the internal topics, only the groups' offsets take part in transactions. */
    private List<Shortage> blocking(Topic topic, int minRacks) {
        boolean isOffsets = topic.name().equals(GROUP_METADATA_TOPIC_NAME);
        if (shortages.isEmpty() || InternalTopics.contains(topic.name()) && !isOffsets) {
            return List.of();
        }
        int racks = reachable(topic, minRacks);
        return shortages.stream().filter(shortage -> shortage.inSync < racks
            && (!isOffsets || shortage.log.name().equals(TRANSACTION_STATE_TOPIC_NAME))).toList();
    }

    private int reachable(Topic topic, int minRacks) {
        return minRacks <= 1 ? 1 : Math.min(minRacks,
            topic.partitions().stream().mapToInt(partition -> view.span(partition.replicas())).max().orElse(1));
    }
}
