// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The last batches of one producer in one log. Thread-safe, because appends to other logs read its time. */
final class BatchHistory {

    /**
     * A producer limits its requests for each connection, not for each partition. It can therefore have five batches
     * unanswered at each broker that has led the partition. This covers four of them.
     */
    static final int RETAINED = 4 * ProducerStateEntry.NUM_BATCHES_TO_RETAIN;

    private final Deque<BatchMetadata> batches = new ArrayDeque<>(2);
    private short epoch;
    private long neededUntilMs = Long.MIN_VALUE;

    synchronized void add(short producerEpoch, BatchMetadata batch) {
        if (producerEpoch != epoch) {
            batches.clear();
            epoch = producerEpoch;
        }
        if (batches.size() == RETAINED) {
            batches.removeFirst();
        }
        batches.add(batch);
    }

    /** Adds the batches of this epoch that an append has collected. No other thread knows that history. */
    synchronized void addAll(short producerEpoch, BatchHistory collected) {
        if (collected.epoch == producerEpoch) {
            for (BatchMetadata batch : collected.batches) {
                add(producerEpoch, batch);
            }
        }
    }

    /** The number of batches of this epoch. */
    synchronized int size(short producerEpoch) {
        return producerEpoch == epoch ? batches.size() : 0;
    }

    /** The batches of this epoch, oldest first. */
    synchronized List<BatchMetadata> batches(short producerEpoch) {
        return producerEpoch == epoch ? List.copyOf(batches) : List.of();
    }

    /** The batch with this epoch and these sequence numbers, or null. */
    synchronized BatchMetadata find(short producerEpoch, int firstSeq, int lastSeq) {
        for (BatchMetadata batch : batches) {
            if (producerEpoch == epoch && batch.lastSeq() == lastSeq && batch.firstSeq() == firstSeq) {
                return batch;
            }
        }
        return null;
    }

    /** The time until which a retry is expected. The budget evicts the history with the earliest one. */
    synchronized long neededUntilMs() {
        return neededUntilMs;
    }

    synchronized void extendTo(long timeMs) {
        neededUntilMs = Math.max(neededUntilMs, timeMs);
    }
}
