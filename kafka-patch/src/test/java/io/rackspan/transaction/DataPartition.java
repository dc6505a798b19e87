// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest.TxnMarkerEntry;
import org.apache.kafka.common.utils.ProducerIdAndEpoch;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A model of a leader's producer state: the checks of epochs, and the guard of KIP-890. */
final class DataPartition {

    /** Created before the leader asks the coordinator, and needed for the first append of a transaction. */
    static final class Guard {
        private final boolean bumpsEpoch;
        private short epoch;

        private Guard(boolean bumpsEpoch) {
            this.bumpsEpoch = bumpsEpoch;
        }
    }

    private static final class Producer {
        private final List<Transaction> open = new ArrayList<>();
        private short epoch = -1;
        private int coordinatorEpoch = -1;
        private Guard guard;
    }

    private final Map<Long, Producer> producers = new HashMap<>();

    boolean isOngoing(ProducerIdAndEpoch id) {
        Producer producer = producer(id.producerId);
        return !producer.open.isEmpty() && producer.epoch == id.epoch;
    }

    Guard guard(ProducerIdAndEpoch id, boolean bumpsEpoch) {
        Producer producer = producer(id.producerId);
        if (producer.guard == null) {
            producer.guard = new Guard(bumpsEpoch);
        }
        producer.guard.epoch = (short) Math.max(producer.guard.epoch, id.epoch);
        return producer.guard;
    }

    /** Returns false if the records are rejected. */
    boolean append(Transaction transaction, Guard guard) {
        Producer producer = producer(transaction.producer.producerId);
        boolean isGuarded = guard != null && guard == producer.guard;
        if (transaction.producer.epoch < producer.epoch || !isOngoing(transaction.producer) && !isGuarded) {
            return false;
        }
        producer.epoch = transaction.producer.epoch;
        producer.open.add(transaction);
        producer.guard = null;
        return true;
    }

    Errors append(TxnMarkerEntry marker) {
        Producer producer = producer(marker.producerId());
        short epoch = marker.producerEpoch();
        boolean endsNextTransaction = marker.transactionVersion() >= 2 && epoch == producer.epoch
            && !producer.open.isEmpty() && epoch != Short.MAX_VALUE;
        if (epoch < producer.epoch || endsNextTransaction) {
            return Errors.INVALID_PRODUCER_EPOCH;
        }
        if (marker.coordinatorEpoch() < producer.coordinatorEpoch) {
            return Errors.TRANSACTION_COORDINATOR_FENCED;
        }
        producer.epoch = epoch;
        producer.coordinatorEpoch = marker.coordinatorEpoch();
        producer.open.forEach(transaction -> transaction.outcomes.add(marker.transactionResult()));
        producer.open.clear();
        if (producer.guard != null && !(producer.guard.bumpsEpoch && producer.guard.epoch == epoch)) {
            producer.guard = null;
        }
        return Errors.NONE;
    }

    /** The transactions with records that no marker has ended. */
    List<Transaction> open() {
        return producers.values().stream().flatMap(producer -> producer.open.stream()).toList();
    }

    private Producer producer(long id) {
        return producers.computeIfAbsent(id, unused -> new Producer());
    }
}
