// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * Splits the results of a marker request. After leader changes, one request can have several entries of a producer,
 * and the response merges their results. If each entry handled all of them, the first would complete the transaction
 * and the second would fail on it, which stops the broker.
 */
public final class MarkerResults {

    private MarkerResults() {
    }

    /** The results that belong to the entry with these partitions. */
    public static Map<TopicPartition, Errors> of(List<TopicPartition> partitions, Map<TopicPartition, Errors> merged) {
        if (merged.size() <= partitions.size()) {
            return merged;
        }
        Map<TopicPartition, Errors> own = new HashMap<>(merged);
        own.keySet().retainAll(new HashSet<>(partitions));
        return own;
    }
}
