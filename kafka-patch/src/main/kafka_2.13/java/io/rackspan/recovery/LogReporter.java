// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Deletion;
import io.rackspan.common.RackspanVersion;
import io.rackspan.durable.DurableLog;
import io.rackspan.metadata.recovery.DeletionReports;
import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.metadata.recovery.LogReports;
import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.protocol.Flag;
import io.rackspan.storage.LogEpochs;
import io.rackspan.storage.LogStart;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reports this broker's logs of partitions that have no leader, in its heartbeats.
 *
 * <p>It must be installed after the BrokerMetadataPublisher. When it sees that a partition has no leader, the replica
 * has then stopped fetching and appending, so the log stays as reported for the rest of that leader epoch.
 *
 * <p>A flushed log is reported only when all of it is on disk, because the winner counts as a copy of each record.
 */
public final class LogReporter implements MetadataPublisher {

    private static final Logger LOG = LoggerFactory.getLogger(LogReporter.class);

    /** The published metadata, and the local replicas without a leader with the offset at which reports start. */
    private record View(MetadataImage image, Map<TopicIdPartition, Long> leaderless) { }

    /** What is known once the logs are recovered and the broker is registered. */
    private record Incarnation(long brokerEpoch, List<Long> provenEpochs) { }

    private final int brokerId;
    private final Supplier<Map<String, Uuid>> directories;
    private final Function<TopicPartition, UnifiedLog> logs;
    private final boolean cleanStart;
    private final Runnable heartbeatNow;
    private final MemoryEnds memoryEnds;
    private final CommittedEpochs committed;

    /** The broker epoch of the process that shut down cleanly, or -1. */
    private final long cleanEpoch;

    /** Reports that wait until all others had their turn. At level 0 the metadata never shows that one has arrived. */
    private final Set<TopicIdPartition> sent = new HashSet<>();

    /**
     * Makes the controller treat a clean shutdown as unclean. It cannot see a removed directory by itself, because a
     * broker that waits to register already assigns new, empty logs under the epoch of its previous incarnation.
     */
    private volatile boolean logsAreMissing;

    /** What the previous incarnation left in the log directories; null once the logs have been checked against it. */
    private volatile Checkpoints checkpoints;

    private volatile View view = new View(MetadataImage.EMPTY, Map.of());
    private volatile Incarnation incarnation;

    /**
     * Create it before the logs are loaded.
     *
     * @param directories the ids of the online log directories, by path
     * @param logs        the local log of a partition, or null
     * @param cleanStart  true if the previous incarnation shut down cleanly
     */
    public LogReporter(int brokerId, Supplier<Map<String, Uuid>> directories, Function<TopicPartition, UnifiedLog> logs,
                       boolean cleanStart, Runnable heartbeatNow) {
        this(brokerId, directories, logs, cleanStart, heartbeatNow, MemoryEnds.SHARED_MEMORY);
    }

    LogReporter(int brokerId, Supplier<Map<String, Uuid>> directories, Function<TopicPartition, UnifiedLog> logs,
                boolean hasMarker, Runnable heartbeatNow, Path sharedMemory) {
        this.brokerId = brokerId;
        this.directories = directories;
        this.logs = logs;
        this.cleanStart = CleanStop.verify(directories.get().keySet()) && hasMarker;
        this.cleanEpoch =
            cleanStart ? directories.get().keySet().stream().mapToLong(CleanStop::epoch).min().orElse(-1) : -1;
        this.heartbeatNow = heartbeatNow;
        this.memoryEnds = directories.get().values().stream().min(Uuid::compareTo)
            .map(directory -> new MemoryEnds(sharedMemory, directory)).orElseGet(MemoryEnds::new);
        this.checkpoints = new Checkpoints(directories.get().keySet());
        this.committed = new CommittedEpochs(directories.get().keySet(), checkpoints.highWatermarks());
        if (hasMarker && !cleanStart) {
            logsAreMissing = true;
        } else if (cleanStart && checkpoints.areLogsMissing()) {
            noteLoss();
        } else {
            // The state files stay, so that the next start notices it too if this one fails.
            logsAreMissing = cleanStart && new DiskState(directories.get()).isDirectoryMissing();
        }
        checkpoints.requestRecoveryOfDamagedLogs();
    }

