// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.Uuid;

import java.util.ArrayList;
import java.util.List;

/** The log directory of a broker: its id, and what the broker can prove about it when it starts. */
final class LogDirectory {

    private static final long NONE = -1;

    private Uuid id;
    private boolean failed = false;
    private long cleanEpoch = NONE;
    private long intactSince = NONE;
    private final List<Long> provenEpochs = new ArrayList<>();

    LogDirectory(int broker) {
        id = new Uuid(7, broker);
    }

    Uuid id() {
        return id;
    }

    boolean hasFailed() {
        return failed;
    }

    /** The broker epoch that a clean shutdown left, or -1. */
    long cleanEpoch() {
        return cleanEpoch;
    }

    /** The broker epochs of the processes whose data the broker claims to have, oldest first. */
    List<Long> provenEpochs() {
        return List.copyOf(provenEpochs);
    }

    /** True if no written data can have been lost since that broker epoch. */
    boolean isIntactSince(long brokerEpoch) {
        return intactSince != NONE && intactSince <= brokerEpoch;
    }

    void started(long brokerEpoch) {
        failed = false;
        cleanEpoch = NONE;
        if (intactSince == NONE) {
            intactSince = brokerEpoch;
        }
        provenEpochs.add(brokerEpoch);
    }

    void stopped(long brokerEpoch) {
        if (!failed) {
            cleanEpoch = brokerEpoch;
        }
    }

    /** The machine reboots. After a clean shutdown everything is on disk already. */
    void losePower() {
        if (cleanEpoch == NONE) {
            endProof();
        }
    }

    void fail() {
        failed = true;
        endProof();
    }

    private void endProof() {
        intactSince = NONE;
        provenEpochs.clear();
    }

    /** Takes on the files of another directory. */
    LogDirectory set(LogDirectory other) {
        id = other.id;
        cleanEpoch = other.cleanEpoch;
        endProof();
        provenEpochs.addAll(other.provenEpochs);
        return this;
    }

    /** @param hasMemory true if the broker checks a volume that was not shut down cleanly against its shared memory */
    void rollBack(LogDirectory snapshot, boolean hasMemory) {
        set(snapshot);
        if (hasMemory && cleanEpoch == NONE) {
            endProof();
        }
    }

    /** @param keepsId true if meta.properties is restored on the empty disk */
    void replace(boolean keepsId) {
        cleanEpoch = NONE;
        endProof();
        if (!keepsId) {
            id = new Uuid(id.getMostSignificantBits() + 1, id.getLeastSignificantBits());
        }
    }
}
