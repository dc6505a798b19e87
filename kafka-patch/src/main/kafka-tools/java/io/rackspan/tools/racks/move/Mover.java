// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.move.Plan.Shortage;
import io.rackspan.tools.racks.move.Space.Slot;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.errors.RetriableException;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Carries out a {@link Goal} in batches. Every round reads the cluster again and starts only the moves that are still
 * safe. All state is in the cluster, so another run continues where an interrupted one has stopped.
 */
final class Mover {

    /** The wait for a broker, a leader or the controller, which covers a restart. */
    static final long PATIENCE_MS = 60_000;

    /** The time that a broker gets to delete a moved replica, which is twice the default delay. */
    private static final long DELETION_MS = 120_000;

    /** Limits the plans for topics that are created on the brokers that are being emptied. */
    private static final int MAX_PLANS = 5;

    /** The operations on the cluster. All of them can be repeated. */
    interface Cluster {

        Inventory read() throws ExecutionException, InterruptedException, UsageException;

        /** Takes over the throttles of an earlier run, and returns its reassignments that are still running. */
        Set<TopicPartition> resume(Inventory inventory) throws ExecutionException, InterruptedException;

        /** Throttles and starts the moves into these directories, and returns the reason for each rejected one. */
        Map<TopicPartition, String> start(Inventory inventory, List<Move> moves,
                                          Map<TopicPartitionReplica, String> directories)
            throws ExecutionException, InterruptedException;

        /** Removes the throttles of moves that have ended. */
        void release(Set<TopicPartition> ended) throws ExecutionException, InterruptedException;

        void elect(Set<TopicPartition> partitions) throws ExecutionException, InterruptedException;

        /** Removes all throttles, except those of the moves that are still running. */
        void end(Inventory inventory) throws ExecutionException, InterruptedException;

        void pause() throws InterruptedException;

        long nowMs();
    }

    /**
     * @param last      the cluster at the end
     * @param moved     the moves that have completed
     * @param blocked   the reason for each partition that has not moved
     * @param shortages the volumes that are not relieved
     */
    record Outcome(Inventory last, List<Move> moved, Map<TopicPartition, String> blocked, List<Shortage> shortages) {

        /** The outcome that a dry run reports. */
        static Outcome planned(Inventory inventory, Plan plan) {
            return new Outcome(inventory, plan.all(), plan.blocked(), plan.shortages());
        }
    }

    private final Cluster cluster;
    private final Goal goal;
    private final int batch;
    private final Progress progress;
    private final Map<TopicPartition, Move> queued = new LinkedHashMap<>();
    private final Map<TopicPartition, Move> started = new LinkedHashMap<>();
    private final Map<TopicPartition, Long> endedAtMs = new HashMap<>();
    private final Set<TopicPartition> unreleased = new HashSet<>();
    private final Set<TopicPartition> unelected = new HashSet<>();
    private final Map<TopicPartition, Move> moved = new LinkedHashMap<>();
    private final Map<TopicPartition, Long> movedAtMs = new HashMap<>();

    /** Moves that were rejected, changed by somebody else or given up. This run does not try them again. */
    private final Map<TopicPartition, String> failed = new LinkedHashMap<>();

    /** Moves that could not start as planned. A new plan may find other brokers for them. */
    private final Map<TopicPartition, String> outdated = new LinkedHashMap<>();

    private Plan plan;

    /** The reading that the plan was made from. */
    private Inventory planned;
    private Inventory now;
    private long movedBytes;

    /** Brokers delete a replaced replica after a minute by default. Only then can a full one catch up. */
    private long freeingUntilMs = Long.MIN_VALUE;

    /** @param batch the most replicas that a broker copies at once */
    Mover(Cluster cluster, Goal goal, int batch, Progress progress) {
        this.cluster = cluster;
        this.goal = goal;
        this.batch = batch;
        this.progress = progress;
    }

    /** @param first the plan for this inventory */
    Outcome run(Inventory inventory, Plan first) throws ExecutionException, InterruptedException, UsageException {
        now = inventory;
        cluster.resume(now).forEach(id -> started.put(id, now.runningMove(id)));
        adopt(first);
        for (int plans = 0; plans < MAX_PLANS && (!queued.isEmpty() || !started.isEmpty()); plans++) {
            finishQueue();
            if (!(goal instanceof Goal.Emptied)) {
                break;
            }
            adopt(Planner.plan(now, goal));
        }
        cluster.end(now);
        Map<TopicPartition, String> blocked = plan.blocked();
        if (goal instanceof Goal.Emptied) {
            plan.all().forEach(move -> blocked.put(move.id(), "it was created or changed meanwhile"));
            blocked.replaceAll(failed::getOrDefault);
        } else {
            moved.keySet().stream().filter(planned.running()::containsKey).forEach(blocked::remove);
            blocked.putAll(outdated);
            blocked.putAll(failed);
        }
        return new Outcome(now, List.copyOf(moved.values()), blocked, shortages());
    }

