// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * The start of a partition that DeleteRecords or retention has removed.
 *
 * @param offset      the records below it were deleted
 * @param leaderEpoch no deleted record has a later epoch. A record that has one reuses its offset after an unclean
 *                    election, and must be kept.
 */
public record Deletion(long offset, int leaderEpoch) {

    public static final Deletion NONE = new Deletion(0, -1);

    public void write(DataOutput out) throws IOException {
        out.writeLong(offset);
        out.writeInt(leaderEpoch);
    }

    public static Deletion read(DataInput in) throws IOException {
        return new Deletion(in.readLong(), in.readInt());
    }
}
