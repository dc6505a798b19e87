// SPDX-License-Identifier: Apache-2.0
package io.rackspan.common;

/**
 * The level from which each rule applies, and the topics to which it applies. A topic requires racks if its declared
 * min.insync.racks is above 1, so a degrade changes nothing here. Only the gates of the guarantee use the lowered
 * value. They apply to every topic from level 1, like all other rules without a row.
 */
public enum Rule {
    /** Keeping recent batches, and waiting for a follower that has left for its lag. */
    DUPLICATE_GUARDS(1, Scope.THIS_TOPIC),
    /** Making transactional producers look up their group coordinator again. */
    COORDINATOR_LOOKUP(1, Scope.ANY_TOPIC),
    ELECTABLE_SETS(2, Scope.EVERY_TOPIC),
    DISK_RESERVE(3, Scope.EVERY_TOPIC),
    /** Serving the streams that followers start, and letting the kernel size their buffers. */
    STREAM_SUPPORT(3, Scope.EVERY_TOPIC),
    FETCH_STREAMS(3, Scope.THIS_TOPIC),
    /** Receiving in reused buffers. It applies to all partitions of a fetcher that has such a topic. */
    RECEIVE_BUFFERS(3, Scope.THIS_TOPIC),
    READ_AHEAD(3, Scope.THIS_TOPIC),
    TRANSACTION_PIPELINING(3, Scope.ANY_TOPIC),
    /** Includes the receipts and the tolerance that keep a slow follower in the ISR. */
    EARLY_REMOVAL(3, Scope.THIS_TOPIC),
    /** Copying records from a replica in the same rack. It needs early removal to notice a stalled relay. */
    RELAY(3, Scope.THIS_TOPIC),
    THROTTLE_EXEMPTIONS(3, Scope.ANY_TOPIC),
    CONTACT_REPORTS(3, Scope.ANY_TOPIC),
    EARLY_ELECTION(3, Scope.ANY_TOPIC),
    /** Fencing silent and hung brokers, replacing isolated leaders, and retrying a new leader soon. */
    EARLY_FAILOVER(3, Scope.THIS_TOPIC),
    /** The errors and referrals of a leader that may have been replaced. */
    STALE_LEADER(3, Scope.THIS_TOPIC),
    STALE_COORDINATOR(3, Scope.ANY_TOPIC),
    /** Confirming only flushed records. The setting flush.before.ack changes its scope; see {@code Flushing}. */
    DURABLE_ACKS(4, Scope.THIS_TOPIC);

    /** The topic that has to require racks: none, the one in question, or any in the cluster. */
    private enum Scope { EVERY_TOPIC, THIS_TOPIC, ANY_TOPIC }

    private final int firstLevel;
    private final Scope scope;

    Rule(int firstLevel, Scope scope) {
        this.firstLevel = firstLevel;
        this.scope = scope;
    }

    public int firstLevel() {
        return firstLevel;
    }

    public boolean isAvailable(short level) {
        return level >= firstLevel;
    }

    public boolean applies(short level, boolean topicRequiresRacks, boolean anyRequiresRacks) {
        return isAvailable(level)
            && (scope == Scope.EVERY_TOPIC || (scope == Scope.THIS_TOPIC ? topicRequiresRacks : anyRequiresRacks));
    }
}
