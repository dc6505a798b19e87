// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

import org.apache.kafka.clients.NetworkClient.InFlightRequest;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ShareFetchRequest;

import org.slf4j.Logger;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the connections that a producer or consumer should close without waiting for request.timeout.ms.
 *
 * <p>A broker that loses its power or network resets no connection. While a connection is silent, {@link
 * MetadataProbes} refreshes the metadata from other brokers. Silence alone never closes a connection: the metadata must
 * show that a waiting partition has another leader, or that the broker is fenced. The second rule also covers
 * coordinators and fetches from followers.
 *
 * <p>Produce requests without idempotence are never cancelled. The old leader may have committed them and may still
 * respond, so a retry could duplicate records.
 *
 * <p>Not thread-safe, like the {@link NetworkClient} that calls it.
 */
final class UnreachableLeaders {

    /**
     * A connection is stalled if a request is unanswered for this time, in addition to the time that the broker may
     * hold it.
     */
    static final long STALL_MS = 1_000;

    /** The time for which a coordinator commonly holds JoinGroup and SyncGroup requests. */
    static final long REBALANCE_MS = 5_000;

    /**
     * The interval between checks. A connection to a broker that the metadata does not list is stalled after this time.
     */
    static final long CHECK_INTERVAL_MS = 100;

    private final Metadata metadata;
    private final InFlightRequests inFlightRequests;
    private final ClusterConnectionStates connectionStates;
    private final MetadataProbes probes;
    private final boolean idempotent;
    private final Logger log;

    /**
     * For each broker, when the metadata last showed that it had lost a partition of a covered topic to another broker.
     */
    private final Map<Integer, Long> replacedAtMs = new HashMap<>();
    /** Every broker that the metadata has listed, including those that are fenced now. */
    private final Set<Integer> knownBrokers = new HashSet<>();
    private final Map<String, ResponsePace> paces = new HashMap<>();
    /** The topics whose min.insync.racks is above 1, ignoring a degrade. */
    private Set<String> coveredTopics = Set.of();
    private Cluster cluster = Cluster.empty();
    private long lastCheckMs = 0;

    UnreachableLeaders(Metadata metadata, InFlightRequests inFlightRequests, ClusterConnectionStates connectionStates,
                       MetadataProbes probes, boolean idempotent, Logger log) {
        this.metadata = metadata;
        this.inFlightRequests = inFlightRequests;
        this.connectionStates = connectionStates;
        this.probes = probes;
        this.idempotent = idempotent;
        this.log = log;
    }

    /** The longest time for which the client may block before it calls {@link #connectionsToClose} again. */
    long pollTimeoutMs(long now) {
        if (cluster != metadata.fetch()) {
            return 0;
        }
        boolean waiting = inFlightRequests.count() > 0 || !connectionStates.connectingNodes().isEmpty();
        if (!probes.hasConnections() && (coveredTopics.isEmpty() || !waiting)) {
            return Long.MAX_VALUE;
        }
        return Math.max(0, Math.min(CHECK_INTERVAL_MS, lastCheckMs + CHECK_INTERVAL_MS - now));
    }

    /** Returns the ids of the connections to close as timed out, and requests metadata if others are silent. */
    List<String> connectionsToClose(long now) {
        probes.sendOnReadyConnections(now);
        if (cluster != metadata.fetch()) {
            readMetadata(now);
        } else if (now >= lastCheckMs && now < lastCheckMs + CHECK_INTERVAL_MS) {
            return List.of();
        }
        lastCheckMs = now;

        List<String> toClose = new ArrayList<>();
        Set<Integer> stalledBrokers = new HashSet<>();
        long stalledSinceMs = now;
        for (Wait wait : stalledConnections(now)) {
            String reason = probes.isLevelReached() && isSafeToCancel(wait) ? reasonToLeave(wait) : null;
            if (reason != null) {
                log.info("Disconnecting from node {} after {} ms without a response, because {}.", wait.connection,
                    now - wait.sinceMs, reason);
                toClose.add(wait.connection);
            } else if (needsProbes(wait)) {
                stalledBrokers.add(wait.broker);
                stalledSinceMs = Math.min(stalledSinceMs, wait.sinceMs);
            }
        }
        if (stalledBrokers.isEmpty()) {
            probes.stop(now);
        } else {
            probes.maybeStart(stalledBrokers, now - stalledSinceMs, now);
        }
        return toClose;
    }

    private void readMetadata(long now) {
        Cluster previous = cluster;
        MetadataSnapshot snapshot = metadata.fetchMetadataSnapshot();
        cluster = snapshot.cluster();
        cluster.nodes().forEach(node -> knownBrokers.add(node.id()));
        coveredTopics = cluster.topics().stream()
            .filter(topic -> cluster.partitionsForTopic(topic).stream()
                .flatMap(info -> snapshot.partitionMetadata(new TopicPartition(topic, info.partition())).stream())
                .anyMatch(partition -> partition.minInSync.declaredRacks() > 1))
            .collect(Collectors.toSet());
        for (String topic : coveredTopics) {
            for (PartitionInfo old : previous.partitionsForTopic(topic)) {
                if (old.leader() != null &&
                    hasOtherLeader(new TopicPartition(topic, old.partition()), old.leader().id())) {
                    replacedAtMs.put(old.leader().id(), now);
                }
            }
        }
    }

    /** Metadata rejects older leader epochs, so a leader that differs from an earlier one has a higher epoch. */
    private boolean hasOtherLeader(TopicPartition partition, int broker) {
        Node leader = cluster.leaderFor(partition);
        return leader != null && !leader.isEmpty() && leader.id() != broker;
    }

