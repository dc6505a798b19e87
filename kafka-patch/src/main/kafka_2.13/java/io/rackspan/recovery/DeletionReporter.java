// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import kafka.cluster.Partition;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.TopicIdPartition;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.DeletionReports;
import io.rackspan.metadata.LogReports;
import io.rackspan.metadata.RecoveryRules;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Tells the controller of the deletions that a replica outside the ISR has missed, for the protected partitions that
 * this broker leads. That replica could be elected before it fetches again. Other deletions cause no metadata.
 */
public final class DeletionReporter implements MetadataPublisher {

    /** The longest delay of a DeleteRecords response. The controller may be down, or too old to record deletions. */
    static final long MAX_HOLD_MS = 3_000;

    /** Where a deletion is known. */
    public enum Spread {
        /** Every replica or the controller knows it, or it is not this broker's matter. */
        COMPLETE,
        /** Only members of the ISR lack it, and they are about to fetch. */
        FETCHING,
        /** The controller has to record it. */
        MISSED
    }

    private final Supplier<MetadataImage> metadata;
    private final Function<TopicPartition, Partition> partitions;
    private final Runnable heartbeatNow;
    private final Scheduler scheduler;

    /** The log start offsets that may not have spread completely. */
    private final Map<TopicPartition, Long> pending = new ConcurrentHashMap<>();

    /** The DeleteRecords responses that wait for the controller, with their partitions. */
    private final Map<CompletableFuture<Void>, Map<TopicPartition, Long>> held = new ConcurrentHashMap<>();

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
        IntPredicate lacksIt = id -> partition.getReplica(id)
            .exists(follower -> follower.stateSnapshot().logStartOffset() < offset);
        if (IntStream.of(known.replicas).filter(id -> !Replicas.contains(known.isr, id)).anyMatch(lacksIt)) {
            return Spread.MISSED;
        }
        return IntStream.of(known.isr).anyMatch(lacksIt) ? Spread.FETCHING : Spread.COMPLETE;
    }

    /**
     * Notes that the start of a log has moved. It runs under the log's lock.
     *
     * @return false if the partition is not protected
     */
    public boolean deleted(UnifiedLog log) {
        boolean isProtected = protectedPartition(log, metadata.get()) != null;
        // A follower also copies the start of a leader that has lost segments.
        if (isProtected && leaderLog(partitions.apply(log.topicPartition())) != null) {
            pending.put(log.topicPartition(), log.logStartOffset());
        }
        return isProtected;
    }

    /** Sends a DeleteRecords response once its deletions are flushed, and recorded if a replica has missed them. */
    public void respond(Collection<TopicPartition> names, Runnable response) {
        List<UnifiedLog> logs = names.stream().map(partitions).map(DeletionReporter::leaderLog).filter(Objects::nonNull)
            .filter(log -> log.observer().start().isPresent()).toList();
        if (logs.isEmpty()) {
            response.run();
            return;
        }
        Map<TopicPartition, Long> offsets = new HashMap<>();
        logs.forEach(log -> log.observer().start()
            .ifPresent(start -> offsets.put(log.topicPartition(), start.deletion().offset())));
        // After a retry in a later leader epoch, the log start has not moved again.
        offsets.forEach(pending::putIfAbsent);
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        CompletableFuture<Void> flushed = new CompletableFuture<>();
        held.put(recorded, offsets);
        CompletableFuture.allOf(recorded, flushed).completeOnTimeout(null, MAX_HOLD_MS, TimeUnit.MILLISECONDS)
            .thenRun(() -> {
                held.remove(recorded);
                response.run();
            });
        scheduler.scheduleOnce("flush-log-starts", () -> {
            logs.forEach(log -> log.observer().start().ifPresent(start -> start.flush()));
            flushed.complete(null);
        });
        releaseRecorded();
        if (!recorded.isDone()) {
            heartbeatNow.run();
        }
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
        releaseRecorded();
    }

    @Override
    public void close() {
        // The interface declares an exception, which javac warns about.
    }

    private void releaseRecorded() {
        MetadataImage image = metadata.get();
        held.forEach((recorded, offsets) -> {
            if (offsets.entrySet().stream().noneMatch(deleted ->
                    spread(partitions.apply(deleted.getKey()), deleted.getValue(), image) == Spread.MISSED)) {
                recorded.complete(null);
            }
        });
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