    public MemoryEnds memoryEnds() {
        return memoryEnds;
    }

    public CommittedEpochs committedEpochs() {
        return committed;
    }

    /**
     * Ends the proof of an intact disk if a log is shorter than it was. Call it before any log is changed.
     *
     * @param foundAllLogs true if no log of the previous process is gone. A replica without a log then belongs to a
     *                     partition that was created after that process had stopped.
     */
    public void checkRecoveredLogs(MetadataImage image, boolean foundAllLogs) {
        if (checkpoints.isAnyLogTruncated(logs) || !foundAllLogs && lacksLog(image)) {
            LOG.info("A log is missing or ends before its high watermark. This broker may have lost data.");
            noteLoss();
        }
        checkpoints = null;
        // A process that has shut down cleanly wrote nothing after its marker.
        new DiskState(directories.get()).previous().filter(proof -> proof.lastEpoch() != cleanEpoch)
            .flatMap(proof -> memoryEnds.findLoss(proof.memoryEnds(), image, brokerId, logs)).ifPresent(reason -> {
                LOG.info("This broker cannot prove that its disks are intact, because {}.", reason);
                DiskState.invalidate(directories.get().keySet());
            });
    }

    private void noteLoss() {
        logsAreMissing |= cleanStart;
        DiskState.invalidate(directories.get().keySet());
    }

    /** Call it after log recovery and registration, before the broker asks to be unfenced. */
    public void start(long brokerEpoch) {
        incarnation =
            new Incarnation(brokerEpoch, new DiskState(directories.get()).begin(brokerEpoch, memoryEnds.name()));
        memoryEnds.deleteFormer(directories.get().values());
    }

    /** Call it after Kafka has closed the logs. */
    public void afterShutdown() {
        CleanStop.record(directories.get().keySet());
        memoryEnds.delete();
        committed.store();
    }

    @Override
    public String name() {
        return "LogReporter";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        Map<TopicIdPartition, Long> leaderless =
            delta.topicsDelta() == null ? view.leaderless : leaderless(delta, image);
        View now = new View(image, leaderless);
        view = now;
        // Other deltas, such as the controller's periodic no-op records, make no report due.
        boolean mayBeDue = delta.topicsDelta() != null || delta.clusterDelta() != null || delta.configsDelta() != null;
        BrokerRegistration own = image.cluster().broker(brokerId);
        if (mayBeDue && own != null && leaderless.keySet().stream().anyMatch(id -> isDue(now, id, own.epoch()))) {
            heartbeatNow.run();
        }
    }

    /** Announces the reports in a registration, and adds those that the controller lacks to a heartbeat. */
    public void addTo(ApiMessage request) {
        if (request instanceof BrokerRegistrationRequestData registration) {
            registration.features().add(feature(RackspanVersion.RECOVERY_FEATURE, RackspanVersion.RECOVERY_OF_ALL));
            registration.features().add(feature(RackspanVersion.TRANSACTIONS_FEATURE, (short) 1));
            if (logsAreMissing) {
                Flag.LOGS_MISSING.into(registration, true).setPreviousBrokerEpoch(-1);
            }
        } else if (request instanceof BrokerHeartbeatRequestData heartbeat) {
            addReports(heartbeat);
        }
    }

    private static BrokerRegistrationRequestData.Feature feature(String name, short version) {
        return new BrokerRegistrationRequestData.Feature().setName(name).setMaxSupportedVersion(version);
    }

