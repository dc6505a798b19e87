// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.drain.Drain.Reordering;
import io.rackspan.tools.racks.drain.DrainPlan.Blocker;
import io.rackspan.tools.racks.drain.DrainPlan.Step;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** A cluster of topics with one partition each. It fails the test if a drain moves data or alters a reassignment. */
public final class FakeDrainCluster implements Drain.Cluster {

    public final SortedMap<String, Partition> partitions = new TreeMap<>();
    public final Set<TopicPartition> reassigning = new HashSet<>();
    public final Set<String> rejectedTopics = new HashSet<>();
    public final Set<Integer> unelectable = new HashSet<>();
    public final Set<Integer> marked = new HashSet<>();
    final Set<Integer> forced = new HashSet<>();
    final Set<String> unreplicated = new HashSet<>();
    int refusals;
    int level = 2;
    public int changesUntilInterrupt = Integer.MAX_VALUE;
    boolean seesAllTopics = true;
    Runnable onPause = () -> { };

    public void put(String topic, List<Integer> replicas, Integer... isr) {
        partitions.put(topic, Views.partition(replicas, isr));
    }

    /** The leader and the replicas, such as "2 [2, 1]". */
    public String describe(String topic) {
        return partitions.get(topic).leader() + " " + partitions.get(topic).replicas();
    }

    @Override
    public ClusterView read() {
        return Views.of(level, true, "aabc", List.of(), partitions.entrySet().stream()
            .map(entry -> Views.topic(entry.getKey(), Map.of(), entry.getValue())).toArray(Topic[]::new));
    }

    @Override
    public Set<TopicPartition> reassigning() {
        return reassigning;
    }

    @Override
    public boolean seesAllTopics() {
        return seesAllTopics;
    }

    @Override
    public Reordering reorder(List<Step> steps) throws InterruptedException {
        Reordering result = new Reordering(new HashSet<>(), new HashMap<>());
        for (Step step : steps) {
            Partition now = partitions.get(step.id().topic());
            assertEquals(now.replicas().stream().sorted().toList(), step.wanted().stream().sorted().toList());
            assertFalse(reassigning.contains(step.id()));
            if (rejectedTopics.contains(step.id().topic())) {
                result.rejected().put(step.id(), "strict placement");
            } else {
                change(step.id(), now.leader(), step.wanted());
                result.applied().add(step.id());
            }
        }
        return result;
    }

    @Override
    public Map<TopicPartition, Blocker> elect(Set<TopicPartition> ids) throws InterruptedException {
        Map<TopicPartition, Blocker> failed = new HashMap<>();
        for (TopicPartition id : ids) {
            Partition now = partitions.get(id.topic());
            int preferred = now.replicas().get(0);
            if (unreplicated.contains(id.topic()) && !forced.contains(now.leader())) {
                failed.put(id, Blocker.UNREPLICATED);
                refusals++;
            } else if (now.isr().contains(preferred) && !unelectable.contains(preferred)) {
                change(id, preferred, now.replicas());
            } else {
                failed.put(id, Blocker.NOT_ELECTED);
            }
        }
        return failed;
    }

    private void change(TopicPartition id, int leader, List<Integer> replicas) throws InterruptedException {
        if (changesUntilInterrupt-- == 0) {
            throw new InterruptedException();
        }
        partitions.compute(id.topic(),
            (__, now) -> new Partition(0, leader, replicas, now.isr(), List.of(), List.of()));
    }

    @Override
    public void mark(Set<Integer> brokers, boolean isDrained, boolean isForced) {
        brokers.forEach(isForced ? forced::add : forced::remove);
        brokers.forEach(isDrained ? marked::add : marked::remove);
    }

    @Override
    public void pause() {
        onPause.run();
    }
}
