// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.raft.ReplicaKey;

import io.rackspan.controllers.QuorumHealth;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Schedules the checks of the voters' addresses and keeps their results. A voter that has just stopped fails a check
 * too, so a fault counts only when it has lasted for longer than the voter would need to count as down.
 */
final class AddressFaults {

    /** Each check is a line in the voter's log. */
    static final long RECHECK_MS = 60_000;
    static final long CONFIRM_MS = QuorumHealth.SILENT_MS + 2_000;

    private static final Logger LOG = LoggerFactory.getLogger(AddressFaults.class);

    /** @param sinceMs the time of the latest success, or of the first of the failures since */
    private record Result(InetSocketAddress address, boolean hasFailed, long sinceMs) { }

    private final Time time;
    private final Map<ReplicaKey, Result> results = new HashMap<>();
    private volatile Map<Integer, String> confirmed = Map.of();

    AddressFaults(Time time) {
        this.time = time;
    }

    /** The faults by voter. Any thread may call this. */
    Map<Integer, String> confirmed() {
        return confirmed;
    }

    /** Checks the running voters that are due, and forgets all other voters. */
    void update(Map<ReplicaKey, InetSocketAddress> running, Function<ReplicaKey, Optional<String>> check) {
        long nowMs = time.hiResClockMs();
        results.entrySet().removeIf(old -> !old.getValue().address.equals(running.get(old.getKey()))
            || !old.getValue().hasFailed && nowMs - old.getValue().sinceMs >= RECHECK_MS);
        Map<Integer, String> found = new HashMap<>();
        running.forEach((voter, address) -> {
            Result old = results.get(voter);
            if (old != null && !old.hasFailed) {
                return;
            }
            Optional<String> fault = check.apply(voter);
            if (old == null || fault.isEmpty()) {
                results.put(voter, new Result(address, fault.isPresent(), time.hiResClockMs()));
            } else if (nowMs - old.sinceMs >= CONFIRM_MS) {
                found.put(voter.id(), fault.get());
                if (!confirmed.containsKey(voter.id())) {
                    LOG.warn("{} Correct its advertised.listeners or the network.", fault.get());
                }
            }
        });
        confirmed = Map.copyOf(found);
    }
}
