// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.stale;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;

/**
 * Keeps a leader that may have been replaced from reporting a gap in a producer's sequence.
 *
 * <p>A producer that bootstraps again forgets the leader epochs, and can return to a former leader that was paused or
 * cut off. That log lacks the batches that the new leader took. OUT_OF_ORDER_SEQUENCE_NUMBER would make the producer
 * renumber its unanswered batches, which the new leader would then append a second time.
 */
public record SequenceGaps(TopicPartition partition, LeaderDoubt doubt) {

    /** The error that the producer gets for a gap. */
    public ApiException report(OutOfOrderSequenceException gap) {
        if (!doubt.mayLackWrites()) {
            return gap;
        }
        return new NotLeaderOrFollowerException("A follower of " + partition +
            " has been silent, so another broker may lead it and have the missing batches.", gap);
    }
}
