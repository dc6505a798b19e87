// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.List;

/** All that is broken is repaired, until every replica has everything. */
final class Healing {

    private static final int ROUNDS = 40;
    private static final int MESSAGES = 100;
    /** Heartbeats of each broker that a recovery may take: to be unfenced, to assign its directory, and to report. */
    private static final int HEARTBEATS = 3;

    private Healing() { }

    /** Repairs, and waits for no longer than a healthy cluster takes. Returns true if the cluster is complete. */
    static boolean heal(World world) {
        world.relays.repair();
        world.brokers.forEach(broker -> Blackouts.setSlow(broker, false));
        for (Broker broker : world.brokers)
            if (broker.directory.hasFailed() && broker.isRunning())
                broker.stop();
        for (int round = 0; round < ROUNDS; round++) {
            for (Broker broker : world.brokers)
                if (!broker.isRunning() && !broker.start()) {
                    broker.stock = false;
                    broker.rack = broker.place;
                    broker.start();
                }
            heartbeats(world);
            for (int message = 0; message < MESSAGES && world.network.deliver(0) != null; message++)
                world.check();
            for (ReplicaSet set : world.sets)
                for (HostedReplica replica : set.hosted) {
                    replica.fetcher.fetch(1);
                    replica.fetcher.fetch(1);
                    world.check();
                }
            WatchRounds.run(world);
            if (world.isComplete()) {
                world.noteComplete();
                return true;
            }
            if (round % HEARTBEATS == HEARTBEATS - 1 && world.sets.stream().anyMatch(set -> set.registration().leader < 0))
                settle(world);
            world.time.sleep(500);
            world.expire();
        }
        return false;
    }

    private static void heartbeats(World world) {
        world.publishAll();
        for (Broker broker : world.brokers)
            if (broker.isRunning()) {
                broker.catchUp(world.metadata.end());
                broker.assignDirectories();
                broker.heartbeat();
            }
    }

    /** Nothing is started: the sessions of brokers that are down expire, and the others reach the controller. Checks who must have a leader then. */
    static void settle(World world) {
        for (int round = 0; round < HEARTBEATS; round++) {
            for (Broker broker : world.brokers)
                if (!broker.isRunning())
                    world.controller.expireSession(broker.id);
            heartbeats(world);
            world.controller.electPeriodically();
            world.check();
        }
        world.sets.forEach(set -> set.availability.check());
        world.sets.forEach(set -> set.conflicts.resolve());
        world.check();
    }

    /** Brings back the racks and settings of the beginning, and checks that the cluster takes and answers writes. */
    static void checkWritable(World world) {
        settle(world);
        // Cancelled before that it might leave replicas in sync that are lost
        heal(world);
        world.sets.forEach(set -> set.reassign(List.of()));
        heal(world);
        for (Broker broker : world.brokers)
            if (!world.setup.rackOf(broker.id).equals(broker.rack)) {
                if (broker.isRunning())
                    broker.stop();
                broker.rack = world.setup.rackOf(broker.id);
                broker.place = broker.rack;
                world.sets.forEach(set -> set.budget.noteRacks());
            }
        heal(world);
        if (world.degradedFrom() != null)
            world.restore();
        if (!world.set(world.setup.minReplicas(), world.controller.level() == 0 ? 0 : world.setup.minRacks()))
            throw new Violation(Violation.Kind.FAILED, "the minimums of the beginning are refused");
        for (ReplicaSet set : world.sets)
            set.reassign(world.setup.assignments().get(set.index));
        for (ReplicaSet set : world.sets)
            checkWritable(world, set);
    }

    private static void checkWritable(World world, ReplicaSet set) {
        moveTo(world, set, world.setup.assignments().get(set.index), "after all has healed");
        write(world, set, "after all has healed");
        set.hosted.forEach(HostedReplica::checkIsr);
        heal(world);
        set.guarantee.checkSettledLedger();
        world.relays.switchOff(); // The following checks decide which follower gets a record when.
        Draining.check(world, set);
        Stalling.check(world, set);
        for (HostedReplica replica : set.hosted)
            if (!replica.writes.waiting().isEmpty() || replica.endOffsets.isWaiting())
                throw new Violation(Violation.Kind.NOT_ANSWERED, "after all has healed: " + (replica.endOffsets.isWaiting() ? "ListOffsets" : replica.writes.waiting()));
    }

    /** Reassigns the partition, and requires that it comes to an end. */
    static void moveTo(World world, ReplicaSet set, List<Integer> replicas, String when) {
        set.reassign(replicas);
        if (!heal(world))
            throw new Violation(Violation.Kind.NOT_WRITABLE, when + ": " + world.state());
    }

    /** Writes a record, and requires that it is acknowledged. */
    static void write(World world, ReplicaSet set, String when) {
        HostedReplica leader = set.leader();
        int record = world.nextRecord();
        String answer = leader.writes.produce(record, Writes.ALL);
        heal(world);
        if (!set.guarantee.isAcknowledged(record))
            throw new Violation(Violation.Kind.NOT_WRITABLE, "record " + record + " was not acknowledged " + when + ": " + answer + "; " + world.state());
    }
}
