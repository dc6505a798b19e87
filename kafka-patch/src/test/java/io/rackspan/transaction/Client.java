// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.ProducerIdAndEpoch;
import org.apache.kafka.server.common.TransactionVersion;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The producers of one transactional id, one after another. A request is repeated without waiting for its response, so
 * duplicates arrive late and in any order. The older protocol cannot fence late writes and late EndTxn requests, in
 * Kafka either, so only its additions outlive their transaction.
 */
final class Client {

    final String id;
    final List<Transaction> transactions = new ArrayList<>();
    int commits;

    private final History history;
    private final TransactionVersion version;
    private final Set<ProducerIdAndEpoch> initialized = new HashSet<>();

    /** Null while the producer is being initialized. */
    private Transaction current;
    private int incarnation;

    Client(History history, String id, TransactionVersion version) {
        this.history = history;
        this.id = id;
        this.version = version;
    }

    /** Starts a new producer, which fences the previous one. */
    void restart() {
        current = null;
        incarnation++;
    }

    void abort() {
        if (current != null && current.requested == null) {
            current.requested = TransactionResult.ABORT;
        }
    }

    /** Sends the requests that the producer is waiting for. */
    void act() {
        Transaction transaction = current;
        if (transaction == null) {
            init();
        } else if (transaction.requested != null || transaction.written.containsAll(transaction.partitions)) {
            end(transaction);
        } else if (!version.supportsEpochBump() && !transaction.isAdded) {
            addAll(transaction);
        } else {
            transaction.partitions.stream().filter(partition -> !transaction.written.contains(partition))
                .forEach(partition -> write(transaction, partition));
        }
    }

    private void init() {
        int asking = incarnation;
        history.toCoordinator(id + " init", coordinator -> {
            if (asking != incarnation || current != null) {
                return;
            }
            coordinator.init(id, result -> history.send(id + " " + result, () -> {
                if (result.error() == Errors.NONE && asking == incarnation && current == null) {
                    ProducerIdAndEpoch producer = new ProducerIdAndEpoch(result.producerId(), result.producerEpoch());
                    history.require(initialized.add(producer), producer + " was given out twice");
                    begin(producer);
                }
            }));
        });
    }

    private void begin(ProducerIdAndEpoch producer) {
        List<TopicPartition> partitions = new ArrayList<>(ClusterMetadata.PARTITIONS);
        Collections.shuffle(partitions, history.random);
        current = new Transaction(id, producer, partitions.subList(0, 1 + history.random.nextInt(partitions.size())));
        transactions.add(current);
    }

    private void addAll(Transaction transaction) {
        history.toCoordinator(id + " adds " + transaction.partitions, coordinator -> coordinator.add(id,
            transaction.producer, Set.copyOf(transaction.partitions), version,
            response(transaction, () -> transaction.isAdded = true)));
    }

    /** A leader adds the partition or verifies it. Older request versions make it verify for a newer client too. */
    private void write(Transaction transaction, TopicPartition partition) {
        DataPartition log = history.data(partition);
        boolean adds = version.supportsEpochBump() && history.random.nextInt(4) > 0;
        if (log.isOngoing(transaction.producer)) {
            append(transaction, partition, null);
            return;
        }
        DataPartition.Guard guard = log.guard(transaction.producer, version.supportsEpochBump());
        String request = id + " " + transaction.producer + (adds ? " adds " : " verifies ") + partition;
        history.toCoordinator(request, coordinator -> {
            Consumer<Errors> respond = response(transaction, () -> append(transaction, partition, guard));
            if (adds) {
                coordinator.add(id, transaction.producer, Set.of(partition), version, respond);
            } else {
                coordinator.verify(id, transaction.producer, partition, respond);
            }
        });
    }

    private void append(Transaction transaction, TopicPartition partition, DataPartition.Guard guard) {
        // The leader recognizes a repeated batch by its sequence number.
        boolean isDuplicate = transaction.written.contains(partition);
        boolean isLate = transaction != current || transaction.requested != null;
        if (!isDuplicate && (version.supportsEpochBump() || !isLate)
            && history.data(partition).append(transaction, guard)) {
            transaction.written.add(partition);
            history.note(transaction + " is written to " + partition);
        }
    }

    private void end(Transaction transaction) {
        if (transaction.requested == null) {
            transaction.requested = TransactionResult.COMMIT;
        }
        history.toCoordinator("end of " + transaction, coordinator -> {
            if (version.supportsEpochBump() || transaction == current) {
                coordinator.end(id, transaction.producer, transaction.requested, version,
                    (error, next) -> response(transaction, () -> ended(transaction, next)).accept(error));
            }
        });
    }

    private void ended(Transaction transaction, ProducerIdAndEpoch next) {
        if (transaction == current) {
            transaction.isAcknowledged = true;
            commits += transaction.requested == TransactionResult.COMMIT ? 1 : 0;
            begin(version.supportsEpochBump() ? next : transaction.producer);
        }
    }

    private Consumer<Errors> response(Transaction transaction, Runnable onSuccess) {
        return error -> history.send(error + " for " + transaction, () -> {
            boolean isRetried = error.exception() instanceof RetriableException
                || error == Errors.CONCURRENT_TRANSACTIONS || error == Errors.TRANSACTION_ABORTABLE;
            if (error == Errors.NONE) {
                onSuccess.run();
            } else if (!isRetried && transaction == current) {
                restart();
            }
        });
    }
}