    private List<Wait> stalledConnections(long now) {
        if (coveredTopics.isEmpty()) {
            return List.of();
        }
        List<Wait> waits = new ArrayList<>();
        for (String connection : connectionStates.connectingNodes()) {
            waits.add(new Wait(connection, connectionStates.lastConnectAttemptMs(connection), 0, List.of()));
        }
        for (Map.Entry<String, Deque<InFlightRequest>> entry : inFlightRequests.byNode().entrySet()) {
            InFlightRequest oldest = entry.getValue().peekLast();
            if (oldest != null) {
                String connection = entry.getKey();
                long holdTimeMs = oldest.throttleTimeMs() + holdTimeMs(oldest);
                paces.computeIfAbsent(connection, id -> new ResponsePace()).observe(
                    connectionStates.lastConnectAttemptMs(connection), oldest.header.correlationId(), oldest.sendTimeMs,
                    holdTimeMs, now);
                waits.add(new Wait(connection, oldest.sendTimeMs, holdTimeMs, entry.getValue()));
            }
        }
        waits.removeIf(wait -> !isStalled(wait, now) || !isCovered(wait));
        return waits;
    }

    /** The time for which a healthy broker may hold the request. */
    private static long holdTimeMs(InFlightRequest request) {
        switch (request.header.apiKey()) {
            case FETCH:
                return ((FetchRequest) request.request).maxWait();
            case SHARE_FETCH:
                return ((ShareFetchRequest) request.request).maxWait();
            case JOIN_GROUP:
            case SYNC_GROUP:
                return REBALANCE_MS;
            default:
                return 0;
        }
    }

    private boolean isStalled(Wait wait, long now) {
        // Connections to bootstrap servers and those of probes have negative ids.
        if (wait.broker < 0) {
            return false;
        }
        boolean listed = cluster.nodeById(wait.broker) != null;
        return now - wait.sinceMs >= (listed ? STALL_MS + wait.holdTimeMs : CHECK_INTERVAL_MS);
    }

    /** False if a listed broker is only slow. */
    private boolean needsProbes(Wait wait) {
        return wait.requests.isEmpty() || cluster.nodeById(wait.broker) == null ||
            paces.get(wait.connection).isSilentFor(STALL_MS);
    }

    /** False if the connection waits only for writes to topics that require a single rack. */
    private boolean isCovered(Wait wait) {
        return wait.requests.isEmpty() || !wait.requests.stream().allMatch(UnreachableLeaders::isProduce) ||
            !coveredWrites(wait).isEmpty();
    }

    private boolean isSafeToCancel(Wait wait) {
        return idempotent || wait.requests.stream().noneMatch(UnreachableLeaders::isProduce);
    }

    /** Returns null if the metadata gives no reason to leave the broker. */
    private String reasonToLeave(Wait wait) {
        for (TopicPartition partition : coveredWrites(wait)) {
            if (hasOtherLeader(partition, wait.broker)) {
                return "broker " + cluster.leaderFor(partition).id() + " now leads " + partition;
            }
        }
        if (cluster.nodeById(wait.broker) == null && metadata.lastSuccessfulUpdate() >= wait.sinceMs) {
            return "broker " + wait.broker + " is fenced";
        }
        if (waitsForUnnamedPartitions(wait) && replacedAtMs.getOrDefault(wait.broker, Long.MIN_VALUE) >= wait.sinceMs) {
            return "broker " + wait.broker + " has been replaced as a leader";
        }
        return null;
    }

    /**
     * Incremental fetches and connection attempts do not name their partitions, so any partition that the broker led
     * may be waiting.
     */
    private static boolean waitsForUnnamedPartitions(Wait wait) {
        return !wait.toGroupCoordinator && (wait.requests.isEmpty() || wait.requests.stream().anyMatch(request -> {
            switch (request.header.apiKey()) {
                case API_VERSIONS:
                case FETCH:
                case LIST_OFFSETS:
                case OFFSET_FOR_LEADER_EPOCH:
                    return true;
                default:
                    return false;
            }
        }));
    }

    private List<TopicPartition> coveredWrites(Wait wait) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (InFlightRequest request : wait.requests) {
            if (!isProduce(request)) {
                continue;
            }
            for (TopicProduceData topic : ((ProduceRequest) request.request).data().topicData()) {
                String name = topic.name().isEmpty() ? cluster.topicName(topic.topicId()) : topic.name();
                if (name == null || !coveredTopics.contains(name)) {
                    continue;
                }
                for (PartitionProduceData partition : topic.partitionData()) {
                    partitions.add(new TopicPartition(name, partition.index()));
                }
            }
        }
        return partitions;
    }

    private static boolean isProduce(InFlightRequest request) {
        return request.request instanceof ProduceRequest;
    }

    /** A connection that is being established, or that has requests in flight. */
    private final class Wait {
        final String connection;
        final boolean toGroupCoordinator;
        final int broker;
        final long sinceMs;
        final long holdTimeMs;
        final Collection<InFlightRequest> requests;

        Wait(String connection, long sinceMs, long holdTimeMs, Collection<InFlightRequest> requests) {
            // Consumers reach their coordinator on a separate connection, whose id is Integer.MAX_VALUE minus the
            // broker id.
            int id = Integer.parseInt(connection);
            this.connection = connection;
            this.toGroupCoordinator = id >= 0 && !knownBrokers.contains(id) &&
                (knownBrokers.contains(Integer.MAX_VALUE - id) || id > Integer.MAX_VALUE / 2);
            this.broker = toGroupCoordinator ? Integer.MAX_VALUE - id : id;
            this.sinceMs = sinceMs;
            this.holdTimeMs = holdTimeMs;
            this.requests = requests;
        }
    }
}
