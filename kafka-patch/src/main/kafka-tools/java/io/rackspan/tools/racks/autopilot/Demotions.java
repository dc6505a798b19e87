// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Recognizes the brokers that another tool has demoted. Such tools leave no mark: they move the broker to the end of
 * each replica list. An autopilot keeps the replicas of the leader's rack together, so it never makes that order.
 */
final class Demotions {

    /** Below 100, so that a topic that was created after the demotion does not end it. */
    private static final int MIN_PERCENT = 90;

    /** A single list can have that order by chance. */
    private static final int MIN_PARTITIONS = 2;

    private Demotions() {
    }

    /** The brokers that are last, behind another rack, in nearly all partitions that they could lead in their rack. */
    static SortedSet<Integer> in(ClusterView view, Collection<String> topics) {
        Map<Integer, Integer> shared = new HashMap<>();
        Map<Integer, Integer> last = new HashMap<>();
        for (String topic : topics) {
            for (Partition partition : view.topics().get(topic).partitions()) {
                List<Integer> order = partition.replicas();
                String rack = view.rackOf(order.get(0));
                List<Integer> mates = order.stream().filter(each -> Objects.equals(rack, view.rackOf(each))).toList();
                if (mates.size() > 1 && mates.size() < order.size()) {
                    mates.forEach(broker -> shared.merge(broker, 1, Integer::sum));
                    int tail = order.get(order.size() - 1);
                    if (mates.contains(tail)) {
                        last.merge(tail, 1, Integer::sum);
                    }
                }
            }
        }
        SortedSet<Integer> demoted = new TreeSet<>();
        last.forEach((broker, count) -> {
            if (count >= MIN_PARTITIONS && 100L * count >= (long) MIN_PERCENT * shared.get(broker)) {
                demoted.add(broker);
            }
        });
        return demoted;
    }
}
