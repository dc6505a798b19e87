// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import kafka.cluster.Partition;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteRecordsResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.TopicIdPartition;
import org.apache.kafka.server.purgatory.DeleteRecordsPartitionStatus;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.recovery.DeletionReports;
import io.rackspan.metadata.recovery.LogReports;
import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.storage.LogStart;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * Tells the controller of the deletions that a replica outside the ISR has missed, for the protected partitions that
 * this broker leads. That replica could be elected before it fetches again. Other deletions cause no metadata.
 */
public final class DeletionReporter implements MetadataPublisher {

    /** The least time that a DeleteRecords response waits, whatever is left of the request's timeout. */
    static final long MIN_HOLD_MS = 3_000;

    /** Where a deletion is known. */
    public enum Spread {
        /** Every replica or the controller knows it, or it is not this broker's matter. */
        COMPLETE,
        /** Only members of the ISR lack it, and they are about to fetch. */
        FETCHING,
        /** The controller has to record it. */
        MISSED
    }

    private record Awaited(TopicPartition name, long offset) { }

    private final Supplier<MetadataImage> metadata;
    private final Function<TopicPartition, Partition> partitions;
    private final Runnable heartbeatNow;
    private final Scheduler scheduler;

    /** The log start offsets that may not have spread completely. */
    private final Map<TopicPartition, Long> pending = new ConcurrentHashMap<>();

    /** The partitions of DeleteRecords responses that wait, each with its outcome. */
    private final Map<CompletableFuture<Errors>, Awaited> held = new ConcurrentHashMap<>();

    /** @param partitions the online partition of a name, or null */
    public DeletionReporter(Supplier<MetadataImage> metadata, Function<TopicPartition, Partition> partitions,
                            Runnable heartbeatNow, Scheduler scheduler) {
        this.metadata = metadata;
        this.partitions = partitions;
        this.heartbeatNow = heartbeatNow;
        this.scheduler = scheduler;
    }

    /** How far a leader's deletion of the records below an offset has spread. */
    public static Spread spread(Partition partition, long offset, MetadataImage image) {
        UnifiedLog log = leaderLog(partition);
        PartitionRegistration known = log == null ? null : protectedPartition(log, image);
        if (known == null || offset <= 0 || offset > log.logStartOffset()
                || known.recovery.deleted().includes(new Deletion(offset, partition.getLeaderEpoch()))) {
            return Spread.COMPLETE;
        }
        IntPredicate lacksIt = lacks(partition, offset);
        if (IntStream.of(known.replicas).filter(id -> !Replicas.contains(known.isr, id)).anyMatch(lacksIt)) {
            return Spread.MISSED;
        }
        return IntStream.of(known.isr).anyMatch(lacksIt) ? Spread.FETCHING : Spread.COMPLETE;
    }

    private static IntPredicate lacks(Partition partition, long offset) {
        return id -> partition.getReplica(id).exists(follower -> follower.stateSnapshot().logStartOffset() < offset);
    }

    /**
     * Notes that the start of a log has moved. It runs under the log's lock.
     *
     * @return false if the log belongs to no partition of the cluster
     */
    public boolean deleted(UnifiedLog log) {
        MetadataImage image = metadata.get();
        // A follower also copies the start of a leader that has lost segments.
        if (protectedPartition(log, image) != null && leaderLog(partitions.apply(log.topicPartition())) != null) {
            pending.put(log.topicPartition(), log.logStartOffset());
        }
        return LocalLogs.partition(log, image) != null;
    }

    /**
     * Sends a DeleteRecords response once its deletions are flushed, and no election can take them back. A partition
     * for which that does not happen in time, or under this leader, gets a retriable error.
     *
     * @param results   the offsets to delete, and the parts of the response, which this may change
     * @param timeoutMs what is left of the request's timeout
     */
    public void respond(Map<TopicPartition, DeleteRecordsPartitionStatus> results, long timeoutMs, Runnable response) {
        List<CompletableFuture<Void>> outcomes = new ArrayList<>();
        CompletableFuture<List<TopicPartition>> unflushed = flush(results.keySet());
        results.forEach((name, status) -> {
            DeleteRecordsPartitionResult result = status.responseStatus();
            if (result.errorCode() == Errors.NONE.code() && status.requiredOffset() > 0) {
                CompletableFuture<Errors> settled = settle(new Awaited(name, status.requiredOffset()));
                outcomes.add(settled
                    .thenCombine(unflushed, (error, all) -> all.contains(name) ? Errors.KAFKA_STORAGE_ERROR : error)
                    .completeOnTimeout(Errors.REQUEST_TIMED_OUT, Math.max(MIN_HOLD_MS, timeoutMs), MILLISECONDS)
                    .whenComplete((error, failure) -> held.remove(settled))
                    .thenAccept(error -> result.setErrorCode(error.code()).setLowWatermark(
                        error == Errors.NONE ? result.lowWatermark() : DeleteRecordsResponse.INVALID_LOW_WATERMARK)));
            }
        });
        if (releaseSettled()) {
            heartbeatNow.run();
        }
        CompletableFuture.allOf(outcomes.toArray(CompletableFuture<?>[]::new)).thenRun(response);
    }

