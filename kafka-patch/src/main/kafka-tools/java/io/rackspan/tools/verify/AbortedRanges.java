// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The aborted transactions that some replica does not present as aborted. A marker follows its records, so only a later
 * pass can use this knowledge. Records beyond the limit count as committed, which can only add ambiguous findings.
 */
final class AbortedRanges {

    private static final int MAX_TRANSACTIONS = 100_000;

    private final Map<Long, NavigableMap<Long, Long>> markersByProducer = new HashMap<>();
    private int size;

    void add(long producerId, long firstOffset, long markerOffset) {
        if (size < MAX_TRANSACTIONS) {
            NavigableMap<Long, Long> markers = markersByProducer.computeIfAbsent(producerId, __ -> new TreeMap<>());
            if (markers.put(firstOffset, markerOffset) == null) {
                size++;
            }
        }
    }

    boolean isEmpty() {
        return size == 0;
    }

    boolean contains(long producerId, long offset) {
        NavigableMap<Long, Long> markers = markersByProducer.get(producerId);
        Map.Entry<Long, Long> transaction = markers == null ? null : markers.floorEntry(offset);
        return transaction != null && offset < transaction.getValue();
    }
}
