// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.election;

import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import java.util.List;
import java.util.stream.IntStream;

/**
 * A reassignment that is given a new target before it completes. Every replica that is not part of the original
 * assignment stays in the adding list, so a cancellation returns to the original assignment. If the new target drops
 * such a replica, it is in the removing list too, and completion does not wait for it.
 */
public final class OverlappingReassignment {

    private OverlappingReassignment() { }

    /** The replicas that the reassignment in progress is adding, and those that the new target adds. */
    public static List<Integer> adding(PartitionRegistration partition, List<Integer> target) {
        IntStream added = target.stream().mapToInt(Integer::intValue)
            .filter(replica -> !Replicas.contains(partition.replicas, replica));
        return IntStream.concat(IntStream.of(partition.addingReplicas), added).sorted().boxed().toList();
    }

    /** The added replicas that have to be in sync before the reassignment completes. */
    public static List<Integer> awaited(List<Integer> adding, List<Integer> removing) {
        return adding.stream().filter(replica -> !removing.contains(replica)).toList();
    }
}
