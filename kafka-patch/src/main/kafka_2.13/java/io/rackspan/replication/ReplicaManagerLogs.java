// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.LogReadInfo;
import org.apache.kafka.storage.internals.log.LogReadResult;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

import scala.Option;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Serves a stream with the same reads as an ordinary fetch of a follower, including its replication quota. Small
 * amounts of new records of an unthrottled partition come from its {@link LogTail} instead, which also spares most
 * reports their read.
 */
final class ReplicaManagerLogs implements LeaderLogs {

    /** Above these sizes, sending directly from the file costs less than a copy. */
    private static final int TAIL_PARTITION_BYTES = 16 << 10;
    private static final int TAIL_RESPONSE_BYTES = 256 << 10;

    private final ReplicaManager replicas;
    private final ReplicaQuota quota;
    private final int follower;

    ReplicaManagerLogs(ReplicaManager replicas, ReplicaQuota quota, int follower) {
        this.replicas = replicas;
        this.quota = quota;
        this.follower = follower;
    }

    @Override
    public List<Result> report(List<Fetch> positions, long brokerEpoch) {
        FetchParams params = params(brokerEpoch, 0);
        List<Result> results = new ArrayList<>(positions.size());
        for (Fetch fetch : positions) {
            results.add(fetch.known() == null ? null : reportKnown(fetch, params));
        }
        return complete(results, positions, params, true);
    }

    @Override
    public List<Result> read(List<Fetch> positions, int maxBytes) {
        List<Result> results = new ArrayList<>(positions.size());
        int copied = 0;
        for (Fetch fetch : positions) {
            Result result = readTail(fetch, Math.min(maxBytes, TAIL_RESPONSE_BYTES) - copied);
            copied += result == null ? 0 : FetchResponse.recordsSize(result.data());
            results.add(result);
        }
        return complete(results, positions, params(-1, maxBytes - copied), false);
    }

