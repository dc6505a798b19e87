// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controllers;

import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of the controller quorum, from which both the metrics and the warnings of kafka-racks.sh follow.
 *
 * @param down           the voters that do not fetch
 * @param lagging        the voters that fetch, but do not catch up
 * @param observers      the running controllers that are not voters
 * @param wrongAddresses by voter, why its address does not reach it
 * @param racks          the racks that controllers have reported
 * @param rivals         a sentence for each leader of another quorum
 * @param allowsUnclean  true if the active controller's default allows unclean elections
 */
public record QuorumHealth(List<Integer> voters, List<Integer> down, List<Integer> lagging, List<Integer> observers,
                           SortedMap<Integer, String> wrongAddresses, Map<Integer, String> racks, List<String> rivals,
                           boolean allowsUnclean) {

    public static final QuorumHealth UNKNOWN =
        new QuorumHealth(List.of(), List.of(), List.of(), List.of(), new TreeMap<>(), Map.of(), List.of(), false);

    /** Controllers fetch twice a second. */
    public static final long SILENT_MS = 5_000;
    public static final long BEHIND_MS = 10_000;

    /** Evaluates a response of the active controller, which has no reports if that runs an earlier build. */
    public static QuorumHealth of(DescribeQuorumResponseData response) {
        if (response.topics().isEmpty() || response.topics().get(0).partitions().get(0).errorCode() != 0) {
            return UNKNOWN;
        }
        var quorum = response.topics().get(0).partitions().get(0);
        long nowMs = quorum.currentVoters().stream().mapToLong(ReplicaState::lastFetchTimestamp).max().orElse(0);
        List<Integer> down = new ArrayList<>();
        List<Integer> lagging = new ArrayList<>();
        for (ReplicaState voter : quorum.currentVoters()) {
            if (nowMs - voter.lastFetchTimestamp() >= SILENT_MS) {
                down.add(voter.replicaId());
            } else if (voter.logEndOffset() < quorum.highWatermark()
                    && nowMs - voter.lastCaughtUpTimestamp() >= BEHIND_MS) {
                lagging.add(voter.replicaId());
            }
        }
        List<Integer> voters = quorum.currentVoters().stream().map(ReplicaState::replicaId).sorted().toList();
        List<Integer> observers = new ArrayList<>();
        SortedMap<Integer, String> wrongAddresses = new TreeMap<>();
        Map<Integer, String> racks = new TreeMap<>();
        for (ControllerReport report : ControllerReport.in(response)) {
            // After a disk replacement, the id is both that of the lost voter and that of an observer.
            if ((!voters.contains(report.id()) || down.contains(report.id())) && quorum.observers().stream().anyMatch(
                    each -> each.replicaId() == report.id() && nowMs - each.lastFetchTimestamp() < SILENT_MS)) {
                observers.add(report.id());
            }
            if (!report.wrongAddress().isEmpty() && !down.contains(report.id())) {
                wrongAddresses.put(report.id(), report.wrongAddress());
            }
            if (!report.rack().isBlank()) {
                racks.put(report.id(), report.rack());
            }
        }
        return new QuorumHealth(voters, sorted(down), sorted(lagging), sorted(observers), wrongAddresses, racks,
            RivalLeaders.in(response), UncleanDefault.isIn(response));
    }

    private static List<Integer> sorted(List<Integer> ids) {
        return ids.stream().sorted().toList();
    }

    /** True if a majority is left after the loss of any running voter. */
    public boolean survivesOneLoss() {
        return voters.size() - down.size() - 1 > voters.size() / 2;
    }

    /**
     * The racks with several voters without which the others are no majority, and those voters.
     *
     * @param known       the rack of each voter that has one
     * @param brokerRacks the number of racks with brokers. A cluster in one rack is not meant to survive its loss.
     */
    public SortedMap<String, List<Integer>> crowdedRacks(Map<Integer, String> known, long brokerRacks) {
        SortedMap<String, List<Integer>> byRack = new TreeMap<>();
        voters.stream().filter(id -> brokerRacks > 1 && known.containsKey(id))
            .forEach(id -> byRack.computeIfAbsent(known.get(id), __ -> new ArrayList<>()).add(id));
        byRack.values().removeIf(ids -> ids.size() < 2 || voters.size() - ids.size() > voters.size() / 2);
        return byRack;
    }
}
