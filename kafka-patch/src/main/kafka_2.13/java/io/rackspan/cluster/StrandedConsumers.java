// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.RackRules;

import java.util.OptionalInt;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * Leads consumers away from a broker that may have been fenced behind a cut link. Its empty fetches give them no reason
 * to leave, and after an error they would ask it for metadata. It therefore names a possible successor as the preferred
 * read replica, which tells them of a new leader epoch or sends them back.
 */
public final class StrandedConsumers implements MetadataPublisher {

    private static final Logger LOG = LoggerFactory.getLogger(StrandedConsumers.class);

    /** Kafka's default session. The election of a controller takes less. */
    private static final long MIN_SESSION_MS = 9000;
    private static final long REFERRALS_MS = 3000;
    /** Longer than a referred consumer tries to connect. */
    private static final long SENDS_BACK_MS = 60_000;

    private final ReplicaManager replicas;
    private final Time time;
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private volatile MetadataImage image;
    /** An active controller writes metadata twice a second, even in an idle cluster. */
    private volatile long updatedMs;
    private volatile long sendsBackUntilMs = Long.MIN_VALUE;

    /** @param replicas is still being constructed */
    public StrandedConsumers(ReplicaManager replicas, Time time) {
        this.replicas = replicas;
        this.time = time;
    }

    @Override
    public String name() {
        return "StrandedConsumers";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage newImage, LoaderManifest manifest) {
        long nowMs = time.hiResClockMs();
        if (isStale(nowMs)) {
            sendsBackUntilMs = nowMs + SENDS_BACK_MS;
            hasWarned.set(false);
        }
        updatedMs = nowMs;
        image = newImage;
    }

    @Override
    public void close() {
        // It holds no resource.
    }

    /**
     * The replica that a consumer should try. Call it only for a fetch that has waited, so that no client spins.
     *
     * @throws NotLeaderOrFollowerException if the consumer should return to the leader
     */
    public OptionalInt referral(Partition partition, FetchParams fetch, long offset) {
        long nowMs = time.hiResClockMs();
        if (!fetch.isFromConsumer() || !isStale(nowMs) && nowMs >= sendsBackUntilMs || !applies(partition.topic())) {
            return OptionalInt.empty();
        }
        TopicImage topic = image.topics().getTopic(partition.topic());
        PartitionRegistration known = topic == null ? null : topic.partitions().get(partition.partitionId());
        if (known == null || !known.hasLeader()) {
            return OptionalInt.empty();
        }
        UnifiedLog log = partition.localLogOrException();
        long end = fetch.isolation == FetchIsolation.TXN_COMMITTED ? log.lastStableOffset() : log.highWatermark();
        if (partition.isLeader()) {
            return offset >= end && refersNow(nowMs) ? possibleSuccessor(partition, known) : OptionalInt.empty();
        }
        boolean wasReferred = replicas.config().replicaSelectorClassName().isEmpty();
        if (wasReferred || offset >= end && replicas.peerContacts().peer(known.leader).unansweredMs() > silenceMs()) {
            throw new NotLeaderOrFollowerException("Fetch " + partition.topicPartition() + " from its leader.");
        }
        return OptionalInt.empty();
    }

    /** This begins well before any leader refers a consumer. */
    private boolean isStale(long nowMs) {
        return image != null && nowMs - updatedMs > MIN_SESSION_MS / 2;
    }

    private boolean applies(String topic) {
        RackRules rules = replicas.metadataCache().rackRules();
        return rules != null && RackspanVersion.hasEarlyFailover(rules.level())
            && (rules.minRacks(topic) > 1 || rules.degrade(topic) != null);
    }

    /** True briefly after 1, 2, 4 and so on sessions, because an unreachable replica holds a consumer for seconds. */
    private boolean refersNow(long nowMs) {
        long sessionMs = Math.max(MIN_SESSION_MS, replicas.config().brokerSessionTimeoutMs());
        long staleMs = nowMs - updatedMs;
        return Long.bitCount(staleMs / sessionMs) == 1 && staleMs % sessionMs < REFERRALS_MS;
    }

    /** A silent member of the ISR or ELR. While there is one, the high watermark cannot move. */
    private OptionalInt possibleSuccessor(Partition partition, PartitionRegistration known) {
        long silentSinceMs = time.milliseconds() - silenceMs();
        int[] silent = IntStream.concat(IntStream.of(known.isr), IntStream.of(known.elr))
            .filter(replicas.metadataCache()::hasAliveBroker)
            .filter(id -> partition.getReplica(id).exists(it -> it.stateSnapshot().lastFetchTimeMs() < silentSinceMs))
            .toArray();
        if (silent.length == 0) {
            return OptionalInt.empty();
        }
        if (!hasWarned.getAndSet(true)) {
            LOG.warn("This broker gets no metadata, and followers {} of {} have stopped fetching. Referring idle " +
                "consumers to such followers, which may have taken over.", silent, partition.topicPartition());
        }
        return OptionalInt.of(silent[ThreadLocalRandom.current().nextInt(silent.length)]);
    }

    private long silenceMs() {
        return replicas.stallWatch().settings().startupMs();
    }
}
