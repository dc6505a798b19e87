// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpoints;

import io.rackspan.metadata.EligibleSpan;

import java.util.List;
import java.util.Optional;

import scala.Option;

/** What one broker has of one partition: the log on its disk and, while it runs and is assigned, the real partition. */
final class HostedReplica {

    final int id;
    final Broker broker;
    final ReplicaSet set;
    final Disk disk = new Disk();
    final Fetcher fetcher;
    final Flusher flusher;
    final Relaying relaying;
    final Writes writes;
    final EndOffsets endOffsets;
    final EarlyRemovals removals;

    private final World world;
    private final OffsetCheckpoints checkpoints = (folder, name) -> Optional.of(disk.checkpoint);
    private SimulatedPartition partition;

    HostedReplica(World world, Broker broker, ReplicaSet set) {
        this.world = world;
        this.id = broker.id;
        this.broker = broker;
        this.set = set;
        this.fetcher = new Fetcher(world, this);
        this.flusher = new Flusher(world, this);
        this.relaying = new Relaying(world, this);
        this.writes = new Writes(world, this);
        this.endOffsets = new EndOffsets(world, this);
        this.removals = new EarlyRemovals(world, this);
    }

    /** The partition; null if the broker is down, is no replica, or has it on a disk that has failed. */
    SimulatedPartition partition() {
        return partition;
    }

    /** True if it has the record, or need not have it because some replica has deleted it on purpose. */
    boolean keeps(long offset, int record) {
        return disk.has(offset, record) || set.promises.isDeleted(record);
    }

    boolean leads() {
        return partition != null && partition.isLeader();
    }

    /** True if the controller may elect it, and it would serve. */
    boolean isLive() {
        return partition != null && broker.isLive() && set.registration().directory(id).equals(broker.directory.id());
    }

    /** True if it leads in the controller's present leader epoch. */
    boolean isCurrentLeader() {
        PartitionRegistration now = set.registration();
        return leads() && now.leader == id && now.leaderEpoch == partition.getLeaderEpoch() && broker.isRegistered();
    }

    /** The partition in the broker's metadata; null before the topic is there. */
    PartitionRegistration known() {
        return broker.image().topics().getPartition(world.controller.topicId(), set.index);
    }

    /** The replicas without those that a reassignment is adding, as the broker knows them. */
    List<Integer> original() {
        return EligibleSpan.original(Replicas.toList(known().replicas), Replicas.toList(known().addingReplicas));
    }

    void flush() {
        if (partition != null) {
            disk.flush();
            disk.checkpoint = partition.memory().highWatermark();
        }
    }

    /** The process or the log directory is gone: clients get no answer. */
    void close() {
        partition = null;
        flusher.closed();
        fetcher.stop();
        writes.drop();
        endOffsets.drop();
    }

    /** A reassignment has removed it. */
    void delete() {
        if (partition != null) {
            fetcher.stop();
            partition.delete();
            partition = null;
            flusher.closed();
            disk.wipe();
            checkWaiting();
        }
    }

    private void checkWaiting() {
        writes.check();
        endOffsets.check();
    }

    private void open() {
        if (partition == null) {
            if (!world.isBroken(Rule.HOLES_CUT)) {
                disk.cutAtHole();
            }
            partition = new SimulatedPartition(world, this, this::checkWaiting);
            if (world.isBroken(Rule.FLUSH_QUORUM)) {
                partition.quorumGates().countLeaderIf((log, offset) -> true);
            }
        }
        if (world.isBroken(Rule.STALE_METADATA)) {
            Knockout.forgetPartitionEpoch(partition);
        }
    }

    void lead(PartitionRegistration registration) {
        fetcher.stop();
        open();
        if (world.isBroken(Rule.MISSED_ELECTIONS) && leads() && registration.leaderEpoch > partition.getLeaderEpoch()) {
            Knockout.missNoEpoch(partition, registration.leaderEpoch);
        }
        if (world.isBroken(Rule.KNOWN_METADATA)) {
            Knockout.forgetProposal(partition);
        }
        partition.makeLeader(registration, false, checkpoints,
            Option.apply(world.controller.topicId()), Option.empty());
        if (world.isBroken(Rule.ADDED_SERVE)) {
            partition.rackGates().assigned(List.of());
        }
        flusher.changed();
    }

    void follow(PartitionRegistration registration) {
        open();
        boolean newEpoch = partition.makeFollower(registration, false, checkpoints,
            Option.apply(world.controller.topicId()), Option.empty());
        if (broker.isShuttingDown() && (registration.leader < 0 || !Replicas.contains(registration.isr, id))) {
            fetcher.stop();
        } else if (newEpoch) {
            fetcher.start(registration.leader, registration.leaderEpoch);
        }
        if (newEpoch) {
            checkWaiting();
        }
        flusher.changed();
    }

    /** The periodic check of the ISR, if it leads. */
    void checkIsr() {
        if (leads()) {
            removals.beforeLagCheck();
            ElectableKnockout.proposing(world, partition, id, () -> {
                partition.maybeShrinkIsr();
                return null;
            });
            writes.moveHighWatermark();
        }
    }
}
