// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.server.log.remote.metadata.storage.generated.ProducerSnapshot;

import java.util.ArrayList;
import java.util.List;

/**
 * Keeps enough batches of a producer to recognize the retry of any that read-ahead left appended but unanswered.
 *
 * <p>Kafka's snapshot stores only the last batch. The earlier ones are stored as additional entries just before the
 * producer's own. A broker that does not merge them overwrites each entry with the next, and so gets Kafka's state.
 */
final class RecentBatches {

    /**
     * A producer limits its requests for each connection, not for each partition. It can therefore have five batches
     * unanswered at each broker that has led the partition. This covers four of them.
     */
    private static final int RETAINED = 4 * ProducerStateEntry.NUM_BATCHES_TO_RETAIN;

    private RecentBatches() {
    }

    /** Raises the number of batches that this state keeps above Kafka's five. */
    static void retainMore(ProducerStateEntry state) {
        state.batchesToRetain = RETAINED;
    }

    /** The entries to store before {@code last}, which holds the producer's last batch. */
    static List<ProducerSnapshot.ProducerEntry> before(ProducerSnapshot.ProducerEntry last, ProducerStateEntry state) {
        return state.batchMetadata().stream()
            .filter(batch -> batch.lastOffset() < last.lastOffset())
            .map(batch -> last.duplicate()
                .setLastSequence(batch.lastSeq())
                .setLastOffset(batch.lastOffset())
                .setOffsetDelta(batch.offsetDelta())
                // An earlier entry must not outlive the last one on a broker that expires each separately.
                .setTimestamp(Math.min(batch.timestamp(), last.timestamp())))
            .toList();
    }

    /** One state for each producer, from the entries of a snapshot. */
    static List<ProducerStateEntry> merged(List<ProducerStateEntry> entries) {
        List<ProducerStateEntry> producers = new ArrayList<>(entries.size());
        for (ProducerStateEntry entry : entries) {
            ProducerStateEntry previous = producers.isEmpty() ? null : producers.get(producers.size() - 1);
            if (previous != null && previous.producerId() == entry.producerId()) {
                retainMore(previous);
                previous.update(entry);
            } else {
                producers.add(entry);
            }
        }
        return producers;
    }
}
