// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.metadata.EligibleSpan;
import io.rackspan.protocol.Electable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** One partition across the cluster: what each broker has of it, and what was promised about it. */
final class ReplicaSet {

    final int index;
    final TopicPartition name;
    /** One for each broker, assigned or not, in the order of broker ids. */
    final List<HostedReplica> hosted = new ArrayList<>();
    final FaultBudget budget;
    final Promises promises;
    /** The replicas that a leader has removed early, and that have not been in the ISR since. */
    final Set<Integer> removedEarly = new HashSet<>();
    final Guarantee guarantee;
    final Availability availability;
    final LeaderOnlyWrites leaderOnlyWrites;
    final Conflicts conflicts;

    private final World world;

    ReplicaSet(World world, int index) {
        this.world = world;
        this.index = index;
        this.name = new TopicPartition(SimulatedController.TOPIC, index);
        this.budget = new FaultBudget(world, this);
        this.promises = new Promises(world, this);
        this.guarantee = new Guarantee(world, this);
        this.availability = new Availability(world, this);
        this.leaderOnlyWrites = new LeaderOnlyWrites(world, this);
        this.conflicts = new Conflicts(world, this);
    }

    HostedReplica on(int broker) {
        return hosted.get(broker - 1);
    }

    /** The partition as the controller has it. */
    PartitionRegistration registration() {
        return world.controller.partition(index);
    }

    /** The controller's leader. Call it only if there is one. */
    HostedReplica leader() {
        return on(registration().leader);
    }

    List<Integer> replicas() {
        return Replicas.toList(registration().replicas);
    }

    List<HostedReplica> live() {
        return replicas().stream().map(this::on).filter(HostedReplica::isLive).toList();
    }

    /** The replicas without those that a reassignment is adding. */
    List<Integer> original() {
        return EligibleSpan.original(replicas(), Replicas.toList(registration().addingReplicas));
    }

    /** The replicas without those that a reassignment is removing. */
    List<Integer> target() {
        return Replicas.toList(Replicas.copyWithout(registration().replicas, registration().removingReplicas));
    }

    boolean isReassigning() {
        return registration().addingReplicas.length + registration().removingReplicas.length > 0;
    }

    boolean isInSync() {
        return registration().isr.length == registration().replicas.length;
    }

    void reassign(List<Integer> replicas) {
        world.controller.reassign(index, replicas);
    }

    /** An operator requests an unclean election. Returns true if it gives the partition a leader. */
    boolean electUncleanly() {
        if (registration().leader >= 0) {
            return false;
        }
        List<HostedReplica> live = live();
        if (world.controller.level() > 0 && conflicts.exist()) {
            conflicts.choose();
        }
        world.controller.elect(index, ElectionType.UNCLEAN);
        if (registration().leader >= 0) {
            promises.electedUncleanly(live);
        }
        return registration().leader >= 0;
    }

    /** True if every replica has everything. Call it when all brokers run and have all metadata. */
    boolean isComplete() {
        PartitionRegistration now = registration();
        if (now.leader < 0 || !isInSync() || now.elr.length > 0 || isReassigning() || !isSufficient(now.electable)) {
            return false;
        }
        HostedReplica leader = leader();
        if (!leader.leads() || leader.partition().partitionState().isInflight()) {
            return false;
        }
        for (int id : now.replicas) {
            if (on(id).partition() == null || !on(id).disk.matches(leader.disk)) {
                return false;
            }
        }
        return leader.partition().memory().highWatermark() == leader.disk.entries.size();
    }

    /** True if there is no electable set, or all of it may lead and it meets the present minimums. */
    private boolean isSufficient(Electable set) {
        return set.isEmpty() || set.unclean().isEmpty()
            && set.members().size() >= Math.min(world.settings.minReplicas(), replicas().size())
            && world.places(set.members()) >= Math.min(world.settings.minRacks(), world.places(replicas()));
    }

    String state() {
        PartitionRegistration now = registration();
        StringBuilder text = new StringBuilder("leader " + now.leader + " in epoch " + now.leaderEpoch + ", ISR "
            + Replicas.toList(now.isr) + ", eligible " + Replicas.toList(now.elr) + ", replicas " + replicas());
        if (isReassigning()) {
            text.append(" with added ").append(Replicas.toList(now.addingReplicas))
                .append(" and removed ").append(Replicas.toList(now.removingReplicas));
        }
        if (!now.electable.isEmpty()) {
            text.append(", electable set ").append(now.electable);
        }
        for (HostedReplica replica : hosted) {
            text.append("; ").append(replica.id).append(replica.broker.isRunning() ? " " : " down ")
                .append(replica.disk.entries);
        }
        return text.toString();
    }
}
