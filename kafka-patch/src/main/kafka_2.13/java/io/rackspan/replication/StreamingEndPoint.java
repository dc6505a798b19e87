// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.KafkaConfig;
import kafka.server.RemoteLeaderEndPoint;
import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.PartitionFetchState;
import org.apache.kafka.server.ReplicaFetch;
import org.apache.kafka.server.ResultWithPartitions;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.storage.internals.log.DirectorySpace;

import org.slf4j.Logger;

import io.rackspan.common.Rule;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.contact.Handshakes;
import io.rackspan.contact.PeerContacts;
import io.rackspan.flush.HeldFetches;
import io.rackspan.metadata.RackRules;
import io.rackspan.relay.Reference;
import io.rackspan.relay.RelayClient;

import java.io.File;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import scala.Function0;

/**
 * Kafka's connection of a fetcher to its leader, which switches to a stream while that pays: a topic of the fetcher
 * requires more than one rack, and the leader is far enough away. The fetcher thread sees one response at a time, each
 * for its current positions, exactly as with ordinary fetches. The {@link PeerContacts} learn of each.
 */
public class StreamingEndPoint extends RemoteLeaderEndPoint {

    /** The pause after a leader was too near or declined. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long REVIEW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Logger log;
    private final StreamConnection connection;
    private final KafkaConfig config;
    private final ReplicaManager replicas;
    private final ReplicaQuota quota;
    private final Function0<MetadataVersion> metadataVersion;
    private final Function0<Object> brokerEpoch;
    private final boolean hasConfiguredBuffer;
    private final LeaderDistance distance;
    private final PeerContacts.Peer leader;
    /** Null in Kafka's own tests. */
    private final RelayClient relays;

    private long minRoundTripNanos;
    private boolean wanted;
    private long arrivedNanos;
    private long nextReviewNanos = System.nanoTime();
    private long nextAttemptNanos = nextReviewNanos;
    // These belong to the current stream, while the connection has one.
    private FollowerStream stream;
    private FollowerPositions positions;
    private StreamWindow window;
    private Packing packing;

    public StreamingEndPoint(String logPrefix, StreamConnection connection, FetchSessionHandler session,
                             KafkaConfig config, ReplicaManager replicas, ReplicaQuota quota,
                             Function0<MetadataVersion> metadataVersion, Function0<Object> brokerEpoch) {
        super(logPrefix, connection, session, config, replicas, new FollowerQuota(quota, replicas, config.brokerId()),
            metadataVersion, brokerEpoch);
        this.log = new LogContext(logPrefix).logger(StreamingEndPoint.class);
        this.connection = connection;
        this.config = config;
        this.replicas = replicas;
        this.quota = new FollowerQuota(quota, replicas, config.brokerId());
        this.metadataVersion = metadataVersion;
        this.brokerEpoch = brokerEpoch;
        this.hasConfiguredBuffer = config.originals().containsKey("replica.socket.receive.buffer.bytes");
        Handshakes handshakes = new Handshakes(connection.brokerEndPoint());
        this.distance = new LeaderDistance(handshakes::takeAtLeast);
        // Kafka's tests pass a mocked replica manager, which has no contacts.
        this.leader = Objects.requireNonNullElseGet(replicas.peerContacts(), () -> new PeerContacts(Time.SYSTEM))
            .peer(connection.brokerEndPoint().id());
        leader.probeWith(handshakes::succeed);
        connection.onAsk(leader::asked);
        connection.receipts().onSlowBytes(() -> {
            leader.heard();
            replicas.stallWatch().foundNarrow(connection.brokerEndPoint().id());
        });
        this.relays = replicas.relay() == null ? null : replicas.relay().client(connection.brokerEndPoint().id(),
            connection.forRelays(() -> emptyFetch().build()), new LogContext(logPrefix));
        connection.offerWith(relays);
    }

