// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.coordinator.transaction.CoordinatorEpochAndTxnMetadata;
import kafka.coordinator.transaction.InitProducerIdResult;
import kafka.coordinator.transaction.TransactionConfig;
import kafka.coordinator.transaction.TransactionCoordinator;
import kafka.coordinator.transaction.TransactionMarkerChannelManager;
import kafka.coordinator.transaction.TransactionStateManager;
import kafka.server.ReplicaManager;

import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.RequestCompletionHandler;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.ProducerIdAndEpoch;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.server.common.TransactionVersion;

import org.mockito.Mockito;

import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import scala.Function1;
import scala.Option;
import scala.runtime.BoxedUnit;

/** Kafka's three coordinator classes on one broker, with the product's hooks, or with one {@link Rule} removed. */
final class Coordinator {

    static final int TRANSACTION_TIMEOUT_MS = 60_000;

    private static final TransactionConfig LIMITS =
        new TransactionConfig(Integer.MAX_VALUE, 900_000, 1, (short) 3, 1 << 20, 1 << 20, 2, 1000, 1000, false, 30_000);
    private static final Metrics METRICS = new Metrics();

    final SwitchedConfig config;
    final QueuedTasks loads = new QueuedTasks();
    final TransactionMarkerChannelManager markers;

    private final ReplicatedLog log;
    private final Rule removed;
    private final TransactionStateManager state;
    private final TransactionCoordinator coordinator;
    private long nextProducerId;
    private boolean isVerifying;

    Coordinator(int id, SwitchedConfig config, ReplicatedLog log, MetadataCache metadata, Time time, Rule removed) {
        this.config = config;
        this.log = log;
        this.removed = removed;
        this.nextProducerId = 1000L * (id + 1);
        this.state = new StateManager(id, log.replicaManager(id, config, metadata), metadata, time);
        MarkerBatches batches = new Batches(new TransactionPipelining(config, metadata));
        // A static mock would not survive the simulation's tests, which clear Mockito's caches.
        NetworkClient noNetwork = Mockito.mock(NetworkClient.class, Mockito.withSettings().stubOnly());
        this.markers = new TransactionMarkerChannelManager(config, metadata, noNetwork, state, time) {
            @Override
            public MarkerBatches markerBatches() {
                return batches;
            }
        };
        this.coordinator = new TransactionCoordinator(LIMITS, loads, () -> () -> nextProducerId++, state, markers, time,
            new LogContext());
        state.startup(() -> 1, false);
    }

    void elect() {
        coordinator.onElection(0, log.epoch);
    }

    void resign() {
        coordinator.onResignation(0, Option.apply(log.epoch));
    }

    /** The sender thread can put markers back into a queue just after the resignation has emptied it. */
    void resignWithoutRemovingMarkers() {
        state.removeTransactionsForTxnTopicPartition(0, log.epoch);
    }

    Optional<TransactionMetadata> cached(String id) {
        Option<CoordinatorEpochAndTxnMetadata> found = state.getTransactionState(id).getOrElse(Option::empty);
        return found.isDefined() ? Optional.of(found.get().transactionMetadata()) : Optional.empty();
    }

    void init(String id, Consumer<InitProducerIdResult> respond) {
        coordinator.handleInitProducerId(id, TRANSACTION_TIMEOUT_MS, false, false, Option.empty(), unit(respond),
            RequestLocal.noCaching());
    }

    void add(String id, ProducerIdAndEpoch producer, Set<TopicPartition> partitions, TransactionVersion version,
             Consumer<Errors> respond) {
        coordinator.handleAddPartitionsToTransaction(id, producer.producerId, producer.epoch, partitions,
            unit(respond), version, RequestLocal.noCaching());
    }

    void verify(String id, ProducerIdAndEpoch producer, TopicPartition partition, Consumer<Errors> respond) {
        isVerifying = true;
        coordinator.handleVerifyPartitionsInTransaction(id, producer.producerId, producer.epoch, Set.of(partition),
            unit(result -> respond.accept(Errors.forCode(result.topicResults().find(partition.topic())
                .resultsByPartition().find(partition.partition()).partitionErrorCode()))));
        isVerifying = false;
    }

    void end(String id, ProducerIdAndEpoch producer, TransactionResult result, TransactionVersion version,
             BiConsumer<Errors, ProducerIdAndEpoch> respond) {
        coordinator.handleEndTransaction(id, producer.producerId, producer.epoch, result, version,
            (error, nextId, nextEpoch) -> {
                respond.accept(error, new ProducerIdAndEpoch((Long) nextId, (Short) nextEpoch));
                return BoxedUnit.UNIT;
            }, RequestLocal.noCaching());
    }

