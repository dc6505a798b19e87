// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.coordinator.transaction.TransactionMetadata;

/**
 * One append to the transaction log. The defaults are Kafka's behaviour: the callback runs after replication, and
 * applies or cancels the pending change.
 */
public interface LogAppend {

    LogAppend REPLICATED = new LogAppend() { };

    /** The callback runs as soon as the record is in the coordinator's own log. */
    LogAppend LOCAL = new LogAppend() {
        @Override
        public short requiredAcks() {
            return 1;
        }
    };

    default short requiredAcks() {
        return -1;
    }

    /**
     * Called once by the callback. Returns false if the change is already applied. The callback must then leave the
     * transaction alone, because a pending state now belongs to a later change.
     */
    default boolean claimForCallback() {
        return true;
    }

    /** Called when the replica manager has returned, whether or not the callback has run. */
    default void submitted(TransactionMetadata transaction) {
    }
}
