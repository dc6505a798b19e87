// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.util.List;

/**
 * What a producer with acks=1 keeps on stock Kafka: with an empty ISR, only an eligible replica or an unclean election
 * replaces the last leader. A comparison of logs must therefore keep all that this leader wrote and still has.
 */
final class LeaderOnlyWrites {

    private final World world;
    private final ReplicaSet set;
    private PartitionRegistration noted;
    private PartitionRegistration led;

    LeaderOnlyWrites(World world, ReplicaSet set) {
        this.world = world;
        this.set = set;
    }

    /** Call it after each change of the metadata. */
    void note() {
        PartitionRegistration now = set.registration();
        if (now.hasLeader() && led != null && isElectedByLogs(now) && Replicas.contains(now.replicas, led.leader)) {
            List<Disk.Entry> written = set.on(led.leader).disk.entries;
            for (int offset = 0; offset < written.size() && !written.get(offset).equals(Disk.Entry.HOLE); offset++) {
                Disk.Entry entry = written.get(offset);
                if (entry.epoch() == led.leaderEpoch && !set.leader().keeps(offset, entry.record())) {
                    world.violated(Violation.Kind.LOST,
                        "the last leader " + led.leader + " has " + entry + ": " + set.state());
                }
            }
        }
        noted = now;
        led = now.hasLeader() ? now : led;
    }

    /** The broker may have reported another log than the one that it has now. */
    void rolledBack(int broker) {
        led = led != null && led.leader == broker ? null : led;
    }

    private boolean isElectedByLogs(PartitionRegistration now) {
        return noted.isr.length == 0 && !Replicas.contains(noted.elr, now.leader)
            && !noted.electable.mayLead(now.leader) && now.leaderRecoveryState == LeaderRecoveryState.RECOVERED;
    }
}
