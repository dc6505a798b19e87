// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.common.protocol.Message;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.EOFException;
import java.io.IOException;
import java.util.List;

/** The logs of a protected partition that has no leader, and what the controller is waiting for. Immutable. */
public final class RecoveryStatus {

    /** The state of a replica's data, relative to the last time that the replica had every acknowledged record. */
    public enum Disk {
        /** The broker has lost nothing since then. The replica may still be behind. */
        INTACT,
        /** The broker restarted and may have lost unflushed records. */
        UNCLEAN,
        /** The broker restarted and the log is empty. */
        NEW,
        /** The replica has not reported its log. */
        ABSENT
    }

    /** One assigned replica. */
    public static final class Replica {

        private final int id;
        private final Disk disk;
        private final boolean alive;
        private final int lastEpoch;
        private final long endOffset;

        public Replica(int id, Disk disk, boolean alive, int lastEpoch, long endOffset) {
            this.id = id;
            this.disk = disk;
            this.alive = alive;
            this.lastEpoch = lastEpoch;
            this.endOffset = endOffset;
        }

        public int id() {
            return id;
        }

        public Disk disk() {
            return disk;
        }

        /** True if the broker is active and the replica's log directory is online. */
        public boolean isAlive() {
            return alive;
        }

        /** The leader epoch of the last record, or -1 if there is no record or no report. */
        public int lastEpoch() {
            return lastEpoch;
        }

        /** The log end offset, or -1 if there is no report. */
        public long endOffset() {
            return endOffset;
        }

        private void write(DataOutput out) throws IOException {
            out.writeInt(id);
            out.writeByte(disk.ordinal());
            out.writeBoolean(alive);
            out.writeInt(lastEpoch);
            out.writeLong(endOffset);
        }

        private static Replica read(DataInput in) throws IOException {
            int id = in.readInt();
            int disk = in.readUnsignedByte();
            if (disk >= Disk.values().length) {
                throw new IOException("Unknown disk state " + disk);
            }
            return new Replica(id, Disk.values()[disk], in.readBoolean(), in.readInt(), in.readLong());
        }
    }

    /** A replica with records that the candidate lacks. */
    public static final class Conflict {

        private final int replica;
        private final long offset;

        public Conflict(int replica, long offset) {
            this.replica = replica;
            this.offset = offset;
        }

        public int replica() {
            return replica;
        }

        /** The first offset at which the two logs are known to differ. */
        public long offset() {
            return offset;
        }

        private void write(DataOutput out) throws IOException {
            out.writeInt(replica);
            out.writeLong(offset);
        }

        /** Brokers before 4.3.1-6 end the field before this list. */
        private static List<Conflict> readAppended(DataInput in) throws IOException {
            try {
                return TaggedField.readList(in, list -> new Conflict(list.readInt(), list.readLong()));
            } catch (EOFException e) {
                return List.of();
            }
        }
    }

    private static final TaggedField FIELD = new TaggedField(10_002);

    private final List<Replica> replicas;
    private final int candidate;
    private final List<Integer> awaited;
    private final List<Integer> complete;
    private final List<Conflict> conflicts;
    private final boolean hasFlushedCopy;

    public RecoveryStatus(List<Replica> replicas, int candidate, List<Integer> awaited, List<Integer> complete,
                          List<Conflict> conflicts) {
        this(replicas, candidate, awaited, complete, conflicts, false);
    }

    private RecoveryStatus(List<Replica> replicas, int candidate, List<Integer> awaited, List<Integer> complete,
                           List<Conflict> conflicts, boolean hasFlushedCopy) {
        this.hasFlushedCopy = hasFlushedCopy;
        this.replicas = List.copyOf(replicas);
        this.candidate = candidate;
        this.awaited = List.copyOf(awaited);
        this.complete = List.copyOf(complete);
        this.conflicts = List.copyOf(conflicts);
    }

    /** The replicas in assignment order. */
    public List<Replica> replicas() {
        return replicas;
    }

    /** The replica with the longest log among the live ones that have reported, or -1 if there is none. */
    public int candidate() {
        return candidate;
    }

    /** The replicas whose return or report the controller is waiting for. */
    public List<Integer> awaited() {
        return awaited;
    }

    /** The replicas that have every acknowledged record. The wait ends when one of them returns with its data. */
    public List<Integer> complete() {
        return complete;
    }

    /** What an election of the candidate discards. Empty unless the controller cannot tell which log is right. */
    public List<Conflict> conflicts() {
        return conflicts;
    }

    /**
     * True if the partition is flushed in more racks than are absent. A running replica then has each record that was
     * acknowledged under its present settings, unless it has lost its disk.
     */
    public boolean hasFlushedCopy() {
        return hasFlushedCopy;
    }

    public RecoveryStatus withFlushedCopy(boolean has) {
        return new RecoveryStatus(replicas, candidate, awaited, complete, conflicts, has);
    }

    /** Brokers before 4.3.1-6 end the field before this flag. */
    private static boolean readAppendedFlag(DataInput in) throws IOException {
        try {
            return in.readBoolean();
        } catch (EOFException e) {
            return false;
        }
    }

    /** The status in a described partition, or null if it has none. */
    public static RecoveryStatus in(Message partition) {
        return FIELD.read(partition, null, in -> new RecoveryStatus(TaggedField.readList(in, Replica::read),
            in.readInt(), TaggedField.readList(in, DataInput::readInt), TaggedField.readList(in, DataInput::readInt),
            Conflict.readAppended(in), readAppendedFlag(in)));
    }

    /** Adds the status to a described partition. */
    public void into(Message partition) {
        FIELD.write(partition, this, (status, out) -> {
            TaggedField.writeList(out, replicas, Replica::write);
            out.writeInt(candidate);
            TaggedField.writeList(out, awaited, (id, ids) -> ids.writeInt(id));
            TaggedField.writeList(out, complete, (id, ids) -> ids.writeInt(id));
            TaggedField.writeList(out, conflicts, Conflict::write);
            out.writeBoolean(hasFlushedCopy);
        });
    }
}
