// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.EnumSet;
import java.util.Set;

/** What may happen to a simulated cluster beside writes, fetches, late metadata and a network that loses and reorders. */
enum Peril {

    CRASH, POWER, DISK, SHUTDOWN, FENCE, REASSIGN, RELABEL,
    /** A broker restarts without broker.rack. Where it is, nobody else knows. */
    RACKLESS,
    /** A minimum changes, of the topic or as the cluster default. See {@link SettingChanges} for level 0. */
    SETTINGS,
    /** The minimum of racks is lowered for a time, and is restored or expires. */
    DEGRADE,
    /** The cluster is formed at level 0 with stock brokers; the level is raised and lowered. */
    LEVEL,
    /** A request is served while metadata is being published: the cache is new, the partitions are not. */
    HALF_PUBLISHED,
    /** The thread of a request with acks=min.insync.replicas is preempted between its append and its wait. */
    PREEMPTED,
    /** Both minimums change, and brokers learn of it when it suits the network. */
    LATE_SETTINGS,
    /** Both minimums change, and brokers that run learn of it at once. */
    OUTAGE_SETTINGS,
    /** A reassignment begins while another is under way; not at level 0. */
    OVERLAP,
    /** A reassignment brings back a replica that an earlier one removed; at level 0 not while it is still eligible. */
    RETURN,
    /** A broker gets an empty disk. In a fifth of the histories, {@link Rollbacks} also take volumes back in time. */
    NEW_DISK,
    /** Another controller takes over, from a snapshot. */
    FAILOVER,
    /** An operator requests an unclean election. */
    UNCLEAN_ELECTION,

    /** Retention, DeleteRecords and compaction. {@link Cleanup} adds their steps to a third of the histories. */
    CLEANUP,
    /** Selects the histories of {@link Relays} instead, which have all other perils too. Others would have too few references. */
    RELAY,
    /** Selects the histories of {@link Blackouts} instead, which are at level 4 and have the other perils too. */
    BLACKOUT;

    /** What a cluster survives in the ordinary histories. */
    static final Set<Peril> SURVIVED = EnumSet.complementOf(EnumSet.of(RELAY, BLACKOUT));
}