    void abortTimedOut() {
        coordinator.abortTimedOutTransactions(transaction -> (error, id, epoch) -> BoxedUnit.UNIT);
    }

    private static <T> Function1<T, BoxedUnit> unit(Consumer<T> action) {
        return value -> {
            action.accept(value);
            return BoxedUnit.UNIT;
        };
    }

    private final class StateManager extends TransactionStateManager {

        private final EarlyAppends appends;

        StateManager(int id, ReplicaManager replicas, MetadataCache metadata, Time time) {
            super(id, loads, replicas, metadata, LIMITS, time, METRICS);
            this.appends = new Appends(replicas, metadata, time);
        }

        @Override
        public EarlyAppends earlyAppends() {
            return appends;
        }

        @Override
        public void appendTransactionToLog(String id, int epoch, TxnTransitMetadata change,
                                           Function1<Errors, BoxedUnit> callback, Function1<Errors, Object> retry,
                                           RequestLocal local) {
            boolean ignoresEpoch =
                removed == Rule.CALLBACK_CHECKS_COORDINATOR_EPOCH && change.txnState() == TransactionState.ONGOING;
            super.appendTransactionToLog(id, epoch, change, error -> callback.apply(
                ignoresEpoch && error == Errors.NOT_COORDINATOR && !log.isFailing ? Errors.NONE : error), retry, local);
        }
    }

    private final class Appends extends EarlyAppends {

        Appends(ReplicaManager replicas, MetadataCache metadata, Time time) {
            super(replicas, metadata, time);
        }

        @Override
        public boolean isReplicated(TransactionMetadata transaction) {
            return removed == (isVerifying ? Rule.VERIFICATION_NEEDS_REPLICATION : Rule.SHORTCUT_NEEDS_REPLICATION)
                || super.isReplicated(transaction);
        }

        @Override
        public void loadedAhead(TopicPartition partition, int epoch, TransactionMetadata transaction, long end) {
            boolean isOngoing = transaction.state() == TransactionState.ONGOING;
            if (removed != (isOngoing ? Rule.LOADED_RECORDS_NEED_REPLICATION : Rule.LOADED_OUTCOMES_NEED_REPLICATION)) {
                super.loadedAhead(partition, epoch, transaction, end);
            }
        }

        @Override
        public LogAppend begin(TopicPartition partition, int epoch, TxnTransitMetadata change) {
            Rule waits = switch (change.txnState()) {
                case EMPTY -> Rule.INITIALIZATION_WAITS_FOR_REPLICATION;
                case ONGOING -> Rule.ADDITION_IS_ANSWERED_AFTER_REPLICATION;
                case PREPARE_COMMIT, PREPARE_ABORT -> Rule.PREPARE_WAITS_FOR_REPLICATION;
                default -> null;
            };
            if (removed != null && removed == waits) {
                return LogAppend.LOCAL;
            }
            LogAppend append = super.begin(partition, epoch, change);
            boolean changesFailures =
                removed == Rule.FAILED_APPEND_APPLIES_NOTHING || removed == Rule.CALLBACK_KEEPS_LATER_PENDING_STATE;
            return changesFailures && change.txnState() == TransactionState.ONGOING ? new Careless(append) : append;
        }
    }

    /** An addition whose callback, after a failure, either always or never clears the pending state. */
    private final class Careless implements LogAppend {

        private final LogAppend append;

        Careless(LogAppend append) {
            this.append = append;
        }

        @Override
        public boolean claimForCallback() {
            if (!log.isFailing || append == LogAppend.REPLICATED) {
                return append.claimForCallback();
            }
            if (removed == Rule.FAILED_APPEND_APPLIES_NOTHING) {
                return false;
            }
            append.claimForCallback();
            return true;
        }

        @Override
        public void submitted(TransactionMetadata transaction) {
            append.submitted(transaction);
        }
    }

    private final class Batches extends MarkerBatches {

        Batches(TransactionPipelining pipelining) {
            super(pipelining);
        }

        @Override
        public boolean isCollecting(int broker) {
            return removed != Rule.MARKERS_ARE_COLLECTED && super.isCollecting(broker);
        }

        @Override
        public RequestCompletionHandler sending(int broker, RequestCompletionHandler handler) {
            RequestCompletionHandler ending = super.sending(broker, handler);
            if (removed != Rule.DISCONNECTION_ENDS_COLLECTION || ending == handler) {
                return ending;
            }
            return response -> (response.wasDisconnected() ? handler : ending).onComplete(response);
        }

        @Override
        public boolean takeDisconnection(int broker) {
            return removed != Rule.DISCONNECTION_REROUTES_MARKERS && super.takeDisconnection(broker);
        }
    }
}
