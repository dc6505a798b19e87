// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.common.InvalidRecordException;

/** Enforces {@code max.decompressed.message.bytes}. */
public final class RecordLimit {

    private RecordLimit() {
    }

    /** Checks the size that a compressed record declares, before the record is allocated or decompressed. */
    public static void check(int size, int maxBytes) {
        if (size < 0) {
            throw new InvalidRecordException("A compressed record declares the negative size " + size);
        }
        if (size > maxBytes) {
            throw new InvalidRecordException("A record expands to " + size + " bytes, but "
                + "max.decompressed.message.bytes is " + maxBytes + ". Send smaller records, or raise the setting.");
        }
    }
}