    @Override
    public ResultWithPartitions<Optional<ReplicaFetch>> buildFetch(Map<TopicPartition, PartitionFetchState> all) {
        connection.recycleBuffers(); // Each round of the fetcher thread begins here, so its appends are over.
        boolean reviewed = review(all.keySet());
        if (relays != null) {
            relays.review(all.keySet(), reviewed);
        }
        connection.held().review(all.keySet(), reviewed);
        Map<TopicPartition, PartitionFetchState> partitions = connection.held().fetchable(all);
        if (connection.isStreaming()) {
            Set<TopicPartition> offline = positions.update(partitions, reviewed, System.nanoTime());
            if (!wanted || stream.positions().isEmpty()) {
                end("no partition needs it, a disk is full, or streams are turned off", 0);
            } else if (window.roundTripNanos() < minRoundTripNanos / 2) {
                distance.foundNear();
                end("the leader is near", RETRY_NANOS);
            } else {
                connection.held().report(stream.changes());
                ReplicaFetch fetch = new ReplicaFetch(stream.positions(), emptyFetch());
                return new ResultWithPartitions<>(Optional.of(fetch), offline);
            }
        }
        ResultWithPartitions<Optional<ReplicaFetch>> built = super.buildFetch(partitions);
        built.result().ifPresent(fetch -> connection.held().report(fetch.fetchRequest().fetchData()));
        return built;
    }

    private FetchRequest.Builder emptyFetch() {
        short version = metadataVersion.apply().fetchRequestVersion();
        return FetchRequest.Builder.forReplica(version, config.brokerId(), (Long) brokerEpoch.apply(),
            config.replicaFetchWaitMaxMs(), 1, Map.of()).setMaxBytes(config.replicaFetchResponseMaxBytes());
    }

    @Override
    public Map<TopicPartition, FetchResponseData.PartitionData> fetch(FetchRequest.Builder request) {
        try {
            if (relays != null) {
                relays.prepare();
            }
            var response = connection.isStreaming() ? exchange(request) : fetchOnce(request);
            leader.answered();
            if (relays != null) {
                relays.fill(response, arrivedNanos);
            }
            return response;
        } catch (HeldFetches.Dropped e) {
            log.warn(e.getMessage());
            connection.endStream();
            return Map.of();
        } catch (Exception e) { // Kafka's Scala code throws undeclared checked exceptions.
            leader.failed();
            connection.endStream();
            throw e;
        }
    }

    @Override
    public void close() {
        leader.abandoned();
        super.close();
    }

    private Map<TopicPartition, FetchResponseData.PartitionData> fetchOnce(FetchRequest.Builder request) {
        Map<TopicPartition, FetchResponseData.PartitionData> response = super.fetch(request);
        arrivedNanos = System.nanoTime();
        if (wanted && System.nanoTime() - nextAttemptNanos >= 0) {
            beginIfFar();
        }
        return response;
    }

    /** Decides at intervals whether settings and partitions call for a stream and receipts. True if it did so now. */
    private boolean review(Set<TopicPartition> partitions) {
        long now = System.nanoTime();
        if (now - nextReviewNanos < 0) {
            return false;
        }
        nextReviewNanos = now + REVIEW_NANOS;
        RackRules rules = RackRules.of(replicas.metadataCache());
        if (rules.applies(Rule.STREAM_SUPPORT) && !hasConfiguredBuffer) {
            connection.leaveBufferToKernel();
        }
        Predicate<Rule> applies = rule -> partitions.stream().anyMatch(each -> rules.applies(rule, each.topic()));
        connection.receipts().sendWith(applies.test(Rule.EARLY_REMOVAL) ? () -> emptyFetch().build() : null);
        connection.reuseBuffers(applies.test(Rule.RECEIVE_BUFFERS) ? BufferPool.shared() : null);
        // A stream sends records at once, which would ignore a minimum size and a full disk.
        wanted = applies.test(Rule.FETCH_STREAMS) && !lacksRoom() &&
            config.getBoolean(PipeliningConfigs.FETCH_STREAM_ENABLE) && config.replicaFetchMinBytes() <= 1;
        long configured = TimeUnit.MILLISECONDS.toNanos(config.getInt(PipeliningConfigs.FETCH_STREAM_MIN_RTT_MS));
        if (!wanted || configured != minRoundTripNanos) {
            nextAttemptNanos = now; // The reason for a pause may not hold under the next settings.
        }
        minRoundTripNanos = configured;
        return true;
    }

