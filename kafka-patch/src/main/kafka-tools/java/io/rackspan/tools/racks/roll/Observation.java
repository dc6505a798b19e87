// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.Access;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * One reading of the cluster.
 *
 * @param view   a voter is alive in it only if it has caught up within {@link #CAUGHT_UP_MS}
 * @param silent the unfenced brokers that did not respond
 */
record Observation(ClusterView view, SortedMap<Integer, Member> members, int activeController, List<Integer> silent,
                   Access access) {

    /** Voters fetch twice a second, and are known to have caught up one fetch later. */
    static final long CAUGHT_UP_MS = 2_500;

    /** Why a node cannot be counted on, as the end of a sentence about it; null if it runs. */
    String trouble(int id) {
        Member member = members.get(id);
        if (member == null) {
            return "is not registered";
        }
        if (member.isBroker() && !view.isAlive(id)) {
            return "is fenced";
        }
        if (silent.contains(id)) {
            return "does not respond";
        }
        boolean lags = view.voters().stream().anyMatch(voter -> voter.id() == id && !voter.alive());
        return lags ? "does not follow the active controller" : null;
    }

    /** The partitions in which this broker has a replica that is not in sync, except those that it is still copying. */
    SortedSet<String> outOfSync(int id) {
        SortedSet<String> found = new TreeSet<>();
        view.topics().values().forEach(topic -> topic.partitions().stream()
            .filter(each -> each.replicas().contains(id) && !each.isr().contains(id) && !each.adding().contains(id))
            .forEach(each -> found.add(topic.name() + "-" + each.index())));
        return found;
    }
}
