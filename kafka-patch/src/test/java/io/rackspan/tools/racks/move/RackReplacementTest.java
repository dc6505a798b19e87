// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RackReplacementTest {

    private static final Set<Integer> LOST = Set.of(3, 4);
    private static final Partition LED = Views.partition(List.of(3, 1, 4, 2), 1, 2);

    private static Topic topic(String name, Partition partition) {
        return Views.topic(name, Map.of(Views.MIN_RACKS, "2"), partition);
    }

    private static TopicPartition id(String topic) {
        return new TopicPartition(topic, 0);
    }

    @Test
    void newBrokersShareThePlacesOfTheLostOnes() throws UsageException {
        ClusterView view = Views.of("aaBBcc", topic("one", LED), topic("two", LED), topic("copying", LED),
            topic("foreign", LED), topic("elsewhere", Views.partition(List.of(1, 2))),
            topic("offline", new Partition(0, -1, List.of(3, 4), List.of(), List.of(), List.of())));
        RackReplacement plan = RackReplacement.plan(view, LOST, new TreeSet<>(Set.of(5, 6)),
            Map.of(id("copying"), List.of(3, 4), id("foreign"), List.of(3)));
        assertEquals(Map.of(id("one"), List.of(5, 1, 6, 2), id("two"), List.of(6, 1, 5, 2)), plan.moves());
        assertEquals(1, plan.copying());
        assertEquals(Set.of(id("foreign"), id("offline")), plan.blocked().keySet());
    }

    @ParameterizedTest
    @CsvSource({"aaBBc, c, too few running brokers", "aaBBaa, a, fewer than the 2 racks"})
    void aPlanNeverLosesAReplicaOrARack(String racks, String with, String expected) {
        ClusterView view = Views.of(racks, topic("one", LED));
        assertTrue(assertThrows(UsageException.class,
            () -> RackReplacement.plan(view, LOST, view.brokersIn(List.of(with)), Map.of())).getMessage()
            .contains(expected));
    }
}
