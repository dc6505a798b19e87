// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import io.rackspan.protocol.RecoveryStatus;
import io.rackspan.protocol.RecoveryStatus.Disk;
import io.rackspan.protocol.RecoveryStatus.Replica;

import java.util.Arrays;
import java.util.List;

/** Builds the recovery state of leaderless partitions for tests. */
public final class RecoveryStates {

    private RecoveryStates() {
    }

    public static Replica running(int id, Disk disk, int lastEpoch, long endOffset) {
        return new Replica(id, disk, true, lastEpoch, endOffset);
    }

    public static Replica newDisk(int id) {
        return running(id, Disk.NEW, -1, 0);
    }

    public static Replica absent(int id) {
        return new Replica(id, Disk.ABSENT, false, -1, -1);
    }

    /** A replica that reported its log and stopped afterwards. */
    static Replica stopped(int id, long endOffset) {
        return new Replica(id, Disk.UNCLEAN, false, 4, endOffset);
    }

    /** The controller waits for every replica that is stopped or has not reported. */
    public static RecoveryStatus status(int candidate, List<Integer> complete, Replica... replicas) {
        List<Integer> awaited = Arrays.stream(replicas)
            .filter(replica -> !replica.isAlive() || replica.disk() == Disk.ABSENT).map(Replica::id).toList();
        return new RecoveryStatus(List.of(replicas), candidate, awaited, complete, List.of());
    }
}
