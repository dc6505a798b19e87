// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** The readings of a {@link TransactionCheck}. Stock Kafka serves all of them. */
interface TransactionCluster {

    /** A transaction that has records but no marker in a partition. */
    record Open(TopicPartition partition, long producerId, long startOffset) { }

    /** The offsets up to which such consumers can read. Deleted partitions are left out. */
    Map<TopicPartition, Long> ends(Set<TopicPartition> partitions, IsolationLevel isolation)
        throws ExecutionException, InterruptedException;

    /** The first offsets with this timestamp or a later one; -1 where there is none. */
    Map<TopicPartition, Long> offsetsSince(Set<TopicPartition> partitions, long timestampMs)
        throws ExecutionException, InterruptedException;

    /** The value of transaction.max.timeout.ms. */
    long maxTimeoutMs() throws ExecutionException, InterruptedException;

    /** Those of the partitions whose producers the user may list. */
    Set<TopicPartition> readable(Set<TopicPartition> partitions) throws ExecutionException, InterruptedException;

    List<Open> open(Set<TopicPartition> partitions) throws ExecutionException, InterruptedException;

    /** The coordinators' state of these producers, by id. It fails unless every coordinator has responded. */
    Map<Long, TransactionDescription> coordinated(Set<Long> producerIds)
        throws ExecutionException, InterruptedException;

    /** True if {@link #coordinated} may omit a producer because of the user's permissions. */
    boolean mayHideProducers() throws ExecutionException, InterruptedException;
}