    /** Completes with the partitions whose deletion could not be stored. */
    private CompletableFuture<List<TopicPartition>> flush(Collection<TopicPartition> names) {
        Map<TopicPartition, LogStart> starts = new HashMap<>();
        names.forEach(name -> Optional.ofNullable(leaderLog(partitions.apply(name)))
            .flatMap(log -> log.observer().start()).ifPresent(start -> starts.put(name, start)));
        return starts.isEmpty() ? CompletableFuture.completedFuture(List.of()) : CompletableFuture.supplyAsync(
            () -> starts.keySet().stream().filter(name -> !starts.get(name).flush()).toList(),
            task -> scheduler.scheduleOnce("flush-log-starts", task));
    }

    private CompletableFuture<Errors> settle(Awaited deletion) {
        UnifiedLog log = leaderLog(partitions.apply(deletion.name));
        if (log == null) {
            return CompletableFuture.completedFuture(Errors.NOT_LEADER_OR_FOLLOWER);
        }
        PartitionRegistration known = protectedPartition(log, metadata.get());
        if (known != null) {
            // After a retry at the next leader, the log start has not moved again. A report replaces the recorded
            // deletion, so it must not be lower.
            long recorded = Math.min(known.recovery.deleted().deletion().offset(), log.logStartOffset());
            pending.merge(deletion.name, Math.max(deletion.offset, recorded), Math::max);
        }
        CompletableFuture<Errors> settled = new CompletableFuture<>();
        held.put(settled, deletion);
        return settled;
    }

    /** Adds the missed deletions to a heartbeat. They are repeated until the metadata has them. */
    public void addTo(ApiMessage request) {
        if (!(request instanceof BrokerHeartbeatRequestData heartbeat)) {
            return;
        }
        MetadataImage image = metadata.get();
        Map<TopicIdPartition, Deletion> missed = new HashMap<>();
        pending.forEach((name, offset) -> {
            Partition partition = partitions.apply(name);
            // Read first: the offset may be reused in a later epoch, and the controller ignores an earlier one.
            int leaderEpoch = partition == null ? -1 : partition.getLeaderEpoch();
            Spread spread = spread(partition, offset, image);
            if (spread == Spread.COMPLETE) {
                pending.remove(name, offset);
            } else if (spread == Spread.MISSED && missed.size() < LogReports.MAX_PER_HEARTBEAT) {
                missed.put(new TopicIdPartition(partition.topicId().get(), name.partition()),
                    new Deletion(offset, leaderEpoch));
            }
        });
        DeletionReports.into(missed, heartbeat);
    }

    @Override
    public String name() {
        return "DeletionReporter";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        releaseSettled();
    }

    @Override
    public void close() {
        // The interface declares an exception, which javac warns about.
    }

    /** Returns true if a response is still waiting. */
    private boolean releaseSettled() {
        MetadataImage image = metadata.get();
        held.forEach((settled, deletion) -> outcome(deletion, image).ifPresent(settled::complete));
        return held.keySet().stream().anyMatch(settled -> !settled.isDone());
    }

    private Optional<Errors> outcome(Awaited deletion, MetadataImage image) {
        Partition partition = partitions.apply(deletion.name);
        // Read first: it is also complete for a broker that has stopped leading.
        boolean hasSpread = spread(partition, deletion.offset, image) == Spread.COMPLETE;
        UnifiedLog log = leaderLog(partition);
        PartitionRegistration known = log == null ? null : LocalLogs.partition(log, image);
        if (known == null || deletion.offset > log.logStartOffset()) {
            return Optional.of(Errors.NOT_LEADER_OR_FOLLOWER);
        }
        // Where the controller records nothing, every replica that may be elected has to fetch the deletion.
        boolean isFinal = protectedPartition(log, image) != null ? hasSpread
            : IntStream.of(known.elr).noneMatch(lacks(partition, deletion.offset));
        return isFinal ? Optional.of(Errors.NONE) : Optional.empty();
    }

    private static UnifiedLog leaderLog(Partition partition) {
        return partition == null ? null : partition.leaderLogIfLocal().getOrElse(() -> null);
    }

    private static PartitionRegistration protectedPartition(UnifiedLog log, MetadataImage image) {
        PartitionRegistration known = LocalLogs.partition(log, image);
        String topic = log.topicPartition().topic();
        return known != null && RecoveryRules.of(image, topic).comparesLogs(known) ? known : null;
    }
}
