// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/** Complete batches of a log: the one that holds {@code offset}, and those that follow below {@code endOffset}. */
public record Range(long offset, long endOffset, int bytes) {

    /** The most ranges in one response of a leader or one request to a relay. */
    static final int MAX_COUNT = 10_000;
    /** The most bytes that these ranges may have together. */
    static final int MAX_BYTES = 128 << 20;

    static Range read(DataInput in) throws IOException {
        Range range = new Range(in.readLong(), in.readLong(), in.readInt());
        if (range.offset < 0 || range.endOffset <= range.offset || range.bytes <= 0 || range.bytes > MAX_BYTES) {
            throw new IOException("Invalid " + range);
        }
        return range;
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(offset);
        out.writeLong(endOffset);
        out.writeInt(bytes);
    }
}
