// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.TopicIdPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The {@link RecoveryState}s of the partitions without a leader at level 0, whose metadata has no field for them. Only
 * the active controller has them. Its successor gets the reports again, but trusts no proof of an intact disk, because
 * it does not know when a replica was last complete. Use it only in the controller's thread.
 */
public final class RecoveryMemory {

    private final Map<TopicIdPartition, RecoveryState> states = new HashMap<>();

    /** The partition with the remembered state in place of any that a higher level has left. */
    PartitionRegistration recall(Uuid topicId, int index, PartitionRegistration stored) {
        RecoveryState state = stored.hasLeader() ? null : states.get(new TopicIdPartition(topicId, index));
        return stored.merge((state == null ? RecoveryState.NONE : state).intoChange(new PartitionChangeRecord()));
    }

    /** Takes the state out of a change to a {@link #recall recalled} partition. */
    void keep(PartitionRegistration recalled, PartitionChangeRecord change) {
        PartitionRegistration after = recalled.merge(change);
        states.compute(new TopicIdPartition(change.topicId(), change.partitionId()),
            (id, former) -> after.hasLeader() ? null : after.recovery);
        RecoveryState.removeFrom(change);
    }

    public void forget(Predicate<TopicIdPartition> which) {
        states.keySet().removeIf(which);
    }
}