    /** Replaces the results that are null by those of ordinary fetches. */
    private List<Result> complete(List<Result> results, List<Fetch> positions, FetchParams params,
                                  boolean acknowledge) {
        List<Fetch> ordinary = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            if (results.get(i) == null) {
                ordinary.add(positions.get(i));
            }
        }
        if (!ordinary.isEmpty()) {
            Iterator<Result> others = fetch(ordinary, params, acknowledge).iterator();
            results.replaceAll(result -> result == null ? others.next() : result);
        }
        return results;
    }

    @Override
    public void sent(TopicIdPartition partition, int bytes) {
        if (quota.isThrottled(partition.topicPartition())) {
            quota.record(bytes);
        }
        var stats = replicas.brokerTopicStats();
        boolean isReassignment = replicas.isAddingReplica(partition.topicPartition(), follower);
        stats.updateBytesOut(partition.topic(), true, isReassignment, bytes);
        stats.topicStats(partition.topic()).totalFetchRequestRate().mark();
        stats.allTopicsStats().totalFetchRequestRate().mark();
    }

    @Override
    public void caughtUp(TopicIdPartition partition, long timeMs) {
        var online = replicas.onlinePartition(partition.topicPartition());
        if (online.isDefined()) {
            var replica = online.get().getReplica(follower);
            if (replica.isDefined()) {
                replica.get().markCaughtUp(timeMs);
            }
        }
    }

    /** Returns null after an error, which an ordinary fetch then finds again and translates. */
    private Result reportKnown(Fetch fetch, FetchParams params) {
        Option<Partition> online = replicas.onlinePartition(fetch.partition().topicPartition());
        if (online.isEmpty() || !online.get().topicId().contains(fetch.partition().topicId())) {
            return null;
        }
        long timeMs = System.currentTimeMillis();
        LogReadInfo read;
        try {
            read = online.get().fetchRecords(params, fetch.data(), timeMs, 0, false, true, fetch.known());
        } catch (ApiException e) {
            return null;
        }
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData()
            .setPartitionIndex(fetch.partition().partition())
            .setHighWatermark(read.highWatermark())
            .setLastStableOffset(read.lastStableOffset())
            .setLogStartOffset(read.logStartOffset());
        read.divergingEpoch().ifPresent(data::setDivergingEpoch);
        return new Result(data, read.logEndOffset(), timeMs);
    }

    /** Returns null if the partition needs an ordinary read, which also finds any error. */
    private Result readTail(Fetch fetch, int maxBytes) {
        Option<Partition> online = replicas.onlinePartition(fetch.partition().topicPartition());
        if (online.isEmpty() || !serves(online.get(), fetch) || quota.isThrottled(fetch.partition().topicPartition())) {
            return null;
        }
        Option<UnifiedLog> local = online.get().log();
        if (local.isEmpty()) {
            return null;
        }
        UnifiedLog log = local.get();
        long timeMs = System.currentTimeMillis();
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData()
            .setPartitionIndex(fetch.partition().partition())
            .setHighWatermark(log.highWatermark())
            .setLastStableOffset(log.lastStableOffset())
            .setLogStartOffset(log.logStartOffset());
        int limit = Math.min(Math.min(maxBytes, fetch.data().maxBytes), TAIL_PARTITION_BYTES);
        ByteBuffer records = fetch.tail().read(log, fetch.data().fetchOffset, limit);
        // A log is truncated only after its leader epoch has ended, so no lock is needed if the epoch still holds.
        if (records == null || !serves(online.get(), fetch)) {
            return null;
        }
        data.setRecords(MemoryRecords.readableRecords(records.slice()));
        return new Result(data, fetch.tail().endOffset(), timeMs);
    }

    private boolean serves(Partition partition, Fetch fetch) {
        return partition.isLeader() && partition.getLeaderEpoch() == fetch.data().currentLeaderEpoch.orElse(-1) &&
            partition.getReplica(follower).isDefined();
    }

    private FetchParams params(long brokerEpoch, int maxBytes) {
        return new FetchParams(follower, brokerEpoch, 0, 0, maxBytes, FetchIsolation.LOG_END, Optional.empty());
    }

    private List<Result> fetch(List<Fetch> positions, FetchParams params, boolean acknowledge) {
        List<Tuple2<TopicIdPartition, FetchRequest.PartitionData>> named = new ArrayList<>(positions.size());
        for (Fetch fetch : positions) {
            if (fetch.partition().topic() != null) {
                named.add(new Tuple2<>(fetch.partition(), fetch.data()));
            }
        }
        Iterator<Tuple2<TopicIdPartition, LogReadResult>> read = CollectionConverters.asJava(
            replicas.readFromLog(params, CollectionConverters.asScala(named), quota, !acknowledge).iterator());
        List<Result> results = new ArrayList<>(positions.size());
        for (Fetch fetch : positions) {
            results.add(fetch.partition().topic() == null
                ? new Result(FetchResponse.partitionResponse(fetch.partition(), Errors.UNKNOWN_TOPIC_ID), -1, -1)
                : result(fetch.partition(), read.next()._2(), !acknowledge));
        }
        return results;
    }

    private Result result(TopicIdPartition partition, LogReadResult read, boolean isSent) {
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData()
            .setPartitionIndex(partition.partition())
            .setErrorCode(read.error().code())
            .setHighWatermark(read.highWatermark())
            .setLastStableOffset(read.lastStableOffset().orElse(FetchResponse.INVALID_LAST_STABLE_OFFSET))
            .setLogStartOffset(read.leaderLogStartOffset())
            .setRecords(read.info().records);
        read.divergingEpoch().ifPresent(data::setDivergingEpoch);
        Option<UnifiedLog> log = isSent ? replicas.localLog(partition.topicPartition()) : Option.empty();
        int lateBatch = log.isEmpty() ? 0 : Batches.findLateBatch(log.get(), read.info());
        return new Result(data, read.leaderLogEndOffset(), read.fetchTimeMs(), lateBatch);
    }
}
