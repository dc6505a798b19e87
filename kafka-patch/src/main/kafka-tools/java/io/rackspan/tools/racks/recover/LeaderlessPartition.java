// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.protocol.RecoveryStatus;
import io.rackspan.protocol.RecoveryStatus.Conflict;
import io.rackspan.protocol.RecoveryStatus.Disk;
import io.rackspan.protocol.RecoveryStatus.Replica;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A partition without a leader.
 *
 * @param replicas the assigned replicas
 * @param running  the replicas whose brokers are not fenced
 * @param eligible the replicas in the ISR or the ELR
 * @param status   the state of the log comparison; null if the controller does not compare logs for this partition
 * @param oldDisks the brokers that have reported records of any partition, and so have not been given empty disks
 */
record LeaderlessPartition(TopicPartition id, List<Integer> replicas, List<Integer> running, List<Integer> eligible,
                           RecoveryStatus status, Set<Integer> oldDisks) {

    LeaderlessPartition(TopicPartition id, List<Integer> replicas, List<Integer> running, List<Integer> eligible,
                        RecoveryStatus status) {
        this(id, replicas, running, eligible, status, Set.of());
    }

    /** The same partitions, each with what all of them show about the disks. */
    static List<LeaderlessPartition> together(List<LeaderlessPartition> partitions) {
        Set<Integer> oldDisks = partitions.stream().filter(partition -> partition.status != null)
            .flatMap(partition -> partition.status.replicas().stream()).filter(replica -> replica.endOffset() > 0)
            .map(Replica::id).collect(Collectors.toSet());
        return partitions.stream().map(one ->
            new LeaderlessPartition(one.id, one.replicas, one.running, one.eligible, one.status, oldDisks)).toList();
    }

    /** What an operator can do about the partition. */
    enum Finding {
        /** An election would pick an empty log, usually on a new disk, although an absent replica may have records. */
        EMPTY_DISK,
        /** Logs have different records at the same offsets, and the controller cannot tell which were committed. */
        LOGS_CONFLICT,
        /** An election would pick the longest log of a running replica, which may lack acknowledged records. */
        LOSS_POSSIBLE,
        /** Replicas are running, but the controller cannot choose one until they have reported their logs. */
        REPORTS_PENDING,
        NO_REPLICA_RUNNING,
        /** The metadata has no logs. At level 0 the controller may still compare them. */
        LOGS_NOT_COMPARED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    Finding finding() {
        if (status == null) {
            return Finding.LOGS_NOT_COMPARED;
        }
        if (discardsRecordsForEmptyDisk(candidate())) {
            return Finding.EMPTY_DISK;
        }
        if (candidate() >= 0) {
            return conflicts().isEmpty() ? Finding.LOSS_POSSIBLE : Finding.LOGS_CONFLICT;
        }
        boolean anyRuns = status.replicas().stream().anyMatch(Replica::isAlive);
        return anyRuns ? Finding.REPORTS_PENDING : Finding.NO_REPLICA_RUNNING;
    }

    /** The replica that an election would pick now; -1 if there is none or it is not known. */
    int candidate() {
        boolean isKnown = status != null
            && status.replicas().stream().noneMatch(replica -> replica.isAlive() && replica.disk() == Disk.ABSENT);
        return isKnown ? status.candidate() : -1;
    }

    /** The replicas that the controller waits for, in ascending order. */
    List<Integer> awaited() {
        return (status == null ? eligible : status.awaited()).stream().sorted().toList();
    }

    /** The replicas that hold every acknowledged record unless they lost data, in ascending order. */
    List<Integer> complete() {
        return (status == null ? eligible : status.complete()).stream().sorted().toList();
    }

    /** The logs that differ from the candidate's, if the controller cannot tell which is right. */
    List<Conflict> conflicts() {
        return candidate() < 0 ? List.of() : status.conflicts();
    }

    /** True if no replica that returns will end the wait. */
    boolean needsOperator() {
        return !conflicts().isEmpty() && awaited().isEmpty();
    }

    Optional<Replica> replica(int broker) {
        return status == null ? Optional.empty() : status.replicas().stream().filter(r -> r.id() == broker).findFirst();
    }

    /** True if the broker is not fenced, but the controller cannot use its replica. */
    boolean isRunningWithoutLog(int broker) {
        return running.contains(broker) && replica(broker).filter(replica -> !replica.isAlive()).isPresent();
    }

    /** The other replicas whose records an election of this broker may discard, in ascending order. */
    List<Integer> passedOver(int broker) {
        return status.replicas().stream()
            .filter(replica -> replica.id() != broker)
            .filter(replica -> replica.disk() == Disk.ABSENT || !replica.isAlive() && replica.endOffset() > 0)
            .map(Replica::id).sorted().toList();
    }

    /** True if this broker has an empty log and another replica may have records. */
    boolean discardsRecordsForEmptyDisk(int broker) {
        return replica(broker).filter(replica -> replica.endOffset() == 0).isPresent()
            && !passedOver(broker).isEmpty() && !isUnwritten();
    }

    /**
     * True if the logs are empty because nothing was acknowledged, as in most partitions of the internal topics. A
     * broker can have lost one of several disks, so a single empty log does not show that.
     */
    private boolean isUnwritten() {
        List<Replica> alive = status.replicas().stream().filter(Replica::isAlive).toList();
        return status.hasFlushedCopy() && alive.size() > 1
            && alive.stream().allMatch(replica -> oldDisks.contains(replica.id()))
            && status.replicas().stream().noneMatch(replica -> replica.endOffset() > 0);
    }
}