    /** Adds the volumes that are low now to those of the plan, because clients can write faster than moves free. */
    private List<Shortage> shortages() {
        List<Shortage> found = new ArrayList<>(plan.shortages());
        if (goal instanceof Goal.Balanced) {
            now.storage().forEach((broker, storage) -> storage.volumes().forEach(volume -> {
                long lacking = volume.shortage() - undeletedBytes(broker);
                if (lacking > 0 && storage.sizes().keySet().stream().anyMatch(volume::holds) && found.stream()
                        .noneMatch(each -> each.broker() == broker && each.directory().equals(volume.paths()))) {
                    found.add(new Shortage(broker, volume.paths(), lacking, "it needs more than the moves have freed"));
                }
            }));
        }
        return found;
    }

    /** The size of the moved replicas that a broker may still have to delete. */
    private long undeletedBytes(int broker) {
        return moved.values().stream().filter(move -> move.before().contains(broker) && !move.after().contains(broker)
                && cluster.nowMs() - movedAtMs.get(move.id()) < DELETION_MS)
            .mapToLong(move -> now.size(move.id(), move.after())).sum();
    }

    /** Replaces the queue with a plan for the latest reading. */
    private void adopt(Plan next) {
        plan = next;
        planned = now;
        queued.clear();
        outdated.clear();
        plan.awaited().stream().filter(move -> !failed.containsKey(move.id()))
            .forEach(move -> started.put(move.id(), move));
        for (Move move : plan.moves()) {
            // Leaders are chosen once, so that a balance does not fight an autopilot over them.
            boolean isRepeated = goal instanceof Goal.Balanced && move.copies() == 0 && moved.containsKey(move.id());
            if (now.running().containsKey(move.id())) {
                started.remove(move.id()); // It gets another target.
            }
            if (!isRepeated && !failed.containsKey(move.id()) && !started.containsKey(move.id())) {
                queued.put(move.id(), move);
            }
        }
    }

    private void finishQueue() throws ExecutionException, InterruptedException, UsageException {
        long activeMs = cluster.nowMs();
        long respondedMs = cluster.nowMs();
        while (true) {
            try {
                activeMs = round() ? cluster.nowMs() : activeMs;
                respondedMs = cluster.nowMs();
                if (queued.isEmpty() && started.isEmpty() || respondedMs - activeMs > PATIENCE_MS) {
                    break;
                }
            } catch (ExecutionException | KafkaException e) {
                boolean mayPass = e instanceof KafkaException || e.getCause() instanceof RetriableException;
                if (!mayPass || cluster.nowMs() - respondedMs > PATIENCE_MS) {
                    throw e;
                }
                progress.interrupted(Failures.describe(e));
            }
            cluster.pause();
        }
        queued.forEach((id, move) -> outdated.put(id, Objects.requireNonNullElse(Holdup.ofQueued(now, move),
            "the brokers that should copy it are busy with moves that do not end")));
        started.forEach((id, move) -> failed.put(id, "its reassignment keeps running, but " + stall(move)));
        queued.clear();
        started.clear();
    }

    /** Returns true if a move has started or can advance. */
    private boolean round() throws ExecutionException, InterruptedException, UsageException {
        now = cluster.read();
        List<Move> next = admissible();
        collectEnded();
        if (goal instanceof Goal.Balanced && isOvertaken() && isAsHealthy()) {
            adopt(Planner.plan(now, goal));
            next = admissible();
        }
        cluster.release(Set.copyOf(unreleased));
        unreleased.clear();
        cluster.elect(Set.copyOf(unelected));
        unelected.clear();
        Map<Move, Map<TopicPartitionReplica, String>> chosen = nextBatch(next);
        next = List.copyOf(chosen.keySet());
        if (!next.isEmpty()) {
            Map<TopicPartitionReplica, String> directories = new HashMap<>();
            chosen.values().forEach(directories::putAll);
            failed.putAll(cluster.start(now, next, directories));
        }
        boolean isActive = !next.isEmpty() || cluster.nowMs() < freeingUntilMs
            || started.values().stream().anyMatch(move -> stall(move) == null);
        for (Move move : next) {
            queued.remove(move.id());
            if (failed.containsKey(move.id())) {
                unreleased.add(move.id());
            } else {
                started.put(move.id(), move);
            }
        }
        progress.update(cluster.nowMs(), now, moved.size(), movedBytes,
            Stream.concat(started.values().stream(), queued.values().stream()).toList());
        return isActive;
    }

    /** True if others have changed the placement, so that the rest of the plan would miss the balance. */
    private boolean isOvertaken() {
        return !outdated.isEmpty() || !queued.isEmpty() && planned.view().topics().values().stream()
            .flatMap(topic -> topic.partitions().stream().map(each -> new TopicPartition(topic.name(), each.index())))
            .filter(id -> now.partition(id) != null && !started.containsKey(id) && !moved.containsKey(id))
            .anyMatch(id -> !Set.copyOf(now.target(id)).equals(Set.copyOf(planned.target(id))));
    }

