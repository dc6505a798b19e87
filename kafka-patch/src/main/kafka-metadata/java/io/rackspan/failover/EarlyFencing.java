// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import io.rackspan.config.FailoverTimes;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Picks the silent brokers that may be fenced before their sessions expire, and limits how often that happens. */
public final class EarlyFencing {

    /** After one rack, no other is fenced early for this long. Failures that spread are more likely an overload. */
    static final long RACK_PAUSE_MS = 60_000;

    /** A broker that returns without a restart had only paused. It is not fenced early again for this long. */
    static final long BROKER_PAUSE_MS = 600_000;

    /** A former leader stays in the list of brokers for this long. */
    public static final long LEADER_DELAY_MS = FailoverTimes.LISTED_MS;

    private record Decision(long brokerEpoch, String rack, long atMs, long fenceAtMs) { }

    private final Map<Integer, Decision> decisions = new HashMap<>();

    /** The confirmed suspects that the limits allow. There are none if brokers of several racks are not heard. */
    public List<Integer> candidates(Reachability view, long nowMs) {
        List<Integer> suspects = view.suspects();
        if (!view.settings().fencesEarly() || suspects.stream().map(view::rack).distinct().count() != 1) {
            return List.of();
        }
        return suspects.stream().filter(view::isConfirmedSilent)
            .filter(suspect -> isAllowed(suspect, view.brokers().get(suspect), nowMs)).toList();
    }

    /** Notes that the controller acts on a candidate. Returns true the first time in this period of silence. */
    public boolean begin(int suspect, boolean isLeader, Reachability view, long nowMs) {
        Reachability.Broker broker = view.brokers().get(suspect);
        if (isUnderWay(suspect, broker, nowMs)) {
            return false;
        }
        long fenceAtMs = isLeader ? nowMs + LEADER_DELAY_MS : nowMs;
        decisions.put(suspect, new Decision(broker.epoch(), broker.rack(), nowMs, fenceAtMs));
        return true;
    }

    /** True once a candidate, for which {@link #begin} has been called, is to be fenced. */
    public boolean isDue(int suspect, long nowMs) {
        return nowMs >= decisions.get(suspect).fenceAtMs;
    }

    /** True if {@link #begin} has been called in this period of silence. */
    public boolean isUnderWay(int suspect, Reachability.Broker broker, long nowMs) {
        Decision last = decisions.get(suspect);
        return last != null && last.brokerEpoch == broker.epoch() && nowMs - last.atMs < broker.silentMs();
    }

    /** Notes that the controller fences a broker for a hung disk, unless the limits forbid it. */
    public boolean tryBegin(int broker, long brokerEpoch, String rack, long nowMs) {
        boolean isAllowed = isWithinLimits(broker, brokerEpoch, rack, nowMs);
        if (isAllowed) {
            decisions.put(broker, new Decision(brokerEpoch, rack, nowMs, nowMs));
        }
        return isAllowed;
    }

    private boolean isAllowed(int suspect, Reachability.Broker broker, long nowMs) {
        return isUnderWay(suspect, broker, nowMs) || isWithinLimits(suspect, broker.epoch(), broker.rack(), nowMs);
    }

    private boolean isWithinLimits(int broker, long brokerEpoch, String rack, long nowMs) {
        Decision last = decisions.get(broker);
        boolean hasPaused = last != null && last.brokerEpoch == brokerEpoch && nowMs - last.atMs < BROKER_PAUSE_MS;
        return !hasPaused && decisions.values().stream()
            .noneMatch(other -> !other.rack.equals(rack) && nowMs - other.atMs < RACK_PAUSE_MS);
    }
}
