// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.rejection;

import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;

import io.rackspan.partition.rejection.RejectedBatches.Batch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The last rejected batch of each key, which names one producer of one partition.
 *
 * <p>Thread-safe without a lock: a broker appends the requests of one connection one at a time.
 */
final class Rejections<K> {

    /** How long a rejection is remembered. This is longer than clients wait for a request in flight by default. */
    static final long RETENTION_MS = 120_000;

    /** The number of batches that can be in flight behind a rejected one. */
    private static final int MAX_FOLLOWING = ProducerStateEntry.NUM_BATCHES_TO_RETAIN - 1;

    /** {@code following} counts the batches rejected only for their order. */
    private record Last(Batch batch, int following, Function<Batch, RetriableException> error, long timeMs) {

        boolean blocks(Batch next) {
            int sequence = batch.lastSequence() == Integer.MAX_VALUE ? 0 : batch.lastSequence() + 1;
            return next.producerEpoch() == batch.producerEpoch() && next.baseSequence() == sequence &&
                following < MAX_FOLLOWING;
        }
    }

    private final Time time;
    private final Map<K, Last> byKey = new ConcurrentHashMap<>();
    private volatile long nextExpiryMs;

    Rejections(Time time) {
        this.time = time;
    }

    /** Remembers a rejected batch. {@code error} makes the error for a batch that follows it. */
    void add(K key, Batch batch, Function<Batch, RetriableException> error) {
        removeExpired();
        byKey.put(key, new Last(batch, 0, error, time.milliseconds()));
    }

    /** Forgets expired rejections, and returns true if none is left. */
    boolean isEmptyAfterExpiry() {
        removeExpired();
        return byKey.isEmpty();
    }

    /**
     * Forgets the key, unless the batch directly follows a rejected one.
     *
     * @throws RetriableException if it does
     */
    void checkOrder(K key, Batch batch) {
        Last last = byKey.remove(key);
        if (last != null && last.blocks(batch)) {
            byKey.put(key, new Last(batch, last.following + 1, last.error, last.timeMs));
            throw last.error.apply(batch);
        }
    }

    /** Forgets producers that never retried. Scans at most once per retention period. */
    private void removeExpired() {
        if (byKey.isEmpty()) {
            return;
        }
        long nowMs = time.milliseconds();
        if (nowMs >= nextExpiryMs) {
            nextExpiryMs = nowMs + RETENTION_MS;
            byKey.values().removeIf(last -> nowMs - last.timeMs >= RETENTION_MS);
        }
    }
}
