// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import io.rackspan.simulation.Step.Kind;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** The steps in which a broker's volume gets a snapshot, and goes back to it. */
final class Rollbacks {

    private static final Set<Kind> REPLACED = Set.of(Kind.NEW_DISK, Kind.POWER_CUT, Kind.KILL);
    private static final int MAX_AGE = 60;

    private record Snapshot(LogDirectory directory, List<Disk> disks) { }

    private final World world;
    private final Map<Integer, Snapshot> snapshots = new HashMap<>();

    Rollbacks(World world) {
        this.world = world;
    }

    /** The same steps with a rollback in place of some faults, each with a snapshot some steps earlier. */
    static List<Step> mixedInto(List<Step> steps, Random random) {
        List<Step> mixed = new ArrayList<>();
        for (Step step : steps) {
            if (REPLACED.contains(step.kind()) && random.nextBoolean()) {
                mixed.add(Math.max(0, mixed.size() - random.nextInt(MAX_AGE)),
                    new Step(Kind.SNAPSHOT, step.broker(), 0));
                mixed.add(new Step(Kind.ROLL_BACK, step.broker(), step.choice()));
            } else {
                mixed.add(step);
            }
        }
        return mixed;
    }

    /** The file system is frozen for it, so it includes what was not flushed. */
    String snapshot(Broker broker) {
        if (broker.directory.hasFailed()) {
            return null;
        }
        snapshots.put(broker.id, new Snapshot(new LogDirectory(broker.id).set(broker.directory),
            broker.replicas.stream().map(replica -> new Disk().set(replica.disk)).toList()));
        return "the volume of " + broker.id + " gets a snapshot";
    }

    /** A broker that runs is killed, or with an odd choice shut down cleanly. */
    String rollBack(Broker broker, int choice) {
        Snapshot snapshot = snapshots.get(broker.id);
        if (snapshot == null) {
            return null;
        }
        if (broker.isRunning() && choice % 2 == 1) {
            broker.stop();
        }
        broker.end();
        broker.directory.rollBack(snapshot.directory, !world.isBroken(Rule.PROOF_OFF_VOLUME));
        for (HostedReplica replica : broker.replicas) {
            Disk older = snapshot.disks.get(replica.set.index);
            replica.set.budget.crashed(broker.id, !older.entries.equals(replica.disk.entries));
            replica.set.guarantee.deletions.rolledBack();
            replica.set.leaderOnlyWrites.rolledBack(broker.id);
            replica.disk.set(older);
        }
        return broker.id + " is down, and its volume goes back to the snapshot";
    }
}
