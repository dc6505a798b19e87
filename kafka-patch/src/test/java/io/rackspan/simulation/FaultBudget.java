// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.metadata.PartitionRegistration;

import java.util.ArrayList;
import java.util.List;

/**
 * Decides whether the faults so far are within the promise of a record. It never prevents a fault. Faults count from
 * the append of the record, or from the last moment at which every replica had everything. A record must survive
 * <ul>
 * <li>any number of process crashes, if no broker loses data;
 * <li>any faults of fewer brokers than min.insync.replicas, as on stock Kafka;
 * <li>if it was committed while the partition was protected: any number of process crashes together with data loss in
 * fewer racks than were required then, or on fewer brokers than min.insync.replicas.
 * </ul>
 * While every broker has flushed the topic, the loss of unflushed records counts as a process crash.
 * A later change of min.insync.racks does not weaken the promise. For min.insync.replicas the lowest value since the
 * append counts. Neither minimum counts for more than the assignment can meet. A broker that was in several racks
 * counts for each.
 */
final class FaultBudget {

    /** The minimums under which a record was committed, and whether the partition was protected, as from level 1. */
    record Terms(int replicas, int racks, boolean isProtected) {

        static final Terms WEAKEST = new Terms(1, 1, false);

        Terms min(Terms other) {
            return new Terms(Math.min(replicas, other.replicas), Math.min(racks, other.racks),
                isProtected && other.isProtected);
        }

        Terms max(Terms other) {
            return new Terms(Math.max(replicas, other.replicas), Math.max(racks, other.racks),
                isProtected || other.isProtected);
        }
    }

    /** What has happened since some moment. Brokers and racks are bit masks. */
    static final class Window {
        private int generation;
        private int crashed;
        private int lost;
        private int torn;
        private boolean isFlushed = true;
        private int[] racksOfBroker;
        private int minReplicas = Integer.MAX_VALUE;
        private int minRacks = Integer.MAX_VALUE;
    }

    private final World world;
    private final ReplicaSet set;
    /** The first one began when the partition was last complete, and stands for all earlier ones. */
    private final List<Window> windows = new ArrayList<>();
    private int generation = 0;
    private PartitionRegistration noted;
    private Settings notedSettings;

    FaultBudget(World world, ReplicaSet set) {
        this.world = world;
        this.set = set;
    }

    /** Every replica has everything: earlier faults no longer count. */
    void complete() {
        generation++;
        windows.clear();
        open();
    }

    /** A window that begins now. */
    Window open() {
        Window window = new Window();
        window.generation = generation;
        window.racksOfBroker = new int[world.brokers.size()];
        windows.add(window);
        note(window);
        return window;
    }

    /** Notes the present assignment and min.insync.replicas, if they have changed. */
    void noteAssignment() {
        if (noted != set.registration() || notedSettings != world.settings) {
            noted = set.registration();
            notedSettings = world.settings;
            noteRacks();
        }
    }

    /** Notes where the brokers are now. */
    void noteRacks() {
        windows.forEach(this::note);
    }

    /** A running broker does not flush the topic. */
    void noteUnflushed() {
        windows.forEach(window -> window.isFlushed = false);
    }

    private void note(Window window) {
        for (Broker broker : world.brokers) {
            window.isFlushed &= !broker.isRunning() || broker.flushes();
            window.racksOfBroker[broker.id - 1] |= broker.placeBit();
        }
        PartitionRegistration now = set.registration();
        note(window, now.replicas, now.addingReplicas);
        note(window, now.replicas, now.removingReplicas);
    }

    private void note(Window window, int[] replicas, int[] without) {
        int brokers = mask(replicas) & ~mask(without);
        int racks = 0;
        for (int id : replicas) {
            racks |= (brokers >> id & 1) == 0 ? 0 : world.broker(id).placeBit();
        }
        window.minReplicas = Math.min(window.minReplicas,
            Math.min(world.settings.minReplicas(), Integer.bitCount(brokers)));
        window.minRacks = Math.min(window.minRacks, Integer.bitCount(racks));
    }

    private static int mask(int[] brokers) {
        int mask = 0;
        for (int id : brokers) {
            mask |= 1 << id;
        }
        return mask;
    }

    /** At level 0 a lowered minimum clears the eligible replicas, which may leave a single complete replica. */
    void eligibleCleared() {
        windows.forEach(window -> window.minReplicas = 1);
    }

    /** @param lostData true if records of this partition are gone from the broker's disk */
    void crashed(int broker, boolean lostData) {
        for (Window window : windows) {
            window.crashed |= 1 << broker;
            window.lost |= lostData ? 1 << broker : 0;
        }
    }

    /** @param lostData true if unflushed records of this partition are gone */
    void torn(int broker, boolean lostData) {
        crashed(broker, false);
        windows.forEach(window -> window.torn |= lostData ? 1 << broker : 0);
    }

    /** True if a record that was appended when the window was opened must survive power cuts. */
    boolean isFlushed(Window appended) {
        return current(appended).isFlushed;
    }

    private Window current(Window appended) {
        return appended.generation == generation ? appended : windows.get(0);
    }

    /** True if a record with these terms, appended when the window was opened, must still exist. */
    boolean covers(Window appended, Terms terms) {
        return covers(appended, terms, 0);
    }

    /** The same if the brokers of this bit mask lost their disks now. */
    boolean covers(Window appended, Terms terms, int alsoLost) {
        Window window = current(appended);
        int replicas = Math.min(terms.replicas, window.minReplicas);
        int lost = window.lost | (window.isFlushed ? 0 : window.torn) | alsoLost;
        if (lost == 0 || Integer.bitCount(window.crashed | lost) < replicas) {
            return true;
        }
        int racks = 0;
        for (int id = 1; id <= window.racksOfBroker.length; id++) {
            racks |= (lost >> id & 1) == 0 ? 0 : window.racksOfBroker[id - 1];
        }
        return terms.isProtected && (Integer.bitCount(lost) < replicas
            || Integer.bitCount(racks) < Math.min(terms.racks, window.minRacks));
    }
}
