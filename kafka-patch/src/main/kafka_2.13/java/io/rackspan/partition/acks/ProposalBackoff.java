// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

/**
 * Keeps a leader from repeating a rejected proposal of an electable set at every append and fetch. Immutable.
 *
 * @param partitionEpoch no set is proposed at this partition epoch or an earlier one, while the rules stay the same
 * @param rules          the identity of the rules at the rejection; below level 2 a rejection does not raise the epoch
 * @param untilMs        no set is proposed before this time
 */
record ProposalBackoff(int partitionEpoch, Object rules, long untilMs) {

    static final ProposalBackoff NONE = new ProposalBackoff(Integer.MIN_VALUE, null, 0);

    boolean rejects(int epoch, Object currentRules) {
        return partitionEpoch >= epoch && rules == currentRules;
    }

    /** False also if the clock has been set back. */
    boolean isTooSoon(long nowMs) {
        return nowMs < untilMs && nowMs >= untilMs - ElectableGate.RETRY_MS;
    }

    ProposalBackoff withoutDelay() {
        return untilMs == 0 ? this : new ProposalBackoff(partitionEpoch, rules, 0);
    }
}
