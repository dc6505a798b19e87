// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import kafka.log.LogManager;
import kafka.server.KafkaConfig;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.DirectoryEventHandler;
import org.apache.kafka.server.common.TopicIdPartition;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.LogDamage;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

import scala.jdk.javaapi.CollectionConverters;

/**
 * Repairs the damaged logs of a broker, in three threads: one looks at the files, one keeps damaged replicas from
 * leading, and one copies. None is ever interrupted, because that would close the segment that it reads.
 *
 * <p>It must be installed after the BrokerMetadataPublisher, which loads the logs.
 */
public final class Repairs implements MetadataPublisher, LogRepair.Host {

    private static final Logger LOG = LoggerFactory.getLogger(Repairs.class);

    private static final long FILES_MS = 2_000;
    private static final int ROUNDS_PER_FULL_CHECK = 30;
    private static final long REVIEW_MS = 500;
    private static final long RETRY_MS = 30_000;
    private static final long STOP_MS = 5_000;

    /** One damaged log. */
    private final class Job {
        final Standing standing;
        final LogRepair repair;
        volatile boolean isReviewed;
        volatile boolean isStalled;
        long retryMs = Long.MIN_VALUE;

        Job(UnifiedLog log) {
            TopicPartition name = log.topicPartition();
            TopicIdPartition id = new TopicIdPartition(log.topicId().orElseThrow(), name.partition());
            standing = new Standing(brokerId, log, probes, time,
                (directory, then) -> directories.handleAssignment(id, directory, "Repairing the log", then),
                () -> directoryOf(name));
            repair = new LogRepair(log, sources, Repairs.this, time);
        }
    }

    private final int brokerId;
    private final LogManager logs;
    private final DirectoryEventHandler directories;
    private final LongSupplier brokerEpoch;
    private final Time time = Time.SYSTEM;
    private final Peers probes;
    private final Peers sources;
    private final Map<UnifiedLog, Job> jobs = new ConcurrentHashMap<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private List<Thread> threads = List.of();
    private volatile MetadataImage image;
    private long fileRounds;

    public Repairs(KafkaConfig config, Metrics metrics, LogManager logs, DirectoryEventHandler directories,
                   LongSupplier brokerEpoch) {
        this.brokerId = config.brokerId();
        this.logs = logs;
        this.directories = directories;
        this.brokerEpoch = brokerEpoch;
        this.probes = new BrokerPeers(config, metrics, () -> image, -1);
        this.sources = new BrokerPeers(config, metrics, () -> image, -2);
    }

    @Override
    public String name() {
        return "Repairs";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage next, LoaderManifest manifest) {
        image = next;
        if (threads.isEmpty()) {
            threads = List.of(start("log-file-check", FILES_MS, this::checkFiles, () -> { }),
                start("log-damage-review", REVIEW_MS, this::review, probes::disconnect),
                start("log-repair", REVIEW_MS, this::copy, sources::disconnect));
        }
    }

