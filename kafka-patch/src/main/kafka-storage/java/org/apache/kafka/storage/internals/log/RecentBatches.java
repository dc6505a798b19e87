// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.server.log.remote.metadata.storage.generated.ProducerSnapshot;

import java.util.ArrayList;
import java.util.List;

/**
 * Keeps a producer's last five batches in a snapshot, so that a broker recognizes their retries after loading it.
 *
 * <p>Kafka stores only the last batch, but with read-ahead all five can be appended and not yet acknowledged. The
 * earlier ones are stored as additional entries just before the producer's own. A broker that does not merge them
 * overwrites each entry with the next, and so gets Kafka's state.
 */
final class RecentBatches {

    private RecentBatches() {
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
                previous.update(entry);
            } else {
                producers.add(entry);
            }
        }
        return producers;
    }
}
