// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.ProducerIdAndEpoch;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What a client knows of one transaction, and what the markers made of its records. */
final class Transaction {

    final String id;
    final ProducerIdAndEpoch producer;
    final List<TopicPartition> partitions;
    final Set<TopicPartition> written = new HashSet<>();
    final Set<TransactionResult> outcomes = EnumSet.noneOf(TransactionResult.class);

    /** Null until the client sends EndTxn. */
    TransactionResult requested;
    boolean isAcknowledged;

    /** A client of the older protocol writes only after the response to its addition. */
    boolean isAdded;

    Transaction(String id, ProducerIdAndEpoch producer, List<TopicPartition> partitions) {
        this.id = id;
        this.producer = producer;
        this.partitions = partitions;
    }

    /** All records have one outcome. It is the acknowledged one, and an abort unless a commit was requested. */
    boolean isCorrect() {
        boolean mayCommit = requested == TransactionResult.COMMIT;
        return outcomes.size() <= 1 && (mayCommit || !outcomes.contains(TransactionResult.COMMIT))
            && !(mayCommit && isAcknowledged && outcomes.contains(TransactionResult.ABORT));
    }

    @Override
    public String toString() {
        return id + " " + producer + " (requested " + requested + (isAcknowledged ? ", acknowledged)" : ")");
    }
}
