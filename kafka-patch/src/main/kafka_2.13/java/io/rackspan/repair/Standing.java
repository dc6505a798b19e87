// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.metadata.RackRules;
import io.rackspan.storage.LogDamage;
import io.rackspan.storage.ValidGaps.Gap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Keeps one damaged replica from leading. It assigns the replica to {@link DirectoryId#LOST}, on which the controllers
 * of every build take it out of the ISR and elect another one, and later to its real directory again.
 *
 * <p>Only a leader leaves the ISR this way, and only for a member that has what it lacks. Replicas that are all damaged
 * therefore never leave together.
 */
public final class Standing {

    /** The longest wait for the followers to have every record, and then for the controller. */
    static final long DRAIN_MS = 1_000;
    static final long HAND_OVER_MS = 5_000;

    private static final long RETRY_MS = 5_000;
    private static final long POLL_MS = 10;
    private static final Logger LOG = LoggerFactory.getLogger(Standing.class);

    private final int brokerId;
    private final UnifiedLog log;
    private final Peers peers;
    private final Time time;
    private final BiConsumer<Uuid, Runnable> assign;
    private final Supplier<Uuid> directory;
    private boolean isWithheld;
    private long withheldMs;
    private long nextTryMs = Long.MIN_VALUE;

    /**
     * @param assign    assigns the replica to a directory, and calls back when the controller has done so
     * @param directory the id of the directory that has the replica, or null if that has failed
     */
    Standing(int brokerId, UnifiedLog log, Peers peers, Time time, BiConsumer<Uuid, Runnable> assign,
             Supplier<Uuid> directory) {
        this.brokerId = brokerId;
        this.log = log;
        this.peers = peers;
        this.time = time;
        this.assign = assign;
        this.directory = directory;
    }

    /** True if a follower keeps itself out of the ISR. The controller would reject each proposal to add it. */
    public static boolean isWithheld(MetadataCache metadata, TopicPartition name, int replica) {
        MetadataImage image = metadata instanceof KRaftMetadataCache cache ? cache.currentImage() : null;
        TopicImage topic = image == null ? null : image.topics().getTopic(name.topic());
        PartitionRegistration partition = topic == null ? null : topic.partitions().get(name.partition());
        return partition != null && Replicas.contains(partition.replicas, replica)
            && DirectoryId.LOST.equals(partition.directory(replica));
    }

    boolean isWithheld() {
        return isWithheld;
    }

    /** @param isStalled true if the repair has found no replica to copy from */
    void review(PartitionRegistration partition, MetadataImage image, boolean isStalled) {
        List<Gap> gaps = log.damage().gaps();
        // Its copy of new records counts as much as any other, so a partition that needs it for writes gets it.
        boolean staysOut = !gaps.isEmpty() && !isStalled && partition.hasLeader() && suffices(partition, image);
        if (isWithheld) {
            if (partition.leader == brokerId && time.hiResClockMs() - withheldMs < HAND_OVER_MS) {
                return;
            }
            log.damage().setRefusesAppends(false);
            if (!staysOut) {
                release();
            }
        } else if (partition.leader != brokerId) {
            if (staysOut && !isCountedOn(partition)) {
                withhold();
            }
        } else if (!gaps.isEmpty() && time.hiResClockMs() >= nextTryMs) {
            nextTryMs = time.hiResClockMs() + RETRY_MS;
            if (hasSuccessor(partition, gaps) && drain()) {
                LOG.warn("This broker gives up the leadership of {} until its log is repaired.", log.topicPartition());
                withhold();
            }
        }
    }

    private boolean isCountedOn(PartitionRegistration partition) {
        return Replicas.contains(partition.isr, brokerId) || Replicas.contains(partition.elr, brokerId)
            || !partition.electable.isEmpty() && partition.electable.mayLead(brokerId);
    }

    /** True if the ISR meets the minimums without this replica. */
    private boolean suffices(PartitionRegistration partition, MetadataImage image) {
        List<BrokerRegistration> others = Arrays.stream(partition.isr).filter(id -> id != brokerId)
            .mapToObj(image.cluster()::broker).filter(Objects::nonNull).toList();
        int racks = RackRules.declaredRacks(
            image.configs().configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic())),
            image.configs().configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, "")));
        LogConfig config = log.config();
        return others.size() >= config.minInSyncReplicas
            && others.stream().map(BrokerRegistration::rack).distinct().count() >= racks;
    }

    private String topic() {
        return log.topicPartition().topic();
    }

    private boolean hasSuccessor(PartitionRegistration partition, List<Gap> gaps) {
        return Arrays.stream(partition.isr)
            .filter(id -> id != brokerId && (partition.electable.isEmpty() || partition.electable.mayLead(id)))
            .anyMatch(id -> gaps.stream().allMatch(gap -> has(id, gap)));
    }

    private boolean has(int broker, Gap gap) {
        if (log.config().compact) {
            long end = Math.max(gap.to(), log.activeSegment().baseOffset());
            return new PeerBatches(peers, broker, log, new Gap(0, end)).isIntact();
        }
        PeerBatches other = new PeerBatches(peers, broker, log, new Gap(gap.from(), log.logEndOffset()));
        var batch = other.at(gap.from());
        return batch != null && batch.baseOffset() < gap.to() || other.isTiered();
    }

    /** Stops the appends until the ISR has every record, because the next leader truncates what it lacks. */
    private boolean drain() {
        log.damage().setRefusesAppends(true);
        for (long waitedMs = 0; waitedMs < DRAIN_MS; waitedMs += POLL_MS) {
            time.sleep(POLL_MS);
            if (log.highWatermark() >= log.logEndOffset()) {
                return true;
            }
        }
        log.damage().setRefusesAppends(false);
        return false;
    }

    private void withhold() {
        isWithheld = true;
        withheldMs = time.hiResClockMs();
        log.damage().setWithheld(true);
        assign.accept(DirectoryId.LOST, () -> { });
    }

    void release() {
        isWithheld = false;
        log.damage().setWithheld(false);
        log.damage().setRefusesAppends(false);
        // A controller elects the replica only in a change after the one that gives it a directory.
        assignOwnDirectory(() -> assignOwnDirectory(() -> { }));
    }

    private void assignOwnDirectory(Runnable then) {
        Uuid id = directory.get();
        if (id != null && !LogDamage.isWithheld(log)) {
            assign.accept(id, then);
        }
    }
}
