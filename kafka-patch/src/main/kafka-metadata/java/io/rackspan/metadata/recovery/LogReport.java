// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import io.rackspan.protocol.TaggedField;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A replica's description of its log, made while the partition has no leader and the log cannot change.
 *
 * @param replica     the broker id
 * @param brokerEpoch the registration under which the report was made; it is void under any other
 * @param intactSince the oldest broker epoch since which the broker can prove that it lost no written data
 * @param endOffset   the log end offset
 * @param epochs      the latest leader epochs that have records in the log, oldest first; they describe no offset below
 *                    the log start, so a log that retention has emptied has none
 * @param cleanStart  true if the broker started after a clean shutdown; shown to operators, but no proof
 * @param committedEpoch the leader epoch of the last record below the high watermark, or {@link #UNKNOWN_EPOCH}
 */
public record LogReport(int replica, long brokerEpoch, long intactSince, long endOffset, List<Epoch> epochs,
                        boolean cleanStart, int committedEpoch) {

    /** The number of leader epochs that a report describes at most. */
    public static final int MAX_EPOCHS = 16;

    public static final int UNKNOWN_EPOCH = -1;

    /** The committed epoch is stored as an epoch with this start, which earlier builds drop as having no records. */
    private static final long COMMITTED = Long.MAX_VALUE;

    /** A leader epoch and the offset of its first record. */
    public record Epoch(int epoch, long startOffset) { }

    /** Drops epochs without records, such as that of a leader that wrote nothing, and all but the latest others. */
    public LogReport {
        List<Epoch> written = epochs.stream().filter(epoch -> epoch.startOffset < endOffset).toList();
        epochs = List.copyOf(written.subList(Math.max(0, written.size() - MAX_EPOCHS), written.size()));
    }

    public LogReport(int replica, long brokerEpoch, long intactSince, long endOffset, List<Epoch> epochs) {
        this(replica, brokerEpoch, intactSince, endOffset, epochs, false);
    }

    public LogReport(int replica, long brokerEpoch, long intactSince, long endOffset, List<Epoch> epochs,
                     boolean cleanStart) {
        this(replica, brokerEpoch, intactSince, endOffset, epochs, cleanStart, UNKNOWN_EPOCH);
    }

    public LogReport committedBelow(long highWatermark) {
        return new LogReport(replica, brokerEpoch, intactSince, endOffset, epochs, cleanStart,
            epochAt(highWatermark - 1));
    }

    /** This report without the epochs of the offsets below a start offset. */
    public LogReport from(long start) {
        List<Epoch> later = epochs.stream().filter(epoch -> epoch.epoch >= epochAt(start))
            .map(epoch -> new Epoch(epoch.epoch, Math.max(start, epoch.startOffset))).toList();
        return new LogReport(replica, brokerEpoch, intactSince, endOffset, later, cleanStart, committedEpoch);
    }

    /** This report without a proof that reaches back before its own registration. */
    LogReport withoutProof() {
        return new LogReport(replica, brokerEpoch, brokerEpoch, endOffset, epochs, cleanStart, committedEpoch);
    }

    /** The first offset that the report describes: the log start or a later one, and the end of an empty log. */
    long startOffset() {
        return epochs.isEmpty() ? endOffset : epochs.get(0).startOffset;
    }

    /** The leader epoch of the last record, or {@link #UNKNOWN_EPOCH} if the log has no record. */
    public int lastEpoch() {
        return epochAt(endOffset - 1);
    }

    /** False if this log has a record that the other log lacks, as far as the reports show. */
    boolean isPrefixOf(LogReport other) {
        int theirs = other.epochAt(endOffset - 1);
        return endOffset <= other.endOffset
            && (lastEpoch() == UNKNOWN_EPOCH || theirs == UNKNOWN_EPOCH || theirs == lastEpoch());
    }

    /** The first offset that both reports describe with different epochs, or else the end of the shorter log. */
    long firstDifference(LogReport other) {
        long from = Math.max(startOffset(), other.startOffset());
        return Stream.concat(epochs.stream(), other.epochs.stream()).mapToLong(Epoch::startOffset)
            .filter(offset -> offset >= from && epochAt(offset) != other.epochAt(offset))
            .reduce(Math.min(endOffset, other.endOffset), Math::min);
    }

    private int epochAt(long offset) {
        int found = UNKNOWN_EPOCH;
        for (Epoch epoch : epochs) {
            if (epoch.startOffset <= offset) {
                found = epoch.epoch;
            }
        }
        return found;
    }

    void write(DataOutput out) throws IOException {
        out.writeInt(replica);
        out.writeLong(brokerEpoch);
        out.writeLong(intactSince);
        out.writeLong(endOffset);
        List<Epoch> stored = new ArrayList<>(epochs);
        if (committedEpoch != UNKNOWN_EPOCH) {
            stored.add(new Epoch(committedEpoch, COMMITTED));
        }
        TaggedField.writeList(out, stored, (epoch, list) -> {
            list.writeInt(epoch.epoch);
            list.writeLong(epoch.startOffset);
        });
        out.writeBoolean(cleanStart);
    }

    static LogReport read(DataInput in) throws IOException {
        int replica = in.readInt();
        long brokerEpoch = in.readLong();
        long intactSince = in.readLong();
        long endOffset = in.readLong();
        List<Epoch> stored = TaggedField.readList(in, list -> new Epoch(list.readInt(), list.readLong()));
        return new LogReport(replica, brokerEpoch, intactSince, endOffset, stored, in.readBoolean(), stored.stream()
            .filter(epoch -> epoch.startOffset == COMMITTED).mapToInt(Epoch::epoch).max().orElse(UNKNOWN_EPOCH));
    }
}
