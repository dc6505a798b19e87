// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.move.Volume.Directory;

import org.apache.kafka.common.TopicPartition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Chooses the log directories of new replicas, and counts the bytes that moves add to each volume and free on it. */
final class Space {

    /** A volume with the effect of the running and the planned moves. */
    static final class Disk {
        final int broker;
        final Volume volume;
        long freed;
        int replicas;
        private long added;

        private Disk(int broker, Volume volume) {
            this.broker = broker;
            this.volume = volume;
        }

        boolean isRelieved() {
            return freed >= volume.shortage();
        }
    }

    /** A directory that is not cordoned. */
    static final class Slot {
        final Disk disk;
        final String path;
        private int replicas;

        private Slot(Disk disk, Directory directory) {
            this.disk = disk;
            path = directory.path();
            replicas = directory.sizes().size();
        }

        boolean fits(long size) {
            return disk.volume.room() > 0 && disk.added + size <= disk.volume.room();
        }

        boolean fitsWithMargin(long size) {
            return fits(size) && disk.added + size <= disk.volume.slack();
        }

        /** @param sign 1 to add a replica, and -1 to take it back */
        void count(long size, int sign) {
            disk.added += sign * size;
            replicas += sign;
        }
    }

    private final Map<Integer, List<Disk>> disks = new HashMap<>();
    private final Map<Integer, List<Slot>> slots = new HashMap<>();

    /** The bytes of the running copies whose directory is not known yet, by broker. */
    private final Map<Integer, Long> unplaced = new HashMap<>();

    Space(Inventory inventory) {
        for (int broker : inventory.view().brokers().keySet()) {
            disks.put(broker, new ArrayList<>());
            slots.put(broker, new ArrayList<>());
            for (Volume volume : inventory.storageOf(broker).volumes()) {
                Disk disk = new Disk(broker, volume);
                disks.get(broker).add(disk);
                for (Directory directory : volume.directories()) {
                    disk.replicas += directory.sizes().size();
                    if (!directory.isCordoned()) {
                        slots.get(broker).add(new Slot(disk, directory));
                    }
                }
            }
        }
        for (TopicPartition id : inventory.running().keySet()) {
            Partition partition = inventory.partition(id);
            if (partition != null) {
                partition.adding().stream().filter(disks::containsKey).forEach(broker ->
                    addRunning(id, broker, inventory.size(id, partition.replicas()) - inventory.size(id, broker)));
            }
        }
    }

    private void addRunning(TopicPartition id, int broker, long missing) {
        Disk disk = disks(broker).size() == 1 ? disks(broker).get(0) : diskOf(id, broker);
        if (disk == null) {
            unplaced.merge(broker, missing, Long::sum);
        } else {
            disk.added += missing;
        }
    }

    List<Disk> disks(int broker) {
        return disks.getOrDefault(broker, List.of());
    }

    List<Slot> slots(int broker) {
        return slots.getOrDefault(broker, List.of());
    }

    /** Returns null if the broker does not report this replica. */
    Disk diskOf(TopicPartition id, int broker) {
        return disks(broker).stream().filter(disk -> disk.volume.holds(id)).findFirst().orElse(null);
    }

    /**
     * The directory for a new replica, or null if none has room. It is the one with the most room for each of its
     * replicas, so equal disks share the partitions evenly, as in Kafka, and a small disk gets few.
     */
    Slot choose(int broker, long size) {
        return slots(broker).stream().filter(slot -> slot.fits(size))
            .max(Comparator.<Slot, Boolean>comparing(slot -> slot.fitsWithMargin(size)).thenComparingDouble(
                slot -> (slot.disk.volume.room() - slot.disk.added) / (slot.replicas + 1.0))).orElse(null);
    }

    /** The planned directory if it still has room, or else another one, or null. */
    Slot choose(int broker, long size, String planned) {
        return slots(broker).stream().filter(slot -> slot.path.equals(planned) && slot.fits(size)).findFirst()
            .orElseGet(() -> choose(broker, size));
    }

    /** True if a copy fits even if the broker's volumes of equal size are in truth one. Otherwise it has to wait. */
    boolean isClear(Slot slot, long size) {
        Volume volume = slot.disk.volume;
        return size + unplaced.getOrDefault(slot.disk.broker, 0L) + disks(slot.disk.broker).stream()
            .filter(disk -> disk.volume.totalBytes() == volume.totalBytes()).mapToLong(disk -> disk.added).sum()
            <= volume.room();
    }

    /** False if Kafka could not choose another directory anyway. */
    boolean isChoice(Slot slot) {
        return slots(slot.disk.broker).size() > 1;
    }
}