    private boolean lacksRoom() {
        return config.logDirs().stream().map(directory -> DirectorySpace.of(new File(directory).getAbsolutePath()))
            .anyMatch(space -> space != null && space.state().stopped().contains(DirectorySpace.Use.COPY));
    }

    private void beginIfFar() {
        nextAttemptNanos = System.nanoTime() + RETRY_NANOS;
        long roundTrip = Long.MAX_VALUE;
        try {
            // A second sample keeps one pause from making a near leader look far.
            for (int sample = 0; sample < 2 && roundTrip >= minRoundTripNanos; sample++) {
                roundTrip = Math.min(roundTrip, connection.measureRoundTripNanos());
            }
        } catch (Exception e) { // Kafka's Scala code throws undeclared checked exceptions.
            log.debug("Could not measure the round trip to the leader", e);
            return;
        }
        LeaderDistance.Verdict verdict = distance.measured(roundTrip, minRoundTripNanos);
        if (verdict == LeaderDistance.Verdict.NEAR) {
            return;
        }
        nextAttemptNanos = System.nanoTime() + REVIEW_NANOS;
        if (verdict == LeaderDistance.Verdict.FAR) {
            log.info("Starting a fetch stream. The round trip to the leader is {} ms.",
                TimeUnit.NANOSECONDS.toMillis(roundTrip));
            stream = new FollowerStream();
            packing = new Packing();
            positions = new FollowerPositions(stream, replicas, quota, config.replicaFetchMaxBytes());
            long maxWaitNanos = TimeUnit.MILLISECONDS.toNanos(config.replicaFetchWaitMaxMs());
            window = new StreamWindow(roundTrip, maxWaitNanos, System.nanoTime());
            connection.beginStream();
        }
    }

    /** Reports the changes, fills the window and returns the next response. */
    private Map<TopicPartition, FetchResponseData.PartitionData> exchange(FetchRequest.Builder empty) {
        while (stream.hasChanges() || connection.outstanding() < window.requests(System.nanoTime())) {
            FetchRequest request = empty.build();
            stream.fill(request.data(), (int) TimeUnit.NANOSECONDS.toMicros(window.gapNanos()));
            if (relays != null) {
                relays.offer(request.data());
            }
            packing.pack(request.data());
            connection.send(request, config.replicaSocketTimeoutMs());
        }
        StreamConnection.Arrival arrival = connection.take();
        arrivedNanos = arrival.arrivedNanos();
        FetchResponse response = arrival.response();
        packing.unpack(response.data());
        StreamFields.Response fields = StreamFields.Response.of(response.data());
        if (response.error() != Errors.NONE) {
            end("the leader returned " + response.error(), REVIEW_NANOS);
            return Map.of();
        }
        if (fields == null) {
            end("the leader does not serve streams", 6 * RETRY_NANOS);
            return Map.of();
        }
        Map<TopicPartition, FetchResponseData.PartitionData> accepted = stream.accept(response.data());
        int withRecords = 0;
        for (FetchResponseData.PartitionData data : accepted.values()) {
            withRecords += FetchResponse.recordsSize(data) > 0 || Reference.in(data) != null ? 1 : 0;
        }
        long now = System.nanoTime();
        window.responded(now - arrival.sentNanos() - fields.heldNanos(), withRecords, now);
        return accepted;
    }

    private void end(String reason, long pauseNanos) {
        log.info("Returning to ordinary fetches because {}.", reason);
        connection.endStream();
        nextAttemptNanos = System.nanoTime() + pauseNanos;
    }
}
