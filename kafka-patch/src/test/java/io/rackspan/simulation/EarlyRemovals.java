// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.partition.PartitionState;
import org.apache.kafka.server.partition.PendingShrinkIsr;
import org.apache.kafka.server.replica.ReplicaState;

import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Observes the early removals of one leader from outside. It checks that each leaves enough replicas, and that no write
 * is rejected that the ISR without early removal would have accepted.
 */
final class EarlyRemovals {

    private static final Set<Errors> SHORTAGES = EnumSet.of(Errors.NOT_ENOUGH_REPLICAS, Errors.NOT_ENOUGH_RACKS,
        Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND, Errors.NOT_ENOUGH_RACKS_AFTER_APPEND);

    private static final long FETCH_GAP_MS = 2_000;
    private static final long SLOW_WAIT_MS = 5_000;

    /** The proposal that removed a follower, and the follower's broker epoch at that time. */
    private record Removal(PendingShrinkIsr proposal, long brokerEpoch, long atMs) { }

    private final World world;
    private final HostedReplica leader;
    private final Map<Integer, Removal> proposed = new HashMap<>();
    private final Map<Integer, Removal> removed = new HashMap<>();
    /** The replicas that earlier leaders had removed early when this one took over. */
    private final Set<Integer> inherited = new HashSet<>();
    /** The replicas for which writes may wait. The leader is not required to notice a change before its next round. */
    private final Set<Integer> awaited = new HashSet<>();
    /** When followers that still fetched were removed for their lag. Only appended writes may wait for them. */
    private final Map<Integer, Long> slow = new HashMap<>();
    private SimulatedPartition partition;
    private int leaderEpoch = -1;
    private long epochStartMs;
    private PartitionState beforeRound;

    EarlyRemovals(World world, HostedReplica leader) {
        this.world = world;
        this.leader = leader;
    }

    /** Call it after anything that may have changed the leader's metadata or ISR. */
    void note() {
        if (!leader.leads() || leader.partition() != partition || !isInForce()) {
            proposed.clear();
            removed.clear();
            inherited.clear();
        }
        if (!leader.leads()) {
            partition = null;
            awaited.clear();
            return;
        }
        if (leader.partition() != partition || partition.getLeaderEpoch() != leaderEpoch) {
            beginEpoch();
        }
        PartitionState state = partition.partitionState();
        proposed.forEach((id, removal) -> {
            if (state.isr().equals(Set.copyOf(removal.proposal.sentLeaderAndIsr().isr()))) {
                removed.put(id, removal);
                leader.set.removedEarly.add(id);
            }
        });
        proposed.keySet().removeIf(id -> !state.isr().contains(id) || !state.isInflight());
        removed.entrySet().removeIf(entry -> !isOutside(entry.getKey())
            || activeEpoch(entry.getKey()) < 0 || activeEpoch(entry.getKey()) != entry.getValue().brokerEpoch);
        inherited.removeIf(id -> !isOutside(id));
        if (leader.isCurrentLeader()) {
            leader.set.removedEarly.removeAll(state.isr());
        }
        EarlyRemovalKnockout.forget(world, leader);
    }

    private void beginEpoch() {
        boolean isNewLeader = leader.partition() != partition;
        partition = leader.partition();
        leaderEpoch = partition.getLeaderEpoch();
        epochStartMs = world.time.milliseconds();
        inherited.clear();
        for (int id : isInForce() ? partition.assignmentState().replicas() : Set.<Integer>of()) {
            if (isOutside(id)) {
                awaited.add(id);
                if (isNewLeader && activeEpoch(id) >= 0 && leader.set.removedEarly.contains(id)) {
                    inherited.add(id);
                }
            }
        }
    }

    /** Call it before Kafka's periodic check of the ISR. */
    void beforeLagCheck() {
        long nowMs = world.time.milliseconds();
        leader.partition().getOutOfSyncReplicas(SimulatedPartition.LAG_MS).foreach(id -> {
            long fetchedMs = leader.partition().getReplica((Integer) id).get().stateSnapshot().lastFetchTimeMs();
            return nowMs - fetchedMs < FETCH_GAP_MS ? slow.put((Integer) id, nowMs) : null;
        });
    }

