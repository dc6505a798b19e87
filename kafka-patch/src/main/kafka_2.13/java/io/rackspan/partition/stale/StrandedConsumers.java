// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.stale;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.network.BrokerEndPoint;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.common.Rule;
import io.rackspan.config.FailoverTimes;
import io.rackspan.contact.Handshakes;
import io.rackspan.contact.PeerContacts;
import io.rackspan.partition.minimums.RefusalLog;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Leads consumers away from a broker that may have been fenced behind a cut link. Its empty fetches give them no reason
 * to leave, and after an error they would ask it for metadata. It therefore names a possible successor as the preferred
 * read replica, which tells them of a new leader epoch or sends them back.
 */
public final class StrandedConsumers {

    private static final Logger LOG = LoggerFactory.getLogger(StrandedConsumers.class);

    private static final long REFERRALS_MS = 4000;
    /** Longer than a referred consumer tries to connect. */
    private static final long SENDS_BACK_MS = 60_000;

    private final ReplicaManager replicas;
    private final Time time;
    private final Function<Node, CompletableFuture<Boolean>> connects;
    private final RefusalLog warnings = new RefusalLog();

    /** @param replicas is still being constructed */
    public StrandedConsumers(ReplicaManager replicas, Time time) {
        this(replicas, time, node -> new Handshakes(new BrokerEndPoint(node.id(), node.host(), node.port())).succeed());
    }

    StrandedConsumers(ReplicaManager replicas, Time time, Function<Node, CompletableFuture<Boolean>> connects) {
        this.replicas = replicas;
        this.time = time;
        this.connects = connects;
    }

    /**
     * The replica that a consumer should try. Call it only for a fetch that has waited, so that no client spins.
     *
     * @throws NotLeaderOrFollowerException if the consumer should return to the leader
     */
    public OptionalInt referral(Partition partition, FetchParams fetch, long offset) {
        if (!fetch.isFromConsumer() || fetch.fetchOnlyLeader()
                || !replicas.controllerContact().wasLostWithin(SENDS_BACK_MS)
                || !partition.rackGates().applies(Rule.STALE_LEADER)) {
            return OptionalInt.empty();
        }
        PartitionRegistration known = registration(partition);
        if (known == null || !known.hasLeader()) {
            return OptionalInt.empty();
        }
        UnifiedLog log = partition.localLogOrException();
        long end = fetch.isolation == FetchIsolation.TXN_COMMITTED ? log.lastStableOffset() : log.highWatermark();
        boolean mayBeStranded = offset >= end && refersNow();
        if (partition.isLeader()) {
            return mayBeStranded ? possibleSuccessor(partition, known) : OptionalInt.empty();
        }
        boolean wasReferred = replicas.config().replicaSelectorClassName().isEmpty();
        if (wasReferred || mayBeStranded && isUnreachable(known.leader)) {
            throw new NotLeaderOrFollowerException("Fetch " + partition.topicPartition() + " from its leader.");
        }
        return OptionalInt.empty();
    }

    private PartitionRegistration registration(Partition partition) {
        TopicImage topic = replicas.metadataCache() instanceof KRaftMetadataCache cache
            ? cache.currentImage().topics().getTopic(partition.topic()) : null;
        return topic == null ? null : topic.partitions().get(partition.partitionId());
    }

    /** True briefly after 1, 2, 4 and so on sessions, because an unreachable replica holds a consumer for seconds. */
    private boolean refersNow() {
        long sessionMs = Math.max(FailoverTimes.SESSION_MS, replicas.config().brokerSessionTimeoutMs());
        long silentMs = replicas.controllerContact().silentMs();
        return Long.bitCount(silentMs / sessionMs) == 1 && silentMs % sessionMs < REFERRALS_MS;
    }

    /** A member of the ISR or ELR that is cut off. While there is one, the high watermark cannot move. */
    private OptionalInt possibleSuccessor(Partition partition, PartitionRegistration known) {
        int[] cutOff = IntStream.concat(IntStream.of(known.isr), IntStream.of(known.elr))
            .filter(partition.leaderDoubt()::isSilent).filter(this::isUnreachable).toArray();
        return cutOff.length == 0 ? OptionalInt.empty()
            : OptionalInt.of(cutOff[ThreadLocalRandom.current().nextInt(cutOff.length)]);
    }

    /** A hung broker accepts connections, and would hold a consumer until its request times out. This never waits. */
    private boolean isUnreachable(int broker) {
        Optional<Node> node =
            replicas.metadataCache().getAliveBrokerNode(broker, replicas.config().interBrokerListenerName());
        if (node.isEmpty()) {
            return false;
        }
        PeerContacts.Peer peer = replicas.peerContacts().peer(broker);
        peer.probeWith(() -> connects.apply(node.get()));
        peer.probeUnlessWithin(REFERRALS_MS);
        boolean isUnreachable = peer.wasUnreachableWithin(REFERRALS_MS);
        if (isUnreachable && warnings.refused(time.hiResClockMs()) > 0) {
            LOG.warn("This broker reaches neither the active controller nor broker {}, so it may be fenced. " +
                "Referring idle consumers to that broker.", broker);
        }
        return isUnreachable;
    }
}
