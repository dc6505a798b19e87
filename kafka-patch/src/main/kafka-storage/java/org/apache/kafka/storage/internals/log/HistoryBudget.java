// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Limits the number of {@link BatchHistory histories} in all logs of a broker.
 *
 * <p>Only a new history takes the lock. Appends extend the time of a history without moving it in the eviction order,
 * which is corrected when it reaches the front. Histories of expired producers and deleted logs leave by eviction too.
 */
final class HistoryBudget {

    /** A full history takes about 1.3 KiB of heap, and 874 bytes of a snapshot. */
    static final int CAPACITY = 16_384;

    private record Key(String log, long producerId) { }

    private record Place(Key key, ProducerStateEntry state, BatchHistory history, long neededUntilMs, long offset) { }

    private final Map<Key, Place> places = new HashMap<>();
    private final NavigableSet<Place> evictionOrder = new TreeSet<>(Comparator.comparingLong(Place::neededUntilMs)
        .thenComparingLong(Place::offset)
        .thenComparingLong(place -> place.key().producerId())
        .thenComparing(place -> place.key().log()));

    /** Attaches a history to a producer's state, and detaches the least needed one if the budget is exceeded. */
    synchronized void admit(String log, ProducerStateEntry state, BatchHistory history) {
        Key key = new Key(log, state.producerId());
        // Recovery and truncation load the state of a log again. The discarded copy must not use up the budget.
        Place replaced = places.get(key);
        if (replaced != null) {
            evict(replaced);
        }
        state.history = history;
        add(new Place(key, state, history, history.neededUntilMs(), state.lastDataOffset()));
        for (int moved = 0; places.size() > CAPACITY; moved++) {
            Place first = evictionOrder.first();
            long neededUntilMs = first.history().neededUntilMs();
            if (neededUntilMs == first.neededUntilMs() || moved > CAPACITY) {
                evict(first);
            } else {
                evictionOrder.remove(first);
                add(new Place(first.key(), first.state(), first.history(), neededUntilMs, first.offset()));
            }
        }
    }

    private void add(Place place) {
        places.put(place.key(), place);
        evictionOrder.add(place);
    }

    private void evict(Place place) {
        places.remove(place.key());
        evictionOrder.remove(place);
        place.state().history = null;
    }
}
