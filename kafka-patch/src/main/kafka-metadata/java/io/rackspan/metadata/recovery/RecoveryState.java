// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import org.apache.kafka.common.protocol.Message;

import io.rackspan.protocol.TaggedField;

import java.util.ArrayList;
import java.util.List;

/**
 * What the controller remembers about a protected partition in order to elect a complete replica. It is a tagged field
 * of the partition's metadata records.
 *
 * <p>Suspects, reports and the hand-over request are valid in one leader epoch only. Every election therefore voids
 * them, also an election by a controller of an older build, which does not maintain this field.
 *
 * @param pinnedRacks     the highest min.insync.racks that was lowered, which older records keep; 1 if a degrade
 *                        lowered only min.insync.replicas, or if an older build has pinned it; else 0
 * @param departures      the assigned replicas that once had every acknowledged record and may not have now
 * @param leaderEpoch     the leader epoch of the suspects, the reports and the hand-over request
 * @param reports         the logs of the replicas, while the partition has no leader
 * @param handOverRequest the partition epoch at which a preferred election was last requested, or {@link #NO_REQUEST}
 * @param deleted         the deletion that every new leader repeats
 */
public record RecoveryState(int pinnedRacks, List<Departure> departures, int leaderEpoch, List<LogReport> reports,
                            int handOverRequest, DeletedRecords deleted) {

    public static final int NO_REQUEST = -1;

    /** The state of a partition that has no such field. */
    public static final RecoveryState NONE = new RecoveryState(0, List.of(), 0, List.of(), NO_REQUEST);

    private static final TaggedField FIELD = new TaggedField(10_002);

    /** Drops a leader epoch that nothing depends on, so that an election alone does not change the state. */
    public RecoveryState {
        departures = List.copyOf(departures);
        reports = List.copyOf(reports);
        if (reports.isEmpty() && handOverRequest == NO_REQUEST && departures.stream().noneMatch(Departure::suspect)) {
            leaderEpoch = 0;
        }
    }

    public RecoveryState(int pinnedRacks, List<Departure> departures, int leaderEpoch, List<LogReport> reports,
                         int handOverRequest) {
        this(pinnedRacks, departures, leaderEpoch, reports, handOverRequest, DeletedRecords.NONE);
    }

    public boolean isEmpty() {
        return equals(NONE);
    }

    /** The part of this state that is valid in a leader epoch. */
    public RecoveryState at(int epoch) {
        if (epoch == leaderEpoch || this == NONE) {
            return this;
        }
        return new RecoveryState(pinnedRacks, departures.stream().map(Departure::withoutSuspicion).toList(), epoch,
            List.of(), NO_REQUEST, deleted);
    }

    /** True if the partition stays protected whatever its min.insync.racks is now. */
    public boolean pinned() {
        return pinnedRacks > 0;
    }

    public RecoveryState withPin(int racks) {
        return new RecoveryState(racks, departures, leaderEpoch, reports, handOverRequest, deleted);
    }

    RecoveryState withDeleted(DeletedRecords next) {
        return new RecoveryState(pinnedRacks, departures, leaderEpoch, reports, handOverRequest, next);
    }

    RecoveryState withReport(int epoch, LogReport report) {
        RecoveryState valid = at(epoch);
        List<LogReport> all = new ArrayList<>(valid.reports);
        all.removeIf(other -> other.replica() == report.replica());
        all.add(report);
        return new RecoveryState(pinnedRacks, valid.departures, epoch, all, valid.handOverRequest, deleted);
    }

    RecoveryState withHandOverRequest(int epoch, int partitionEpoch) {
        RecoveryState valid = at(epoch);
        return new RecoveryState(pinnedRacks, valid.departures, epoch, valid.reports, partitionEpoch, deleted);
    }

    /** The departure of a replica, or null. */
    Departure departure(int replica) {
        return departures.stream().filter(departure -> departure.replica() == replica).findFirst().orElse(null);
    }

    /** The state in a metadata record, or {@code otherwise} if the record has none. */
    public static RecoveryState in(Message record, RecoveryState otherwise) {
        return FIELD.read(record, otherwise, in -> new RecoveryState(in.readInt(),
            TaggedField.readList(in, Departure::read), in.readInt(), TaggedField.readList(in, LogReport::read),
            in.readInt(), DeletedRecords.readAppended(in)));
    }

    /** Adds the field to a record that describes a whole partition, unless this state is empty. */
    public void into(Message record) {
        if (!isEmpty()) {
            intoChange(record);
        }
    }

    static void removeFrom(Message record) {
        FIELD.remove(record);
    }

    /** Adds the field to a change record, also if this state is empty, and returns the record. */
    public <M extends Message> M intoChange(M record) {
        FIELD.write(record, this, (state, out) -> {
            out.writeInt(pinnedRacks);
            TaggedField.writeList(out, departures, Departure::write);
            out.writeInt(leaderEpoch);
            TaggedField.writeList(out, reports, LogReport::write);
            out.writeInt(handOverRequest);
            deleted.append(out);
        });
        return record;
    }
}
