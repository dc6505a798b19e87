// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Finds the running leaders that too few replicas can reach, and the replicas that could lead instead. */
public final class Isolation {

    /** Two brokers that no longer exchange fetches report nothing about their link, so a cut is remembered. */
    static final long MEMORY_MS = 60_000;

    /** Looking at all partitions of a leader is repeated at this interval, unless the cuts change. */
    static final long REVIEW_MS = 1000;

    /** A replica that could lead, and the replicas that it is expected to reach, itself included. */
    public record Successor(int broker, List<Integer> reached) { }

    private record Cut(int follower, int leader) { }

    private final Map<Cut, Long> lastSeenMs = new HashMap<>();
    private Set<Cut> reviewed = Set.of();
    private long reviewedMs;

    /** Notes the current cuts, and returns the leaders whose partitions are due for a look. */
    public Set<Integer> leadersToReview(Reachability view, long nowMs) {
        Set<Cut> cuts = new HashSet<>();
        view.brokers().forEach((follower, broker) -> broker.contacts().keySet().stream()
            .filter(leader -> view.isCutOff(follower, leader)).forEach(leader -> cuts.add(new Cut(follower, leader))));
        cuts.forEach(cut -> lastSeenMs.put(cut, nowMs));
        lastSeenMs.values().removeIf(seenMs -> nowMs - seenMs >= MEMORY_MS);
        Set<Integer> leaders = new TreeSet<>();
        if (view.settings().handsOver() && (!cuts.equals(reviewed) || nowMs - reviewedMs >= REVIEW_MS)) {
            reviewed = cuts;
            reviewedMs = nowMs;
            cuts.forEach(cut -> leaders.add(cut.leader));
        }
        return leaders;
    }

    /**
     * The replicas that could meet the minimums where the leader cannot, in the order of the assignment. Whether one of
     * them has every acknowledged record is left to the election.
     *
     * @param replicas the partition's replicas whose brokers are not fenced and whose logs are online
     */
    public List<Successor> successors(Reachability view, int leader, List<Integer> replicas,
                                      Predicate<List<Integer>> meetsMinimums) {
        if (meetsMinimums.test(replicas.stream().filter(replica -> !view.isCutOff(replica, leader)).toList())) {
            return List.of();
        }
        return replicas.stream().filter(replica -> view.isCutOff(replica, leader))
            .map(next -> new Successor(next,
                replicas.stream().filter(other -> other == next || mayReach(view, next, other, leader)).toList()))
            .filter(successor -> meetsMinimums.test(successor.reached)).toList();
    }

    /** Without evidence, a broker in the leader's rack is taken to be cut off too, and any other to be reachable. */
    private boolean mayReach(Reachability view, int successor, int other, int leader) {
        if (other == leader || !view.isHeard(other)) {
            return false;
        }
        boolean wasCut = lastSeenMs.containsKey(new Cut(other, successor))
            || lastSeenMs.containsKey(new Cut(successor, other));
        return view.hears(successor, other)
            || !wasCut && !view.misses(successor, other) && !view.rack(other).equals(view.rack(leader));
    }
}
