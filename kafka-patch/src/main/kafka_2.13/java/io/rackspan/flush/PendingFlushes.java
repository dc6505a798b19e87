// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import org.apache.kafka.common.TopicPartition;

import java.util.concurrent.CompletableFuture;

/** What a fetcher needs to know about the flushes of its logs. */
public interface PendingFlushes {

    /** One round of a log directory, which many logs share. */
    record Flush(String directory, CompletableFuture<Void> round) {

        boolean hasFailed() {
            return round.isCompletedExceptionally();
        }

        boolean isDurable() {
            return round.isDone() && !hasFailed();
        }
    }

    /** False while no topic is flushed. */
    boolean isOn();

    /** The flush after which the records below the offset are durable. Null if they are, or need not be. */
    Flush before(TopicPartition partition, long offset);

    /** The log directory of a partition, or null if it has no log that is online. */
    String directory(TopicPartition partition);
}