    void beforeRound() {
        beforeRound = leader.leads() ? leader.partition().partitionState() : null;
    }

    void afterRound() {
        slow.values().removeIf(atMs -> world.time.milliseconds() - atMs >= SLOW_WAIT_MS);
        note();
        if (partition == null) {
            return;
        }
        PartitionState state = partition.partitionState();
        if (!isStarting()) {
            awaited.removeIf(id -> activeEpoch(id) < 0 || !isOutside(id) && !proposed.containsKey(id));
        }
        if (state != beforeRound && state instanceof PendingShrinkIsr shrink) {
            for (int id : shrink.outOfSyncReplicaIds()) {
                checkRemoval(id, shrink);
                proposed.put(id, new Removal(shrink, activeEpoch(id), world.time.milliseconds()));
                awaited.add(id);
            }
        }
    }

    private void checkRemoval(int id, PendingShrinkIsr shrink) {
        Set<Integer> ahead = new HashSet<>(shrink.sentLeaderAndIsr().isr());
        ahead.removeIf(other -> other != leader.id && (activeEpoch(other) < 0 || end(other) <= end(id)));
        if (!isInForce() || !meetsDeclaredMinimums(ahead)) {
            world.violated(Violation.Kind.REMOVED_WRONGLY, "broker " + leader.id + " removes " + id + " early; only "
                + ahead + " are ahead of it: " + leader.set.state());
        }
    }

    boolean meetsDeclaredMinimums(Collection<Integer> replicas) {
        return replicas.size() >= leader.broker.settings().minReplicas()
            && leader.broker.cache().brokerRacks().span(replicas) >= declaredRacks();
    }

    /** The leader has returned this error for a write. */
    void answered(Errors error) {
        if (!SHORTAGES.contains(error) || leader.broker.isHalf()) {
            return;
        }
        note();
        if (partition == null) {
            return;
        }
        Set<Integer> isr = new HashSet<>(partition.partitionState().isr());
        long logEnd = partition.memory().logEndOffset();
        removed.keySet().stream().filter(id -> state(id).isCaughtUp(logEnd, world.time.milliseconds(),
            SimulatedPartition.LAG_MS)).forEach(isr::add);
        inherited.stream().filter(id -> isStarting() && activeEpoch(id) >= 0).forEach(isr::add);
        if (isr.size() > partition.partitionState().isr().size() && leader.set.guarantee.suffices(leader, isr)) {
            world.violated(Violation.Kind.REJECTED_AFTER_REMOVAL, "broker " + leader.id + " returns " + error
                + ", but without early removal its ISR would be " + isr + ": " + leader.set.state());
        }
    }

    /** The ISR and the replicas whose return a write may wait for. */
    Set<Integer> withAwaited() {
        Set<Integer> replicas = new HashSet<>(leader.partition().partitionState().isr());
        replicas.addAll(awaited);
        return replicas;
    }

    boolean mayDeferWrites() {
        return !awaited.isEmpty() || !slow.isEmpty();
    }

    boolean hasRemovedWithin(int id, long ms) {
        return removed.containsKey(id) && world.time.milliseconds() - removed.get(id).atMs < ms;
    }

    boolean isInForce() {
        return leader.broker.isRunning() && Settings.level(image()) >= 3 && declaredRacks() > 1;
    }

    private int declaredRacks() {
        return leader.set.guarantee.promisedRacks(image());
    }

    private boolean isStarting() {
        return world.time.milliseconds() - epochStartMs < WatchRounds.STARTUP_MS;
    }

    private boolean isOutside(int id) {
        return partition.assignmentState().replicas().contains(id) && !partition.partitionState().isr().contains(id);
    }

    private ReplicaState state(int id) {
        return partition.getReplica(id).get().stateSnapshot();
    }

    private long end(int id) {
        return state(id).logEndOffset();
    }

    /** The epoch of a broker that the leader knows to be unfenced and not shutting down, otherwise -1. */
    private long activeEpoch(int id) {
        BrokerRegistration broker = image().cluster().broker(id);
        return broker == null || broker.fenced() || broker.inControlledShutdown() ? -1 : broker.epoch();
    }

    private MetadataImage image() {
        return leader.broker.cache().currentImage();
    }
}