    /** During a restart, a new plan would silently leave out the broker and its partitions. */
    private boolean isAsHealthy() {
        return now.view().brokers().equals(planned.view().brokers())
            && now.view().brokers().keySet().stream().allMatch(id -> now.responds(id) || !planned.responds(id))
            && queued.keySet().stream().allMatch(id -> Planner.isInSync(now.view(), now.partition(id))
                || !Planner.isInSync(planned.view(), planned.partition(id)));
    }

    private void collectEnded() {
        for (Move move : List.copyOf(started.values())) {
            TopicPartition id = move.id();
            Partition partition = now.partition(id);
            if (partition != null && now.running().containsKey(id)) {
                continue;
            }
            if (partition != null && hasReplicas(partition, move.after())) {
                moved.merge(id, move,
                    (first, last) -> new Move(id.topic(), id.partition(), first.before(), last.after()));
                movedAtMs.put(id, cluster.nowMs());
                movedBytes += move.copies() * now.size(id, move.after());
                if (move.before().stream().anyMatch(broker -> planned.isOnLowVolume(id, broker))) {
                    freeingUntilMs = cluster.nowMs() + PATIENCE_MS;
                }
                if (needsElection(move, partition)) {
                    unelected.add(id);
                }
            } else if (partition != null) {
                // The broker that has described the partition may be behind the controller.
                if (cluster.nowMs() - endedAtMs.computeIfAbsent(id, __ -> cluster.nowMs()) < Invocation.APPLIED_MS) {
                    continue;
                }
                failed.put(id, "somebody has cancelled or changed its reassignment");
            }
            started.remove(id);
            endedAtMs.remove(id);
            unreleased.add(id);
        }
    }

    /** Only a balance chooses leaders. Otherwise the controller moves those that it has to. */
    private boolean needsElection(Move move, Partition partition) {
        int preferred = move.after().get(0);
        return !(goal instanceof Goal.Emptied) && preferred != move.before().get(0) && partition.leader() != preferred
            && !now.drained().contains(preferred);
    }

    /** Drops the queued moves that are outdated, and returns those that could start now. */
    private List<Move> admissible() {
        List<Move> found = new ArrayList<>();
        Space space = new Space(now);
        for (Move move : List.copyOf(queued.values())) {
            TopicPartition id = move.id();
            Partition partition = now.partition(id);
            if (partition == null) {
                queued.remove(id);
            } else if (now.target(id).equals(move.after())) {
                started.put(id, queued.remove(id)); // By another run, or by a request whose response was lost.
            } else if (!Objects.equals(now.running().get(id), planned.running().get(id))
                    || !partition.replicas().equals(planned.partition(id).replicas())) {
                outdated.put(queued.remove(id).id(), "its replicas have changed since the plan was made");
            } else if (newBrokers(move).stream().filter(now::responds)
                    .anyMatch(broker -> !now.isOpen(broker) || slot(space, move, broker) == null)) {
                outdated.put(queued.remove(id).id(), "its new broker has been cordoned or has no room");
            } else if (Holdup.ofQueued(now, move) == null) {
                found.add(move);
            }
        }
        return found;
    }

    /** The brokers of a move that have no replica of its partition yet. */
    private List<Integer> newBrokers(Move move) {
        return move.added().stream().filter(broker -> !now.partition(move.id()).replicas().contains(broker)).toList();
    }

    /** Returns null if no directory of the broker has room. */
    private Slot slot(Space space, Move move, int broker) {
        return space.choose(broker, now.size(move.id(), move.before()), plan.directories().get(move.replica(broker)));
    }

    /** The moves that start now, in this order, with the directories that their brokers have to be told. */
    private Map<Move, Map<TopicPartitionReplica, String>> nextBatch(List<Move> candidates) {
        Map<Integer, Integer> copying = new HashMap<>();
        started.values().stream().filter(move -> stall(move) == null).flatMap(move -> move.added().stream())
            .forEach(broker -> copying.merge(broker, 1, Integer::sum));
        Space space = new Space(now);
        Map<Move, Map<TopicPartitionReplica, String>> chosen = new LinkedHashMap<>();
        for (Move move : candidates) {
            if (move.added().stream().anyMatch(broker -> copying.getOrDefault(broker, 0) >= batch)) {
                continue;
            }
            long size = now.size(move.id(), move.before());
            List<Slot> slots = newBrokers(move).stream().map(broker -> slot(space, move, broker)).toList();
            if (slots.stream().allMatch(slot -> slot != null && space.isClear(slot, size))) {
                move.added().forEach(broker -> copying.merge(broker, 1, Integer::sum));
                slots.forEach(slot -> slot.count(size, 1));
                // A broker with an offline directory may reject the replica, and the reassignment would never end.
                chosen.put(move, slots.stream()
                    .filter(slot -> space.isChoice(slot) || now.storageOf(slot.disk.broker).hasOfflineDirectory())
                    .collect(Collectors.toMap(slot -> move.replica(slot.disk.broker), slot -> slot.path)));
            }
        }
        return chosen;
    }

    private String stall(Move move) {
        return Holdup.ofStarted(now, move);
    }

    private static boolean hasReplicas(Partition partition, List<Integer> replicas) {
        return partition.replicas().size() == replicas.size() && partition.replicas().containsAll(replicas);
    }
}
