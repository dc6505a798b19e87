// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.List;

/** The steps in which a broker ends uncleanly or loses data. {@link FaultBudget} is told of each. */
final class Faults {

    private final World world;

    Faults(World world) {
        this.world = world;
    }

    /** The process ends, and the operating system keeps what it has written. */
    String kill(Broker broker) {
        if (!broker.isRunning()) {
            return null;
        }
        broker.end();
        broker.replicas.forEach(replica -> replica.set.budget.crashed(broker.id, false));
        return broker.id + " is killed";
    }

    /** All processes in the broker's rack end. */
    String killRack(Broker broker) {
        List<Broker> running = inRackOf(broker).stream().filter(Broker::isRunning).toList();
        running.forEach(this::kill);
        return running.isEmpty() ? null : ids(running) + " are killed";
    }

    String cutPower(Broker broker, int choice) {
        return cutPower(List.of(broker), choice);
    }

    String cutRackPower(Broker broker, int choice) {
        return cutPower(inRackOf(broker), choice);
    }

    String cutAllPower(int choice) {
        return cutPower(world.brokers, choice);
    }

    /** A broker that was killed before loses its page cache, too; one that was shut down cleanly loses nothing. */
    private String cutPower(List<Broker> brokers, int choice) {
        List<Broker> hit = brokers.stream().filter(broker -> broker.directory.cleanEpoch() < 0).toList();
        for (Broker broker : hit) {
            broker.end();
            broker.directory.losePower();
            tear(broker, choice);
        }
        return hit.isEmpty() ? null : ids(hit) + " lose their power";
    }

    String failDisk(Broker broker, int choice) {
        if (!broker.isRunning() || broker.directory.hasFailed()) {
            return null;
        }
        tear(broker, choice);
        broker.failDisk();
        return "the disk of " + broker.id + " fails";
    }

    /** The broker ends if it runs, and will start with an empty disk. */
    String replaceDisk(Broker broker, int choice) {
        boolean keepsId = choice % 4 == 3;
        broker.end();
        broker.directory.replace(keepsId);
        for (HostedReplica replica : broker.replicas) {
            replica.set.budget.crashed(broker.id, !replica.disk.entries.isEmpty());
            replica.disk.wipe();
        }
        return broker.id + " is down and gets an empty disk" + (keepsId ? " with the old directory id" : "");
    }

    private static void tear(Broker broker, int choice) {
        for (HostedReplica replica : broker.replicas) {
            replica.set.budget.torn(broker.id, replica.disk.tear(choice));
        }
    }

    private List<Broker> inRackOf(Broker broker) {
        return world.brokers.stream().filter(other -> other.place.equals(broker.place)).toList();
    }

    private static List<Integer> ids(List<Broker> brokers) {
        return brokers.stream().map(broker -> broker.id).toList();
    }
}
