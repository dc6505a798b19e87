// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.election;

import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

import io.rackspan.metadata.BrokerRacks;
import io.rackspan.metadata.EligibleSpan;
import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.protocol.Electable;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Keeps a reassignment from deleting a rack's only copy of older records while min.insync.racks is lowered. Those
 * records were promised more racks than the current minimum requires.
 */
public final class PromisedRacks {

    private PromisedRacks() { }

    /**
     * True if the replicas that are complete afterwards span the promised racks, or all racks of the new assignment, or
     * at least every rack that loses a replica.
     *
     * @param electable the electable set after the reassignment has completed or been cancelled
     * @param isr       the ISR then
     * @param replicas  the assignment then
     */
    public static boolean areKept(RecoveryRules rules, PartitionRegistration partition, Electable electable,
                                  List<Integer> isr, List<Integer> replicas) {
        int promised = promised(rules, partition);
        if (promised <= 1) {
            return true;
        }
        // In-sync replicas outside an electable set may lack records that were acknowledged above the high watermark.
        // A set with a member that leaves is replaced first, which may need the hand-over that follows this check.
        boolean setStays = !electable.isEmpty() && replicas.containsAll(electable.members());
        IntPredicate isComplete = setStays && rules.isSupported(partition)
            ? electable::mayLead
            : replica -> isr.contains(replica) || Replicas.contains(partition.elr, replica);
        Set<String> complete = racks(rules, replicas.stream().mapToInt(Integer::intValue).filter(isComplete));
        Set<String> assigned = racks(rules, replicas.stream().mapToInt(Integer::intValue));
        // A replica that was being added and never caught up holds no promise.
        Set<String> losing = racks(rules, IntStream.of(partition.replicas).filter(replica -> !replicas.contains(replica)
            && (!Replicas.contains(partition.addingReplicas, replica) || RecoveryRules.countsOn(partition, replica))));
        return complete.size() >= Math.min(promised, assigned.size()) || complete.containsAll(losing);
    }

    /** @throws InvalidReplicaAssignmentException if cancelling the reassignment would not keep the promised racks */
    public static void requireRevert(RecoveryRules rules, String name, PartitionRegistration partition,
                                     List<Integer> isr, List<Integer> replicas) {
        if (!areKept(rules, partition, partition.electable, isr, replicas)) {
            throw new InvalidReplicaAssignmentException("Unable to cancel the reassignment of " + name + ": it has "
                + "records that must stay in " + promised(rules, partition) + " racks, but the ISR would shrink "
                + "to " + isr + ". Wait until more of " + replicas + " are in sync, or start a reassignment to "
                + "running brokers instead.");
        }
    }

    /** The rules for both checks. The commits in an internal topic were promised the racks of their own topics. */
    public static RecoveryRules withCommits(RecoveryRules rules, EligibleSpan span) {
        return new RecoveryRules(rules.level(), Math.max(rules.declaredRacks(), span.commitRacks()), rules.brokers());
    }

    private static int promised(RecoveryRules rules, PartitionRegistration partition) {
        return rules.level() == 0 ? 1 : Math.max(rules.declaredRacks(), partition.recovery.pinnedRacks());
    }

    /** A broker that is not registered is in no rack. */
    private static Set<String> racks(RecoveryRules rules, IntStream replicas) {
        return replicas.mapToObj(rules.brokers()).filter(Objects::nonNull).map(BrokerRegistration::rack)
            .map(rack -> rack.orElse(BrokerRacks.UNNAMED)).collect(Collectors.toSet());
    }
}
