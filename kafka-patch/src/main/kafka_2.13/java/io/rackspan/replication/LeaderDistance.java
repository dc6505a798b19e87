// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

/**
 * Whether a leader is far enough away for a stream. A busy broker often answers a few milliseconds late, so a leader
 * that was near must look far in several measurements in a row.
 */
final class LeaderDistance {

    private static final int FAR_MEASUREMENTS = 4;

    private int missingMeasurements;

    void foundNear() {
        missingMeasurements = FAR_MEASUREMENTS;
    }

    /** Notes a long round trip, and returns true if the leader now counts as far. */
    boolean foundFar() {
        missingMeasurements = Math.max(0, missingMeasurements - 1);
        return missingMeasurements == 0;
    }
}