    private void addReports(BrokerHeartbeatRequestData heartbeat) {
        View now = view;
        Incarnation own = incarnation;
        if (own == null) {
            return;
        }
        List<LogReports.Entry> entries = new ArrayList<>();
        Map<org.apache.kafka.server.common.TopicIdPartition, Deletion> deletions = new HashMap<>();
        for (TopicIdPartition id : now.leaderless.keySet()) {
            if (entries.size() < LogReports.MAX_PER_HEARTBEAT && isDue(now, id, own.brokerEpoch) && sent.add(id)) {
                addEntry(entries, now, id, own);
                Optional.ofNullable(logs.apply(id.topicPartition())).flatMap(log -> log.observer().start())
                    .map(LogStart::deletion).filter(deletion -> !deletion.equals(Deletion.NONE))
                    .ifPresent(deletion -> deletions.put(
                        new org.apache.kafka.server.common.TopicIdPartition(id.topicId(), id.partition()),
                        deletion));
            }
        }
        if (entries.size() < LogReports.MAX_PER_HEARTBEAT) {
            sent.clear();
        }
        LogReports.into(entries, own.provenEpochs, heartbeat);
        DeletionReports.into(deletions, heartbeat);
    }

    @Override
    public void close() {
        // The interface declares an exception, which javac warns about.
    }

    private Map<TopicIdPartition, Long> leaderless(MetadataDelta delta, MetadataImage image) {
        Map<TopicIdPartition, Long> leaderless = new HashMap<>(view.leaderless);
        leaderless.keySet().removeIf(id -> image.topics().getTopic(id.topicId()) == null);
        for (TopicDelta topic : delta.topicsDelta().changedTopics().values()) {
            topic.partitionChanges().forEach((index, change) -> {
                TopicIdPartition id = new TopicIdPartition(topic.id(), index, topic.name());
                if (!change.hasLeader() && Replicas.contains(change.replicas, brokerId)) {
                    leaderless.computeIfAbsent(id, this::reportStart);
                } else {
                    leaderless.remove(id);
                }
            });
        }
        return leaderless;
    }

    /** This reads a compacted log, which the heartbeat thread must not do. */
    private long reportStart(TopicIdPartition id) {
        UnifiedLog log = logs.apply(id.topicPartition());
        try {
            return log != null && log.config().compact ? LogEpochs.exactFrom(log, LogReport.MAX_EPOCHS) : 0;
        } catch (IOException | KafkaException e) {
            LOG.warn("Cannot check the leader epochs of {}: {}", id.topicPartition(), e.toString());
            return 0;
        }
    }

    private boolean isDue(View now, TopicIdPartition id, long brokerEpoch) {
        return LogReports.due(now.image, id.topicId(), id.partition(), brokerId, brokerEpoch);
    }

    private void addEntry(List<LogReports.Entry> entries, View now, TopicIdPartition id, Incarnation own) {
        UnifiedLog log = logs.apply(id.topicPartition());
        Uuid directory = log == null ? null : directories.get().get(log.parentDir());
        if (directory == null || !log.topicId().filter(id.topicId()::equals).isPresent()
                || !DurableLog.of(log).isDurable(log.logEndOffset())) {
            return;
        }
        List<LogReport.Epoch> epochs = log.leaderEpochCache().epochEntries().stream()
            .map(entry -> new LogReport.Epoch(entry.epoch(), entry.startOffset())).toList();
        LogReport report =
            new LogReport(brokerId, own.brokerEpoch, own.provenEpochs.get(0), log.logEndOffset(), epochs, cleanStart)
                .committedBelow(committed.end(log)).from(Math.max(log.logStartOffset(), now.leaderless.get(id)));
        int leaderEpoch = now.image.topics().getPartition(id.topicId(), id.partition()).leaderEpoch;
        entries.add(new LogReports.Entry(id.topicId(), id.partition(), leaderEpoch, directory, report));
    }

    private boolean lacksLog(MetadataImage image) {
        return image.topics().topicsById().values().stream().anyMatch(topic -> topic.partitions().entrySet().stream()
            .anyMatch(partition -> Replicas.contains(partition.getValue().replicas, brokerId)
                && RecoveryRules.countsOn(partition.getValue(), brokerId)
                && logs.apply(new TopicPartition(topic.name(), partition.getKey())) == null));
    }
}
