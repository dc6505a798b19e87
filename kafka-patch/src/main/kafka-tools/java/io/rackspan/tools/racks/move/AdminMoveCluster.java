// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.utils.Time;

import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.drain.AdminDrainCluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** Performs the operations of a {@link Mover} through the Admin API. */
final class AdminMoveCluster implements Mover.Cluster {

    private static final long PAUSE_MS = 1_000;

    private final Invocation call;
    private final CopyThrottle throttle;
    private long readingMs;

    AdminMoveCluster(Invocation call, long rate) {
        this.call = call;
        this.throttle = new CopyThrottle(call.admin(), rate, System.err::println);
    }

    @Override
    public Inventory read() throws ExecutionException, InterruptedException, UsageException {
        long beganMs = nowMs();
        Inventory inventory = InventoryReader.read(call);
        readingMs = nowMs() - beganMs;
        return inventory;
    }

    @Override
    public Set<TopicPartition> resume(Inventory inventory) throws ExecutionException, InterruptedException {
        return throttle.resume(inventory);
    }

    @Override
    public Map<TopicPartition, String> start(Inventory inventory, List<Move> moves,
                                             Map<TopicPartitionReplica, String> directories)
            throws ExecutionException, InterruptedException {
        Map<String, String> unthrottled = throttle.add(inventory, moves);
        Map<TopicPartition, String> rejected = announce(call.admin(), directories);
        for (List<Move> batch : AdminDrainCluster.batches(moves)) {
            Map<TopicPartition, Optional<NewPartitionReassignment>> request = new HashMap<>();
            for (Move move : batch) {
                if (move.copies() > 0 && unthrottled.containsKey(move.topic())) {
                    rejected.put(move.id(), "its topic cannot be throttled: " + unthrottled.get(move.topic()));
                } else if (!rejected.containsKey(move.id())) {
                    request.put(move.id(), Optional.of(new NewPartitionReassignment(move.after())));
                }
            }
            for (var response : call.admin().alterPartitionReassignments(request).values().entrySet()) {
                rejection(response.getValue())
                    .ifPresent(reason -> rejected.put(response.getKey(), "the reassignment was rejected: " + reason));
            }
        }
        return rejected;
    }

    /**
     * Tells brokers where to create their new replicas, before those exist. A broker responds that it has no such
     * replica, and remembers the directory. Returns the reason for each partition whose directory is rejected.
     */
    static Map<TopicPartition, String> announce(Admin admin, Map<TopicPartitionReplica, String> directories)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, String> rejected = new HashMap<>();
        for (var response : admin.alterReplicaLogDirs(directories).values().entrySet()) {
            TopicPartitionReplica replica = response.getKey();
            try {
                response.getValue().get();
            } catch (ExecutionException e) {
                Throwable cause = e.getCause();
                TopicPartition id = new TopicPartition(replica.topic(), replica.partition());
                if (cause instanceof KafkaStorageException) { // It is retriable, but lasts until a restart.
                    rejected.put(id, "broker " + replica.brokerId() + " has an offline log directory, and takes no "
                        + "replica that was in it until the broker is restarted");
                } else if (!(cause instanceof ReplicaNotAvailableException || cause instanceof InvalidTopicException)) {
                    // Kafka accepts no directory for a topic with a very long name, and chooses one itself.
                    rejection(response.getValue()).ifPresent(reason -> rejected.put(id, "broker " + replica.brokerId()
                        + " rejected log directory " + directories.get(replica) + ": " + reason));
                }
            }
        }
        return rejected;
    }

    /** The reason why a change of one topic or partition has failed, if it has and that topic still exists. */
    static Optional<String> rejection(KafkaFuture<Void> response) throws ExecutionException, InterruptedException {
        try {
            response.get();
            return Optional.empty();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof UnknownTopicOrPartitionException) {
                return Optional.empty();
            }
            if (cause instanceof RetriableException) {
                throw e;
            }
            return Optional.of(cause instanceof TopicAuthorizationException
                ? "the user lacks ALTER_CONFIGS on the topic" : String.valueOf(cause.getMessage()));
        }
    }

    @Override
    public void release(Set<TopicPartition> ended) throws ExecutionException, InterruptedException {
        throttle.release(ended::contains);
    }

    /** An election that fails leaves a working leader, and Kafka's leader balancing repeats it. */
    @Override
    public void elect(Set<TopicPartition> partitions) throws ExecutionException, InterruptedException {
        new AdminDrainCluster(call).elect(partitions);
    }

    @Override
    public void end(Inventory inventory) throws ExecutionException, InterruptedException {
        throttle.end(inventory);
    }

    /** A large cluster spends at most half of the time on being read. */
    @Override
    public void pause() throws InterruptedException {
        Thread.sleep(Math.max(PAUSE_MS, readingMs));
    }

    @Override
    public long nowMs() {
        return Time.SYSTEM.hiResClockMs();
    }
}
