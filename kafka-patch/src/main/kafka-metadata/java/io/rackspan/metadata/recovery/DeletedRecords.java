// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import io.rackspan.common.Deletion;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.EOFException;
import java.io.IOException;

/**
 * What the controller knows about the deleted records of a partition. Every new leader repeats the deletion, so a
 * replica that has missed it can be elected.
 *
 * @param deletion     the latest deletion that a replica may have missed
 * @param historyEpoch the leader epoch of the last election that may have lost records, or 0
 */
public record DeletedRecords(Deletion deletion, int historyEpoch) {

    public static final DeletedRecords NONE = new DeletedRecords(Deletion.NONE, 0);

    /** True if the current leader need not report this deletion. An earlier epoch's offsets may have been reused. */
    public boolean includes(Deletion ofLeader) {
        return deletion.offset() >= ofLeader.offset() && deletion.leaderEpoch() >= ofLeader.leaderEpoch();
    }

    /** True if a suspect's deletion goes further, and is neither older than this one nor of an earlier history. */
    boolean isExtendedBy(Deletion ofSuspect) {
        return ofSuspect.offset() > deletion.offset()
            && ofSuspect.leaderEpoch() >= Math.max(deletion.leaderEpoch(), historyEpoch);
    }

    DeletedRecords with(Deletion later) {
        return new DeletedRecords(later, historyEpoch);
    }

    /**
     * The state after an election that may have lost records. A winner that missed the previous such election can have
     * other records at the deleted offsets, so it keeps them all.
     *
     * @param lastCurrentEpoch the last leader epoch in which the winner is known to have taken part
     */
    DeletedRecords afterUnprovenElection(int leaderEpoch, long winnerEnd, int lastCurrentEpoch) {
        Deletion kept = lastCurrentEpoch < historyEpoch ? Deletion.NONE
            : new Deletion(Math.min(deletion.offset(), winnerEnd), deletion.leaderEpoch());
        return new DeletedRecords(kept, leaderEpoch);
    }

    /** Appends this state to a field. Builds before 4.3.1-4 ignore it, and drop it when they change the field. */
    void append(DataOutput out) throws IOException {
        if (!equals(NONE)) {
            deletion.write(out);
            out.writeInt(historyEpoch);
        }
    }

    static DeletedRecords readAppended(DataInput in) throws IOException {
        try {
            return new DeletedRecords(Deletion.read(in), in.readInt());
        } catch (EOFException e) {
            return NONE;
        }
    }
}
