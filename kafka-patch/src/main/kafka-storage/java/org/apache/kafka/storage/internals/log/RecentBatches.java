// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.log.remote.metadata.storage.generated.ProducerSnapshot;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Keeps enough batches of a log's recent producers to recognize the retry of any batch that read-ahead left appended
 * but unanswered. The log's lock guards it.
 *
 * <p>Kafka's state stays as it is. A producer gets a {@link BatchHistory} beside it, within the broker's
 * {@link HistoryBudget}. The budget prefers producers that were read ahead. Every replica recognizes those without help
 * from the leader: a batch arrives while the previous one is still above the high watermark.
 *
 * <p>Kafka's snapshot stores only the last batch. The earlier ones are stored as additional entries just before the
 * producer's own. A broker that does not merge them overwrites each entry with the next, and so gets Kafka's state.
 * A recent producer without a history stores Kafka's five batches in that way, because their responses can be lost too.
 */
final class RecentBatches {

    /** How long a producer is preferred after it was read ahead: twice librdkafka's default delivery timeout. */
    static final long RETRY_MS = 600_000;
    /** The replay of a segment applies its updates in groups of this many producers, because each holds a history. */
    static final int MAX_PENDING_UPDATES = 1024;

    private final String topic;
    private final String log;
    private final ProducerStateManagerConfig config;
    private final Time time;
    /** Negative while the log is being loaded. */
    private long highWatermark = -1;

    RecentBatches(String topic, File logDir, ProducerStateManagerConfig config, Time time) {
        this.topic = topic;
        this.log = logDir.getName();
        this.config = config;
        this.time = time;
    }

    /** The batch in a producer's state or history that has these sequence numbers. */
    static Optional<BatchMetadata> find(ProducerStateEntry state, Iterable<BatchMetadata> ofState, int firstSeq,
                                        int lastSeq) {
        for (BatchMetadata batch : ofState) {
            if (batch.lastSeq() == lastSeq && batch.firstSeq() == firstSeq) {
                return Optional.of(batch);
            }
        }
        return find(state, firstSeq, lastSeq);
    }

    /** The batch in a producer's history that has these sequence numbers. */
    static Optional<BatchMetadata> find(ProducerStateEntry state, int firstSeq, int lastSeq) {
        BatchHistory history = state.history;
        return Optional.ofNullable(history == null ? null : history.find(state.producerEpoch(), firstSeq, lastSeq));
    }

    void setHighWatermark(long offset) {
        highWatermark = offset;
    }

    /** Lets an append collect more than five batches, as one fetch response can hold. */
    ProducerAppendInfo prepare(ProducerStateEntry current, ProducerAppendInfo append) {
        if (isKept(current.history)) {
            append.toEntry().history = new BatchHistory();
        }
        return append;
    }

    /**
     * Adds the batches of an append to the producer's history. Call it before Kafka merges the two states.
     *
     * @param current null for a new producer
     */
    void update(ProducerStateEntry current, ProducerStateEntry appended) {
        BatchHistory collected = appended.history;
        if (collected == null) {
            if (current != null && current.history != null) {
                current.history = null;
            }
            return;
        }
        appended.history = null;
        short epoch = appended.producerEpoch();
        long previousOffset = offsetBeforeLast(current, epoch, collected);
        BatchHistory known = current == null ? null : current.history;
        if (known == null && previousOffset < 0) {
            return;
        }
        BatchHistory history = known != null ? known : startHistory(current);
        history.addAll(epoch, collected);
        if (highWatermark < 0) {
            history.extendTo(neededUntilAfterLoad(appended));
        } else if (config.keepsRecentBatches(topic)) {
            history.extendTo(time.milliseconds() + (previousOffset >= highWatermark ? RETRY_MS : 0));
        }
        if (known == null) {
            config.historyBudget.admit(log, current != null ? current : appended, history);
        }
    }

    /** The entries to store before {@code last}, which holds the producer's last batch. */
    List<ProducerSnapshot.ProducerEntry> before(ProducerSnapshot.ProducerEntry last, ProducerStateEntry state) {
        BatchHistory history = state.history;
        boolean hasHistory = history != null && isKept(history);
        if (!hasHistory && state.lastTimestamp() <= time.milliseconds() - RETRY_MS) {
            return List.of();
        }
        return (hasHistory ? history.batches(state.producerEpoch()) : state.batchMetadata()).stream()
            .filter(batch -> batch.lastOffset() < last.lastOffset())
            .map(batch -> last.duplicate()
                .setLastSequence(batch.lastSeq())
                .setLastOffset(batch.lastOffset())
                .setOffsetDelta(batch.offsetDelta())
                // An earlier entry must not outlive the last one on a broker that expires each separately.
                .setTimestamp(Math.min(batch.timestamp(), last.timestamp())))
            .toList();
    }

    /** One state for each producer in a snapshot. */
    List<ProducerStateEntry> load(File snapshot) throws IOException {
        List<ProducerStateEntry> producers = new ArrayList<>();
        List<ProducerStateEntry> ofOneProducer = new ArrayList<>();
        SnapshotEntries.read(snapshot, entry -> {
            if (!ofOneProducer.isEmpty() && ofOneProducer.get(0).producerId() != entry.producerId()) {
                producers.add(merge(ofOneProducer));
                ofOneProducer.clear();
            }
            ofOneProducer.add(entry);
        });
        if (!ofOneProducer.isEmpty()) {
            producers.add(merge(ofOneProducer));
        }
        return producers;
    }

    private ProducerStateEntry merge(List<ProducerStateEntry> entries) {
        ProducerStateEntry last = entries.get(entries.size() - 1);
        if (entries.size() <= ProducerStateEntry.NUM_BATCHES_TO_RETAIN) {
            ProducerStateEntry first = entries.get(0);
            entries.subList(1, entries.size()).forEach(first::update);
            return first;
        }
        BatchHistory history = new BatchHistory();
        entries.forEach(entry -> copy(entry, history));
        history.extendTo(neededUntilAfterLoad(last));
        if (isKept(history)) {
            config.historyBudget.admit(log, last, history);
        }
        return last;
    }

    /** A history outlasts a return to level 0, because its batches may still be retried. */
    private boolean isKept(BatchHistory history) {
        return config.keepsRecentBatches(topic) || history != null && history.neededUntilMs() > time.milliseconds();
    }

    /** Stored batches do not show whether they were read ahead. Their timestamps order them across logs. */
    private long neededUntilAfterLoad(ProducerStateEntry state) {
        return Math.min(state.lastTimestamp(), time.milliseconds()) + RETRY_MS;
    }

    /** The end of the batch before the last appended one, or -1 if the epoch has no such batch. */
    private static long offsetBeforeLast(ProducerStateEntry current, short epoch, BatchHistory appended) {
        int count = appended.size(epoch);
        if (count > 1) {
            return appended.batches(epoch).get(count - 2).lastOffset();
        }
        boolean continues = count > 0 && current != null && current.producerEpoch() == epoch;
        return continues ? current.lastDataOffset() : -1;
    }

    private static BatchHistory startHistory(ProducerStateEntry current) {
        BatchHistory history = new BatchHistory();
        if (current != null) {
            copy(current, history);
        }
        return history;
    }

    private static void copy(ProducerStateEntry state, BatchHistory history) {
        state.batchMetadata().forEach(batch -> history.add(state.producerEpoch(), batch));
    }
}
