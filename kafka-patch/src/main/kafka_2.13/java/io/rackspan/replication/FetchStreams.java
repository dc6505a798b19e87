// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.ActionQueue;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import com.yammer.metrics.core.Meter;

import io.rackspan.common.Rule;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.metadata.RackRules;
import io.rackspan.relay.Offer;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The fetch streams that a broker serves as a leader. */
public final class FetchStreams {

    public static final String COUNT = "FetchStreamCount";
    public static final String STARTS = "FetchStreamStartsPerSec";

    /** Enough that a follower that reads from disk does not delay the others. */
    private static final int THREADS = 4;

    private final ReplicaManager replicas;
    private final ReplicaQuota quota;
    private final Meter starts;
    private final Map<String, WaitingFetches> byConnection = new ConcurrentHashMap<>();
    /** The lists are immutable. */
    private final Map<PartitionKey, List<WaitingFetches>> byPartition = new ConcurrentHashMap<>();
    /** Its threads start with the first stream. */
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(THREADS,
        ThreadUtils.createThreadFactory("fetch-stream-%d", true), new ThreadPoolExecutor.DiscardPolicy());

    public FetchStreams(ReplicaManager replicas, ReplicaQuota quota, KafkaMetricsGroup metrics) {
        this.replicas = replicas;
        this.quota = quota;
        this.starts = metrics.newMeter(STARTS, "streams", TimeUnit.SECONDS);
        metrics.newGauge(COUNT, byConnection::size);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** True if the request belongs to a stream and this broker serves streams. Otherwise it is an ordinary fetch. */
    public boolean accepts(FetchRequest request, RackRules rules) {
        return RackRules.orNone(rules).applies(Rule.STREAM_SUPPORT) &&
            request.isFromFollower() && (Packing.isIn(request.data()) || StreamFields.isIn(request.data())) &&
            replicas.config().getBoolean(PipeliningConfigs.FETCH_STREAM_ENABLE);
    }

    /**
     * Handles an authorized request that {@link #accepts} has accepted.
     *
     * @param readAhead lets the broker read the connection's next request
     */
    public void handle(String connection, FetchRequest request, Map<Uuid, String> topicNames, Runnable readAhead,
                       Consumer<FetchResponse> respond) {
        StreamFields.Request ordinary = StreamFields.Request.of(request.data()); // The first is never packed.
        WaitingFetches stream = ordinary != null && ordinary.sequence() == 0
            ? open(connection, request.replicaId()) : byConnection.get(connection);
        if (stream == null) {
            respond.accept(WaitingFetches.error(Errors.FETCH_SESSION_ID_NOT_FOUND));
        } else {
            int follower = request.replicaId();
            stream.offered(Offer.in(request.data()));
            stream.receive(request, stream.unpack(request), topicNames, readAhead, response ->
                replicas.relay().respond(stream.offer(), follower, response, () -> {
                    stream.packing().pack(response.data());
                    respond.accept(response);
                }));
        }
    }

    /** Tells the streams of a partition that it has new records. It never blocks. */
    public void appended(TopicIdPartition partition) {
        noteAppends(List.of(partition)).forEach(WaitingFetches::scheduleResponse);
    }

    /**
     * The same for the partitions of a write. The handler of a produce request sends the records itself, once it holds
     * no lock. A coordinator's thread may never run the queued actions, so its records leave from the thread pool.
     */
    public void appended(Iterable<TopicIdPartition> partitions, AppendOrigin origin, ActionQueue afterRequest) {
        if (byPartition.isEmpty()) {
            return;
        }
        if (origin == AppendOrigin.CLIENT) {
            afterRequest.add(() -> noteAppends(partitions).forEach(WaitingFetches::respondOrSchedule));
        } else {
            partitions.forEach(this::appended);
        }
    }

    private Set<WaitingFetches> noteAppends(Iterable<TopicIdPartition> partitions) {
        Set<WaitingFetches> streams = new HashSet<>();
        for (TopicIdPartition partition : partitions) {
            // Coordinators may append without a topic id.
            Uuid topicId = Uuid.ZERO_UUID.equals(partition.topicId())
                ? replicas.metadataCache().getTopicId(partition.topic()) : partition.topicId();
            PartitionKey key = new PartitionKey(topicId, partition.partition());
            for (WaitingFetches stream : byPartition.getOrDefault(key, List.of())) {
                stream.appended(key);
                streams.add(stream);
            }
        }
        return streams;
    }

    /** Tells the streams of a partition that its high watermark or log start offset may have moved. */
    public void offsetsMoved(TopicPartition partition) {
        if (byPartition.isEmpty()) {
            return;
        }
        // Without a selector no consumer reads from a follower, so nobody gains from a response of its own.
        boolean isUrgent = replicas.config().replicaSelectorClassName().isDefined();
        PartitionKey key =
            new PartitionKey(replicas.metadataCache().getTopicId(partition.topic()), partition.partition());
        byPartition.getOrDefault(key, List.of()).forEach(stream -> stream.offsetsMoved(key, isUrgent));
    }

    /** Stops responding. Reads are not interrupted, because an interrupt closes the log file. */
    public void shutdown() throws InterruptedException {
        executor.shutdown();
        executor.awaitTermination(30, TimeUnit.SECONDS);
    }

    private WaitingFetches open(String connection, int follower) {
        WaitingFetches opened = new WaitingFetches("broker " + follower + " on connection " + connection,
            stream -> new LeaderStream(new ReplicaManagerLogs(replicas, quota, follower), watcher(stream)),
            executor, Time.SYSTEM, stream -> byConnection.remove(connection, stream));
        WaitingFetches previous = byConnection.put(connection, opened);
        if (previous != null) {
            previous.close();
        }
        starts.mark();
        return opened;
    }

    private LeaderStream.Watcher watcher(WaitingFetches stream) {
        return new LeaderStream.Watcher() {
            @Override
            public void watch(PartitionKey key) {
                byPartition.merge(key, List.of(stream),
                    (old, added) -> Stream.concat(old.stream(), added.stream()).toList());
            }

            @Override
            public void unwatch(PartitionKey key) {
                byPartition.computeIfPresent(key, (same, old) -> {
                    List<WaitingFetches> others = old.stream().filter(other -> other != stream).toList();
                    return others.isEmpty() ? null : others;
                });
            }
        };
    }
}
