// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.rejection;

import org.apache.kafka.common.errors.NotEnoughRacksException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.utils.Time;

/**
 * Keeps the batches of an idempotent producer in order when a partition starts to accept writes again.
 *
 * <p>A producer has up to five batches of a partition in flight. If the first is rejected because too few racks or
 * replicas are in sync and the shortage ends before the second is handled, the log finds a gap in the sequence.
 * librdkafka reacts to that OUT_OF_ORDER_SEQUENCE_NUMBER with a new epoch for all its partitions, and so duplicates
 * every batch that was appended but not acknowledged. If the log has no state for the producer, it even accepts the
 * second batch without the first. Therefore a batch that directly follows a rejected one gets the same retriable
 * error, and the producer retries both in order.
 *
 * <p>A retry does not follow the last rejected batch, so it reaches the log. A producer that has given up the first
 * batch learns of the gap one retry later.
 */
public final class RejectedBatches {

    /** A client's batch that has a producer id. Kafka's own class for it is in another package in each base version. */
    public record Batch(long producerId, short producerEpoch, int baseSequence, int lastSequence) { }

    /** By producer id. */
    private final Rejections<Long> rejections;

    public RejectedBatches(Time time) {
        this.rejections = new Rejections<>(time);
    }

    /**
     * Records that too few racks or replicas were in sync for this batch, and returns the error.
     *
     * @param batch null if the records are not those of an idempotent client
     */
    public RetriableException rejected(Batch batch, RetriableException error) {
        if (batch != null) {
            rejections.add(batch.producerId(), batch, error instanceof NotEnoughRacksException
                ? next -> new NotEnoughRacksException(outOfTurn(next, "racks"))
                : next -> new NotEnoughReplicasException(outOfTurn(next, "replicas")));
        }
        return error;
    }

    /** Records that the leader's disk had no room for this batch, and returns the error. */
    public RetriableException rejectedForSpace(Batch batch) {
        if (batch != null) {
            rejections.add(batch.producerId(), batch, next -> new DiskReserve.DiskFull());
        }
        return new DiskReserve.DiskFull();
    }

    /** True if no rejection is remembered, so that {@link #checkOrder} need not be called. */
    public boolean isEmpty() {
        return rejections.isEmptyAfterExpiry();
    }

    /**
     * Checks a batch that the partition is about to append.
     *
     * @param batch null if the records are not those of an idempotent client
     * @throws RetriableException if it directly follows a rejected batch that the producer has not retried yet
     */
    public void checkOrder(Batch batch) {
        if (batch != null) {
            rejections.checkOrder(batch.producerId(), batch);
        }
    }

    private static String outOfTurn(Batch batch, String missing) {
        return "The batch before sequence " + batch.baseSequence() + " of producer " + batch.producerId() +
            " was rejected because too few " + missing + " were in sync. " +
            "The partition accepts writes again: retry the batches in order.";
    }
}
