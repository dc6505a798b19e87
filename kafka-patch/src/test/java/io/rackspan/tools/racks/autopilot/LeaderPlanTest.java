// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.drain.DrainPlan.Step;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class LeaderPlanTest {

    private static final int TOPICS = 200;
    private static final int PARTITIONS = 100;

    private final Map<TopicPartition, List<Integer>> orders = new HashMap<>();
    private final Random random = new Random(1);

    /** Two of the three brokers of each rack, in any order. */
    private List<Integer> randomOrder(TopicPartition id) {
        List<Integer> replicas = new ArrayList<>(List.of(1, 2, 3, 4, 5, 6));
        replicas.removeAll(List.of(1 + random.nextInt(3), 4 + random.nextInt(3)));
        Collections.shuffle(replicas, random);
        return replicas;
    }

    private Topic topic(String name) {
        return new Topic(name, Map.of(), IntStream.range(0, PARTITIONS).mapToObj(index -> {
            List<Integer> order = orders.computeIfAbsent(new TopicPartition(name, index), this::randomOrder);
            return new Partition(index, order.get(0), order, order, List.of(), List.of());
        }).toList());
    }

    private List<Step> plan() {
        SortedMap<String, LeaderPlan.Goal> goals = new TreeMap<>();
        IntStream.range(0, TOPICS).forEach(i -> goals.put("t" + i, new LeaderPlan.Goal(List.of("b", "a"), 1, false)));
        ClusterView view = Views.of("aaabbb", goals.keySet().stream().map(this::topic).toArray(Topic[]::new));
        return new LeaderPlan().steps(view, goals, Set.of(), Set.of(), Set.of(), 0);
    }

    @Test
    void onePlanBalancesALargeClusterAndTheNextChangesNothing() {
        plan().forEach(step ->
            assertEquals(Set.copyOf(orders.put(step.id(), step.wanted())), Set.copyOf(step.wanted())));
        for (int broker : List.of(4, 5, 6)) {
            long led = orders.values().stream().filter(order -> order.get(0) == broker).count();
            assertEquals(TOPICS * PARTITIONS / 3.0, led, 1);
        }
        assertEquals(List.of(), plan());
    }
}
