// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;

/**
 * The work that is left to move all replicas from lost brokers to new ones.
 *
 * @param moves   the reassignments to start
 * @param copying the number of partitions with a lost replica whose reassignment is running
 * @param blocked the reason for each partition that cannot move now
 */
record RackReplacement(Map<TopicPartition, List<Integer>> moves, int copying, Map<TopicPartition, String> blocked) {

    /** @param removing for each running reassignment, the replicas that it removes */
    static RackReplacement plan(ClusterView view, Set<Integer> lost, SortedSet<Integer> fresh,
                                Map<TopicPartition, List<Integer>> removing) throws UsageException {
        Map<Integer, Integer> replicas = new HashMap<>();
        Map<Integer, Integer> leaders = new HashMap<>();
        view.topics().values().forEach(topic -> topic.partitions().forEach(
            partition -> partition.replicas().forEach(replica -> replicas.merge(replica, 1, Integer::sum))));
        Map<TopicPartition, List<Integer>> moves = new LinkedHashMap<>();
        Map<TopicPartition, String> blocked = new LinkedHashMap<>();
        int copying = 0;
        for (Topic topic : view.topics().values()) {
            for (Partition partition : topic.partitions()) {
                TopicPartition id = new TopicPartition(topic.name(), partition.index());
                List<Integer> gone = partition.replicas().stream().filter(lost::contains).toList();
                if (gone.isEmpty()) {
                    continue;
                }
                if (partition.leader() < 0) {
                    blocked.put(id, "there is no leader to copy from; run recover, or delete the topic, which "
                        + "discards the records of all its partitions");
                } else if (!removing.containsKey(id)) {
                    moves.put(id, target(id, partition.replicas(), gone, fresh, replicas, leaders));
                    int required = Math.min(view.declaredMinRacks(topic), view.span(partition.replicas()));
                    if (view.span(moves.get(id)) < required) {
                        throw new UsageException(id + " would be in fewer than the " + required + " racks that its "
                            + "topic requires. Name a rack that has none of its replicas.");
                    }
                } else if (removing.get(id).containsAll(gone)) {
                    copying++;
                } else {
                    blocked.put(id, "another reassignment keeps a lost broker; give it a target without that broker");
                }
            }
        }
        return new RackReplacement(moves, copying, blocked);
    }

    /** Each new replica takes the place of a lost one, so the new rack gets the same share of preferred leaders. */
    private static List<Integer> target(TopicPartition id, List<Integer> current, List<Integer> gone,
                                        SortedSet<Integer> fresh, Map<Integer, Integer> replicas,
                                        Map<Integer, Integer> leaders) throws UsageException {
        List<Integer> target = new ArrayList<>(current);
        for (Integer replica : gone) {
            boolean isFirst = replica.equals(current.get(0));
            int chosen = fresh.stream().filter(broker -> !target.contains(broker))
                .min(Comparator.comparing((Integer broker) -> isFirst ? leaders.getOrDefault(broker, 0) : 0)
                    .thenComparing(broker -> replicas.getOrDefault(broker, 0)))
                .orElseThrow(() -> new UsageException(id + " needs " + Report.count(gone.size(), "new replica")
                    + ", but the new rack has too few running brokers without one. Start more brokers there."));
            target.set(target.indexOf(replica), chosen);
            replicas.merge(chosen, 1, Integer::sum);
            leaders.merge(chosen, isFirst ? 1 : 0, Integer::sum);
        }
        return target;
    }
}
