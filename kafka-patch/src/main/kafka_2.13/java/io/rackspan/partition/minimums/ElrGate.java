// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.minimums;

import org.apache.kafka.server.partition.PartitionState;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.metadata.RackRules;

/**
 * Keeps the eligible leader replicas (ELR) of one partition complete: while there are any, the leader neither moves the
 * high watermark nor acknowledges a write. The leader learns about the ELR together with each ISR, so the rule holds
 * whether or not it has seen the same minimums as the controller.
 *
 * <p>When its ISR suffices, the leader proposes that ISR unchanged, and the controller clears the ELR. Methods that
 * change the state are called with the partition's write lock.
 */
public final class ElrGate {

    private enum Elr {
        EMPTY,
        /** The metadata has an ELR. At level 0 that holds nothing back, as on stock Kafka. */
        IN_METADATA,
        /** A response said so, which only a controller above level 0 does. */
        IN_RESPONSE
    }

    /** The rules and the racks under which an ISR was proposed, both compared by identity. */
    private record Basis(Object rules, Object brokerRacks) {

        private boolean isSame(Basis other) {
            return other != null && rules == other.rules && brokerRacks == other.brokerRacks;
        }
    }

    private final RackGates racks;
    private final Leadership partition;

    private volatile Elr elr = Elr.EMPTY;
    private Basis proposedUnder;

    /** The basis of the last proposal after which the controller kept the ELR. Asking again would change nothing. */
    private volatile Basis keptUnder;

    public ElrGate(RackGates racks, Leadership partition) {
        this.racks = racks;
        this.partition = partition;
    }

    /** Takes over the metadata of the current partition epoch or, if {@code isNewer}, of a later one. */
    public void registered(boolean hasElr, boolean isNewer) {
        elr = hasElr ? Elr.IN_METADATA : Elr.EMPTY;
        if (isNewer) {
            keptUnder = null;
        }
    }

    public void proposed() {
        proposedUnder = basis();
    }

    /** Takes over a response. One without the flag and without a new partition epoch says nothing about the ELR. */
    public void accepted(boolean hasElr, boolean isNewer) {
        if (hasElr || isNewer) {
            elr = hasElr ? Elr.IN_RESPONSE : Elr.EMPTY;
        }
        keptUnder = proposedUnder;
    }

    /** True if the high watermark must not move and no write may be acknowledged. */
    public boolean holds() {
        Elr now = elr;
        return now != Elr.EMPTY && (now == Elr.IN_RESPONSE || !RackRules.isOff(racks.rules()));
    }

    /** True if only the ELR holds the high watermark, and the controller has not been asked to clear it yet. */
    public boolean isClearingDue() {
        if (!holds()) {
            return false;
        }
        UnifiedLog log = partition.log();
        PartitionState state = partition.state();
        return log != null && state.isr().size() >= partition.minReplicas(log) && !racks.lacksRacks()
            && !basis().isSame(keptUnder);
    }

    private Basis basis() {
        return new Basis(RackRules.identity(racks.rules()), racks.brokerRacks());
    }
}
