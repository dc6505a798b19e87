// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * The last moment at which the controller knew that a replica had every acknowledged record.
 *
 * @param replica        the broker id
 * @param leaderEpoch    the leader epoch at that moment
 * @param partitionEpoch the partition epoch at that moment, which orders the departures of one partition
 * @param brokerEpoch    the replica's broker epoch at that moment, or {@link #LOG_LOST}
 * @param suspect        true if the partition has had no leader since, so the replica is complete unless it lost data
 */
public record Departure(int replica, int leaderEpoch, int partitionEpoch, long brokerEpoch, boolean suspect) {

    /** In place of a broker epoch: the log of that moment is gone, whatever the broker can prove about its disks. */
    public static final long LOG_LOST = -1;

    /** True if the broker has lost no data since this departure. */
    boolean isIntact(LogReport report) {
        return brokerEpoch != LOG_LOST && report.intactSince() <= brokerEpoch;
    }

    Departure withoutSuspicion() {
        return new Departure(replica, leaderEpoch, partitionEpoch, brokerEpoch, false);
    }

    Departure withLogLost() {
        return new Departure(replica, leaderEpoch, partitionEpoch, LOG_LOST, false);
    }

    void write(DataOutput out) throws IOException {
        out.writeInt(replica);
        out.writeInt(leaderEpoch);
        out.writeInt(partitionEpoch);
        out.writeLong(brokerEpoch);
        out.writeBoolean(suspect);
    }

    static Departure read(DataInput in) throws IOException {
        return new Departure(in.readInt(), in.readInt(), in.readInt(), in.readLong(), in.readBoolean());
    }
}
