// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.image.MetadataImage;

import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.protocol.RecoveryStatus;

import java.util.Comparator;
import java.util.List;

/** Logs of which only an operator can tell the right one, and that operator. */
final class Conflicts {

    private final World world;
    private final ReplicaSet set;

    Conflicts(World world, ReplicaSet set) {
        this.world = world;
        this.set = set;
    }

    /**
     * True if the logs of two live replicas diverge, and none has a record of the last leader. From level 1 the recover
     * command must also show the conflict.
     */
    boolean exist() {
        List<Disk> disks = set.live().stream().map(replica -> replica.disk).toList();
        int lastLed = set.registration().leaderEpoch - 1;
        return set.registration().leader < 0
            && disks.stream().anyMatch(disk -> disks.stream().anyMatch(other -> diverge(disk, other)))
            && disks.stream().flatMap(disk -> disk.entries.stream()).noneMatch(entry -> entry.epoch() == lastLed)
            && (world.controller.level() == 0 || areShown());
    }

    /** True if one log has a later epoch than the other has at that offset or behind it. */
    private static boolean diverge(Disk one, Disk other) {
        int epoch = -1;
        for (int offset = 0; offset < other.entries.size(); offset++) {
            epoch = offset < one.entries.size() ? Math.max(epoch, one.entries.get(offset).epoch()) : epoch;
            if (other.entries.get(offset).exists() && other.entries.get(offset).epoch() < epoch) {
                return true;
            }
        }
        return false;
    }

    private boolean areShown() {
        MetadataImage image = world.metadata.update(MetadataImage.EMPTY, 0, world.metadata.end()).image();
        RecoveryStatus status = RecoveryStatus.in(RecoveryRules.described(image, SimulatedController.TOPIC,
            set.registration(), new DescribeTopicPartitionsResponsePartition()));
        return status != null && !status.conflicts().isEmpty();
    }

    /** The operator takes all brokers but the right one out of the election, and returns its replica. */
    HostedReplica choose() {
        List<HostedReplica> live = set.live();
        HostedReplica right = live.stream().max(Comparator.comparingLong(set.promises::keptBy)).orElseThrow();
        live.stream().filter(replica -> replica != right).forEach(other -> world.controller.expireSession(other.id));
        return right;
    }

    /** Ends a wait that no replica can end by returning. That must cost no record that is still promised. */
    void resolve() {
        if (set.live().size() == set.replicas().size() && !Reports.awaitFlush(set) && exist()) {
            world.say(() -> "an operator chooses between the logs of " + set.name);
            set.promises.checkLeader(choose());
            if (!set.electUncleanly()) {
                world.violated(Violation.Kind.NO_LEADER, "the operator's choice is not elected: " + set.state());
            }
        }
    }
}
