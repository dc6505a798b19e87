// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.partition.CommittedPartitionState;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.partition.minimums.Leadership;
import io.rackspan.partition.minimums.RackGates;

import org.mockito.Mockito;
import org.mockito.invocation.InvocationOnMock;
import org.mockito.stubbing.Answer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

import scala.Function1;
import scala.Option;
import scala.runtime.BoxedUnit;

/** One partition of the transaction log. A failover can lose any suffix that is not replicated. */
final class ReplicatedLog {

    static final TopicIdPartition ID = new TopicIdPartition(new Uuid(1, 1), 0, Topic.TRANSACTION_STATE_TOPIC_NAME);

    /** An append in a broker's purgatory. As in Kafka, it knows its offset but not its leader epoch. */
    record Waiting(int broker, int end, Consumer<Errors> callback) { }

    private record Entry(SimpleRecord bytes, TransactionMetadata content) { }

    final List<Waiting> waiting = new ArrayList<>();
    int leader;
    int epoch;
    int highWatermark;
    int appends;

    /** It only decides the racks that the coordinator sees. */
    Set<Integer> isr = Set.copyOf(ClusterMetadata.BROKERS);

    /** Too few replicas are in sync, so appends that wait for replication are rejected. */
    boolean isShort;

    /** True while the callback of a failed append runs. */
    boolean isFailing;
    /** The offset at which a read fails. */
    long unreadable = Long.MAX_VALUE;

    /** Runs inside each append, before the replica manager returns. */
    Consumer<TransactionMetadata> duringAppend = change -> { };

    private final List<Entry> entries = new ArrayList<>();

    /** No failover loses records below this offset. A new leader's high watermark can be lower. */
    private int safe;

    int end() {
        return entries.size();
    }

    void add(SimpleRecord record) {
        TransactionLog.TxnRecord read =
            (TransactionLog.TxnRecord) TransactionLog.read(record.key().duplicate(), record.value().duplicate());
        entries.add(new Entry(record, read.metadata()));
    }

    void replicate(int end) {
        highWatermark = Math.max(highWatermark, end);
        safe = Math.max(safe, end);
    }

    /** The number of records that a failover can lose. */
    int unsafe() {
        return end() - safe;
    }

    void elect(int broker, int lost, int highWatermarkLag) {
        entries.subList(end() - lost, end()).clear();
        highWatermark = Math.max(0, highWatermark - highWatermarkLag);
        leader = broker;
        epoch++;
    }

    boolean hasOngoing(TransactionMetadata cached) {
        return entries.stream().map(Entry::content).anyMatch(record -> record.state() == TransactionState.ONGOING
            && record.transactionalId().equals(cached.transactionalId())
            && record.txnStartTimestamp() == cached.txnStartTimestamp()
            && record.topicPartitions().equals(cached.topicPartitions()));
    }

    /** Completes a waiting append if Kafka's check would. */
    void check(Waiting append) {
        if (append.broker != leader) {
            complete(append, Errors.NOT_LEADER_OR_FOLLOWER);
        } else if (highWatermark >= append.end) {
            complete(append, Errors.NONE);
        }
    }

    void complete(Waiting append, Errors error) {
        waiting.remove(append);
        isFailing = error != Errors.NONE;
        append.callback.accept(error);
        isFailing = false;
    }

    private UnifiedLog localLog() {
        return stub(UnifiedLog.class, call -> switch (call.getMethod().getName()) {
            case "logStartOffset" -> 0L;
            case "damage" -> null;
            case "highWatermark" -> (long) highWatermark;
            case "read" -> read(call.<Long>getArgument(0));
            default -> unexpected(call);
        });
    }

    /** The part of a broker's replica manager that a transaction coordinator uses. */
    ReplicaManager replicaManager(int broker, SwitchedConfig config, MetadataCache metadata) {
        UnifiedLog log = localLog();
        RackGates gates = gates(broker, log, metadata);
        Partition partition = stub(Partition.class, call -> switch (call.getMethod().getName()) {
            case "leaderLogIfLocal" -> Option.apply(leader == broker ? log : null);
            case "getLeaderEpoch" -> epoch;
            case "rackGates" -> gates;
            default -> unexpected(call);
        });
        return stub(ReplicaManager.class, call -> switch (call.getMethod().getName()) {
            case "config" -> config;
            case "topicIdPartition" -> ID;
            case "onlinePartition" -> Option.apply(partition);
            case "getLog" -> Option.apply(log);
            case "getLogEndOffset" -> Option.apply(leader == broker ? Long.valueOf(end()) : null);
            case "appendRecords" -> append(broker, call);
            default -> call.getMethod().getName().contains("$default$") ? call.callRealMethod() : unexpected(call);
        });
    }

    private RackGates gates(int broker, UnifiedLog log, MetadataCache metadata) {
        return new RackGates(ID.topicPartition(), metadata, Leadership.of(
            () -> leader == broker ? log : null, () -> new CommittedPartitionState(isr, LeaderRecoveryState.RECOVERED),
            () -> ClusterMetadata.BROKERS, unused -> 1));
    }

    private FetchDataInfo read(long offset) {
        if (offset >= unreadable) {
            throw new IllegalStateException("unreadable");
        }
        SimpleRecord[] records = entries.stream().limit(unreadable).skip(offset).map(Entry::bytes)
            .toArray(SimpleRecord[]::new);
        return new FetchDataInfo(new LogOffsetMetadata(offset),
            MemoryRecords.withRecords(offset, Compression.NONE, records));
    }

    private Object append(int broker, InvocationOnMock call) {
        boolean waits = call.<Short>getArgument(1) < 0;
        scala.collection.Map<TopicIdPartition, MemoryRecords> records = call.getArgument(4);
        Function1<Map<TopicIdPartition, PartitionResponse>, BoxedUnit> callback = call.getArgument(5);
        Waiting append =
            new Waiting(broker, end() + 1, error -> callback.apply(Map.of(ID, new PartitionResponse(error))));
        if (broker != leader || waits && isShort) {
            complete(append, broker == leader ? Errors.NOT_ENOUGH_RACKS : Errors.NOT_LEADER_OR_FOLLOWER);
            return null;
        }
        add(new SimpleRecord(records.apply(ID).records().iterator().next()));
        appends++;
        if (waits) {
            waiting.add(append);
        }
        duringAppend.accept(entries.get(end() - 1).content);
        if (!waits) {
            complete(append, Errors.NONE);
        }
        return null;
    }

    private static <T> T stub(Class<T> type, Answer<Object> answer) {
        return Mockito.mock(type, Mockito.withSettings().stubOnly().defaultAnswer(answer));
    }

    private static Object unexpected(InvocationOnMock call) {
        throw new UnsupportedOperationException(call.getMethod().getName());
    }
}
