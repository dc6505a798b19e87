// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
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
 *
 * <p>A new coordinator also holds records that are not replicated, because it loads its whole log. At every level, it
 * confirms their partitions and sends their markers only once they are.
 */
public class EarlyAppends {

    public static final String RATE = "EarlyTransactionAdditionsPerSec";

    /** The end of a record in the transaction log. Another leader epoch can have other records at that offset. */
    private record Position(TopicPartition log, int leaderEpoch, long offset) { }

    private final ReplicaManager replicas;
    private final TransactionPipelining pipelining;
    private final CommitRacks racks;
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.server", "ReplicaManager");
    private final Meter rate = metrics.newMeter(RATE, "additions", TimeUnit.SECONDS);

    /**
     * The last Ongoing record of each transaction that was applied without waiting for its replication. Weak keys are
     * compared by identity, so an entry stays for a request that still holds the transaction of an unloaded partition.
     */
    private final Map<TransactionMetadata, Position> applied = weakMap();

    /** The loaded Prepare records whose markers have not been released. */
    private final Map<TransactionMetadata, Position> prepared = weakMap();

    /** The last Prepare record of each partition of the log that was loaded above the high watermark. */
    private final Map<TopicPartition, Position> loadedOutcomes = new ConcurrentHashMap<>();

    private final Map<String, Object> locks =
        Caffeine.newBuilder().weakValues().executor(Runnable::run).<String, Object>build().asMap();

    public EarlyAppends(ReplicaManager replicas, MetadataCache metadata, Time time) {
        this.replicas = replicas;
        this.racks = new CommitRacks(metadata, time);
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
     * Notes a record that a new coordinator has read above the high watermark, so a second failover can lose it. The
     * next coordinator would then miss an added partition, or abort a transaction that has commit markers.
     */
    public void loadedAhead(TopicPartition log, int coordinatorEpoch, TransactionMetadata transaction, long end) {
        Position position = new Position(log, coordinatorEpoch, end);
        TransactionState state = transaction.state();
        if (state == TransactionState.ONGOING) {
            applied.put(transaction, position);
        } else if (state == TransactionState.PREPARE_COMMIT || state == TransactionState.PREPARE_ABORT) {
            prepared.put(transaction, position);
            loadedOutcomes.put(log, position);
        }
    }

    /**
     * Notes the last loaded record of a transaction. Even below the high watermark, it may be in too few racks. It may
     * also be outdated, because Kafka stops reading when the leader epoch ends, and still uses what it has read.
     */
    public void loaded(TopicPartition log, int coordinatorEpoch, TransactionMetadata transaction) {
        if (!transaction.topicPartitions().isEmpty()) {
            (transaction.state() == TransactionState.ONGOING ? applied : prepared)
                .putIfAbsent(transaction, new Position(log, coordinatorEpoch, 0));
        }
    }

    /**
     * True if every future coordinator will know the transaction's partitions. Only then may a leader be told that its
     * partition is already in the transaction. Needs the transaction's lock.
     */
    public boolean isReplicated(TransactionMetadata transaction) {
        return release(applied, transaction);
    }

    /** True if the markers must wait, because a future coordinator may not know the transaction's outcome. */
    public boolean holdsMarkers(TransactionMetadata transaction) {
        return !release(prepared, transaction);
    }

    public void close() {
        metrics.removeMetric(RATE);
    }

    private static Map<TransactionMetadata, Position> weakMap() {
        return Caffeine.newBuilder().weakKeys().executor(Runnable::run).<TransactionMetadata, Position>build().asMap();
    }

    /** Forgets the transaction's record if that is replicated to the racks of its topics. Returns false otherwise. */
    private boolean release(Map<TransactionMetadata, Position> records, TransactionMetadata transaction) {
        Position position = records.get(transaction);
        if (position == null) {
            return true;
        }
        if (!isBelowHighWatermark(position) || racks.isShort(replicas, position.log, transaction.topicPartitions())) {
            return false;
        }
        records.remove(transaction);
        return true;
    }

    /** A client must not be told that its transaction is complete while the loaded outcome can still be lost. */
    private boolean areOutcomesReplicated(TopicPartition log, int coordinatorEpoch) {
        Position end = loadedOutcomes.get(log);
        return end == null || end.leaderEpoch != coordinatorEpoch || isBelowHighWatermark(end);
    }

    private boolean isBelowHighWatermark(Position position) {
        Option<Partition> partition = replicas.onlinePartition(position.log);
        Option<UnifiedLog> log = partition.flatMap(Partition::leaderLogIfLocal);
        if (log == null) { // A mock in Kafka's tests
            return true;
        }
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
