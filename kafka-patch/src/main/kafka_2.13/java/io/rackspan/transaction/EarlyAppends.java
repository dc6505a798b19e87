// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.yammer.metrics.core.Meter;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import scala.Option;

/**
 * Applies Ongoing and Complete records once they are in the coordinator's own log. This relies on the log's order: a
 * replicated record implies all earlier ones.
 *
 * <p>An addition is still answered only after its replication, and each later record of the transaction lists its
 * partitions. Every future coordinator therefore sends a marker to each partition that has data. If a failover loses a
 * Complete record, the next coordinator repeats the markers. They cannot end the next transaction, because that has no
 * data until its Ongoing record is replicated.
 */
public class EarlyAppends {

    public static final String RATE = "EarlyTransactionAdditionsPerSec";

    /** The end of a record in the transaction log. Another leader epoch can have other records at that offset. */
    private record Position(TopicPartition log, int leaderEpoch, long offset) { }

    private final ReplicaManager replicas;
    private final TransactionPipelining pipelining;
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.server", "ReplicaManager");
    private final Meter rate = metrics.newMeter(RATE, "additions", TimeUnit.SECONDS);

    /**
     * The last Ongoing record of each transaction that was applied without waiting for its replication. Weak keys are
     * compared by identity, so an entry stays for a request that still holds the transaction of an unloaded partition.
     */
    private final Map<TransactionMetadata, Position> applied =
        Caffeine.newBuilder().weakKeys().executor(Runnable::run).<TransactionMetadata, Position>build().asMap();

    /** The end of each partition of the log at its last loading, if that found a transaction with an outcome. */
    private final Map<TopicPartition, Position> loadedOutcomes = new ConcurrentHashMap<>();

    private final Map<String, Object> locks =
        Caffeine.newBuilder().weakValues().executor(Runnable::run).<String, Object>build().asMap();

    public EarlyAppends(ReplicaManager replicas, MetadataCache metadata) {
        this.replicas = replicas;
        this.pipelining = new TransactionPipelining(replicas.config(), metadata);
    }

    /**
     * Runs the additions of one transactional id in turn. Leaders send theirs at the same moment, and one that found
     * the other's local append in progress would be rejected and cost a further round trip.
     */
    public void inTurn(String transactionalId, Runnable addition) {
        if (transactionalId == null || !pipelining.isOn()) {
            addition.run();
            return;
        }
        synchronized (locks.computeIfAbsent(transactionalId, id -> new Object())) {
            addition.run();
        }
    }

    /** Decides how a change is appended. Clients of the older protocol add in one request, and would not gain. */
    public LogAppend begin(TopicPartition log, int coordinatorEpoch, TxnTransitMetadata change) {
        if (!pipelining.isOn()) {
            return LogAppend.REPLICATED;
        }
        return switch (change.txnState()) {
            case COMPLETE_COMMIT, COMPLETE_ABORT -> areOutcomesReplicated(log, coordinatorEpoch)
                ? LogAppend.LOCAL : LogAppend.REPLICATED;
            case ONGOING -> change.clientTransactionVersion().supportsEpochBump()
                ? new Addition(log, coordinatorEpoch, change) : LogAppend.REPLICATED;
            default -> LogAppend.REPLICATED;
        };
    }

    /**
     * A new coordinator reads up to its log end, so it can load an Ongoing record that is not replicated. A second
     * failover could lose that record together with the Complete record before it. Likewise, a client must not be told
     * that its transaction is complete while the loaded outcome can still be lost.
     */
    public void loaded(TopicPartition log, int coordinatorEpoch, TransactionMetadata transaction) {
        if (!pipelining.appliesToCluster()) {
            return;
        }
        TransactionState state = transaction.state();
        if (state == TransactionState.ONGOING) {
            applied.put(transaction, logEnd(log, coordinatorEpoch));
        } else if (state == TransactionState.PREPARE_COMMIT || state == TransactionState.PREPARE_ABORT) {
            loadedOutcomes.put(log, logEnd(log, coordinatorEpoch));
        }
    }

    /**
     * True if every future coordinator will know the transaction's partitions. Only then may a leader be told that its
     * partition is already in the transaction. Needs the transaction's lock.
     */
    public boolean isReplicated(TransactionMetadata transaction) {
        Position position = applied.get(transaction);
        if (position == null) {
            return true;
        }
        if (!isBelowHighWatermark(position)) {
            return false;
        }
        applied.remove(transaction);
        return true;
    }

    public void close() {
        metrics.removeMetric(RATE);
    }

    private boolean areOutcomesReplicated(TopicPartition log, int coordinatorEpoch) {
        Position end = loadedOutcomes.get(log);
        return end == null || end.leaderEpoch != coordinatorEpoch || isBelowHighWatermark(end);
    }

    private boolean isBelowHighWatermark(Position position) {
        Option<Partition> partition = replicas.onlinePartition(position.log);
        Option<UnifiedLog> log = partition.flatMap(Partition::leaderLogIfLocal);
        // The epoch is read last, so the high watermark cannot belong to a later one.
        return log.isDefined() && log.get().highWatermark() >= position.offset
            && partition.get().getLeaderEpoch() == position.leaderEpoch;
    }

    private Position logEnd(TopicPartition log, int coordinatorEpoch) {
        Option<Object> end = replicas.getLogEndOffset(log);
        return new Position(log, coordinatorEpoch, end.isDefined() ? (Long) end.get() : Long.MAX_VALUE);
    }

    /**
     * The callback or the appending thread settles the pending state, whichever comes first. A failed local append
     * runs the callback before the replica manager returns, so it applies nothing.
     */
    private final class Addition implements LogAppend {

        private final TopicPartition log;
        private final int coordinatorEpoch;
        private final TxnTransitMetadata change;
        private final AtomicBoolean isClaimed = new AtomicBoolean();

        private Addition(TopicPartition log, int coordinatorEpoch, TxnTransitMetadata change) {
            this.log = log;
            this.coordinatorEpoch = coordinatorEpoch;
            this.change = change;
        }

        @Override
        public boolean claimForCallback() {
            return isClaimed.compareAndSet(false, true);
        }

        @Override
        public void submitted(TransactionMetadata transaction) {
            Position end = logEnd(log, coordinatorEpoch);
            transaction.inLock(() -> {
                if (isClaimed.compareAndSet(false, true)) {
                    applied.put(transaction, end);
                    transaction.completeTransitionTo(change);
                    rate.mark();
                }
                return null;
            });
        }
    }
}
