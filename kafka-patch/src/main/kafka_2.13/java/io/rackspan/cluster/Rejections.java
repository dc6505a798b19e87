// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

import org.apache.kafka.common.utils.Time;

import io.rackspan.cluster.RejectedBatches.Batch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The last rejected batch of each key, which names one producer of one partition, and the cause of its rejection.
 *
 * <p>Thread-safe without a lock: a broker handles the requests of one connection one at a time.
 */
final class Rejections<K, C> {

    /** {@code following} counts the batches rejected only for their order. */
    private record Last<C>(Batch batch, int following, C cause, long timeMs) {

        boolean blocks(Batch next) {
            int sequence = batch.lastSequence() == Integer.MAX_VALUE ? 0 : batch.lastSequence() + 1;
            return next.producerEpoch() == batch.producerEpoch() && next.baseSequence() == sequence &&
                following < RejectedBatches.MAX_FOLLOWING;
        }
    }

    private final Time time;
    private final Map<K, Last<C>> byKey = new ConcurrentHashMap<>();
    private volatile long nextExpiryMs;

    Rejections(Time time) {
        this.time = time;
    }

    void add(K key, Batch batch, C cause) {
        removeExpired();
        byKey.put(key, new Last<>(batch, 0, cause, time.milliseconds()));
    }

    boolean isEmpty() {
        removeExpired();
        return byKey.isEmpty();
    }

    /** Returns the cause if the batch directly follows a rejected one. Otherwise forgets the key and returns null. */
    C blocking(K key, Batch batch) {
        Last<C> last = byKey.remove(key);
        if (last == null || !last.blocks(batch)) {
            return null;
        }
        byKey.put(key, new Last<>(batch, last.following + 1, last.cause, last.timeMs));
        return last.cause;
    }

    /** Forgets producers that never retried. Scans at most once per retention period. */
    private void removeExpired() {
        if (byKey.isEmpty()) {
            return;
        }
        long nowMs = time.milliseconds();
        if (nowMs >= nextExpiryMs) {
            nextExpiryMs = nowMs + RejectedBatches.RETENTION_MS;
            byKey.values().removeIf(last -> nowMs - last.timeMs >= RejectedBatches.RETENTION_MS);
        }
    }
}
