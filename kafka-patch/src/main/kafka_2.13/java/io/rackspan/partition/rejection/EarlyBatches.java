// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.rejection;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.utils.Time;

import io.rackspan.partition.rejection.RejectedBatches.Batch;

/**
 * Applies the rule of {@link RejectedBatches} to a batch that arrives before the broker leads its partition.
 *
 * <p>Without it, the second batch of a new producer can be appended before the first, which then fails until it
 * expires. Read-ahead makes that likely, because the client learns of a rejection only after all earlier responses.
 * There is one instance for each broker, because the partition may not exist yet.
 */
public final class EarlyBatches {

    private record Key(TopicIdPartition partition, long producerId) { }

    private static final class OutOfTurn extends NotLeaderOrFollowerException {
        private static final long serialVersionUID = 1L;

        OutOfTurn(Batch batch) {
            super("The batch before sequence " + batch.baseSequence() + " of producer " + batch.producerId() +
                " arrived before this broker was the leader. Retry the batches in order.");
        }
    }

    private final Rejections<Key> rejections;

    public EarlyBatches(Time time) {
        rejections = new Rejections<>(time);
    }

    /**
     * Records a failed append if the broker was not the leader.
     *
     * @param batch null if the records are not those of an idempotent client
     */
    public void failed(TopicIdPartition partition, Batch batch, Throwable error) {
        boolean early = error instanceof NotLeaderOrFollowerException && !(error instanceof OutOfTurn);
        if (early && batch != null) {
            rejections.add(new Key(partition, batch.producerId()), batch, OutOfTurn::new);
        }
    }

    /** True if no rejection is remembered, so that {@link #checkOrder} need not be called. */
    public boolean isEmpty() {
        return rejections.isEmptyAfterExpiry();
    }

    /**
     * Checks a batch that the broker is about to append.
     *
     * @param batch null if the records are not those of an idempotent client
     * @throws NotLeaderOrFollowerException if it directly follows an early batch that the producer has not retried here
     */
    public void checkOrder(TopicIdPartition partition, Batch batch) {
        if (batch != null) {
            rejections.checkOrder(new Key(partition, batch.producerId()), batch);
        }
    }
}