    /** @param round returns true to be run again at once */
    private Thread start(String name, long pauseMs, BooleanSupplier round, Runnable end) {
        Thread thread = KafkaThread.daemon(name, () -> {
            try {
                boolean isBusy = true;
                while (!closed.await(isBusy ? 0 : pauseMs, TimeUnit.MILLISECONDS)) {
                    isBusy = round.getAsBoolean();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                end.run();
            }
        });
        thread.start();
        return thread;
    }

    private boolean checkFiles() {
        boolean isFull = ++fileRounds % ROUNDS_PER_FULL_CHECK == 0;
        for (UnifiedLog log : all()) {
            try {
                log.damage().reads().age();
                log.damage().files().check(isFull);
            } catch (IOException | RuntimeException e) {
                LOG.debug("Cannot check the files in {}", log.dir(), e);
            }
        }
        return false;
    }

    private boolean review() {
        all().stream().filter(log -> LogDamage.isDamaged(log) && log.topicId().isPresent())
            .forEach(log -> jobs.computeIfAbsent(log, Job::new));
        MetadataImage now = image;
        // An assignment carries the broker epoch of the metadata.
        if (now.cluster().brokerEpoch(brokerId) == brokerEpoch.getAsLong()) {
            jobs.forEach((log, job) -> {
                try {
                    review(log, job, now);
                } catch (RuntimeException e) {
                    LOG.warn("Cannot check who should lead {}: {}", log.topicPartition(), e.toString());
                }
                job.isReviewed = true;
            });
        }
        if (jobs.isEmpty()) {
            probes.disconnect();
        }
        return false;
    }

    private void review(UnifiedLog log, Job job, MetadataImage now) {
        PartitionRegistration partition = partition(log, now);
        // A move between directories makes assignments of its own, and waits for the repair.
        boolean isMoving = logs.getLog(log.topicPartition(), true).isDefined();
        if (partition != null && !log.damage().isClosed() && !isMoving
            && now.features().metadataVersionOrThrow().isDirectoryAssignmentSupported()) {
            job.standing.review(partition, now, job.isStalled);
        } else if (job.standing.isWithheld()) {
            job.standing.release();
        }
        if (log.damage().isClosed() || !LogDamage.isDamaged(log) && !job.standing.isWithheld()) {
            jobs.remove(log);
        }
    }

    private boolean copy() {
        boolean isBusy = false;
        for (Map.Entry<UnifiedLog, Job> entry : jobs.entrySet()) {
            isBusy |= copy(entry.getKey(), entry.getValue());
        }
        if (jobs.isEmpty()) {
            sources.disconnect();
        }
        return isBusy;
    }

    private boolean copy(UnifiedLog log, Job job) {
        MetadataImage now = image;
        PartitionRegistration partition = partition(log, now);
        if (partition == null || !job.isReviewed || log.damage().isClosed() || time.hiResClockMs() < job.retryMs) {
            return false;
        }
        try {
            job.isStalled = !job.repair.step(others(partition, now));
            return !job.isStalled;
        } catch (IOException | RuntimeException e) {
            job.retryMs = time.hiResClockMs() + RETRY_MS;
            if (!log.damage().isClosed()) {
                LOG.warn("Cannot repair the log in {}: {}. The broker tries again in {} s.", log.dir(), e.toString(),
                    RETRY_MS / 1000);
            }
            return false;
        }
    }

    /** Followers come before the leader, which has more to do, and replicas outside the ISR come last. */
    private List<Integer> others(PartitionRegistration partition, MetadataImage now) {
        return Arrays.stream(partition.replicas).filter(id -> id != brokerId && now.cluster().broker(id) != null)
            .boxed().sorted(Comparator.comparing((Integer id) -> !Replicas.contains(partition.isr, id))
                .thenComparing(id -> id == partition.leader)).toList();
    }

    private PartitionRegistration partition(UnifiedLog log, MetadataImage now) {
        return log.topicId().map(id -> now.topics().getPartition(id, log.topicPartition().partition()))
            .filter(partition -> Replicas.contains(partition.replicas, brokerId)).orElse(null);
    }

    private Uuid directoryOf(TopicPartition name) {
        return logs.getLog(name, false).flatMap(log -> logs.directoryId(log.parentDir())).getOrElse(() -> null);
    }

    private Collection<UnifiedLog> all() {
        return CollectionConverters.asJavaCollection(logs.allLogs());
    }

    @Override
    public void abortCleaning(UnifiedLog log) {
        if (log.config().compact && !log.isFuture()) {
            logs.abortCleaning(log.topicPartition());
        }
    }

    @Override
    public void beforeChange(UnifiedLog log) {
        if (log.config().compact && logs.cleaner() != null) {
            logs.cleaner().updateCheckpoints(log.parentDirFile(), Optional.of(log.topicPartition()));
        }
        logs.checkpointLogRecoveryOffsets();
    }

    @Override
    public void close() {
        closed.countDown();
        all().forEach(log -> log.damage().abandon());
        probes.cancel();
        sources.cancel();
        try {
            for (Thread thread : threads) {
                thread.join(STOP_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
