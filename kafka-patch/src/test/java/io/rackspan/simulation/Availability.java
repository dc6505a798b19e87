// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * When a partition must have a leader without an operator: when all replicas are back without {@link Conflicts}, and,
 * if it is protected, when one replica is back that could have followed the last leader and whose broker has lost
 * nothing since. The second rule lets a degraded site restart alone. With an empty ISR it needs the last leader too, as
 * Kafka does.
 */
final class Availability {

    private final World world;
    private final ReplicaSet set;
    /** The replicas that were electable when there last was a leader, with their broker epochs at that time. */
    private final Map<Integer, Long> electable = new HashMap<>();
    /** The replicas that were assigned to another directory since there last was a leader. */
    private final Set<Integer> directoryAssigned = new HashSet<>();
    private PartitionRegistration noted;
    private int lastLeader;
    private boolean staysProtected = false;

    Availability(World world, ReplicaSet set) {
        this.world = world;
        this.set = set;
    }

    /** Call it after each change of the metadata. */
    void note() {
        PartitionRegistration now = set.registration();
        if (now != noted) {
            for (int id : now.replicas) {
                if (noted != null && Replicas.contains(noted.replicas, id)
                        && !noted.directory(id).equals(now.directory(id))) {
                    directoryAssigned.add(id);
                }
            }
            noted = now;
            if (now.leader >= 0) {
                directoryAssigned.clear();
                electable.clear();
                List<Integer> ids = set.replicas().stream().filter(id -> isElectable(now, id)).toList();
                ids.forEach(id -> electable.put(id, world.controller.registration(id).epoch()));
                lastLeader = now.leader;
            }
            electable.keySet().retainAll(set.replicas());
        }
        staysProtected = (staysProtected || now.leader >= 0) && world.controller.level() > 0;
    }

    private static boolean isElectable(PartitionRegistration now, int id) {
        return now.electable.isEmpty() ? Replicas.contains(now.isr, id) || Replicas.contains(now.elr, id)
            : now.electable.mayLead(id);
    }

    /** Call it when the brokers that run have exchanged heartbeats and the sessions of the others have expired. */
    void check() {
        if (set.registration().leader >= 0 || Reports.awaitFlush(set)) {
            return;
        }
        if (set.replicas().stream().allMatch(this::serves) && hasDefectOfStock()) {
            set.electUncleanly();
        } else if (set.replicas().stream().allMatch(this::serves) && !set.conflicts.exist()) {
            world.violated(Violation.Kind.NO_LEADER, "all replicas of " + set.name + " are back: " + set.state());
        }
        boolean awaitsLastLeader =
            set.registration().isr.length == 0 && set.replicas().contains(lastLeader) && !serves(lastLeader);
        electable.forEach((id, epoch) -> {
            if (staysProtected && !awaitsLastLeader && serves(id) && world.broker(id).directory.isIntactSince(epoch)) {
                world.violated(Violation.Kind.NO_LEADER,
                    "broker " + id + " is back with all that it had of " + set.name + ": " + set.state());
            }
        });
    }

    /**
     * Stock Kafka's elections need an operator when a replica that a reassignment removed at level 0 is still eligible
     * or the last known leader, and when that leader has a new directory beside a stock broker, which reports no log.
     */
    private boolean hasDefectOfStock() {
        PartitionRegistration now = set.registration();
        return !staysProtected && (!set.replicas().containsAll(Replicas.toList(now.elr))
            || !set.replicas().containsAll(Replicas.toList(now.lastKnownElr))
            || now.elr.length == 0 && directoryAssigned.contains(lastLeader)
                && set.replicas().stream().anyMatch(id -> world.broker(id).stock));
    }

    private boolean serves(int id) {
        return set.on(id).isLive();
    }
}
