// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import io.rackspan.common.Deletion;
import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.recovery.DeletionReporter;
import io.rackspan.recovery.DeletionReporter.Spread;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/** The records of one protected partition that no leader may serve again, because their deletion was confirmed. */
final class Deletions {

    private final World world;
    private final ReplicaSet set;

    /** The records that a leader has deleted without a response yet, by its leader epoch. */
    private final Map<Integer, BitSet> requested = new HashMap<>();
    private final BitSet confirmed = new BitSet();
    private int historyEpoch;

    Deletions(World world, ReplicaSet set) {
        this.world = world;
        this.set = set;
    }

    /** How far the latest deletion of a replica has spread, as its broker sees it. */
    static Spread spread(HostedReplica replica) {
        return DeletionReporter.spread(replica.partition(), replica.disk.deletion.offset(), replica.broker.image());
    }

    /** The deletion that a leader reports. */
    static Deletion ofLeader(HostedReplica leader) {
        return new Deletion(leader.disk.deletion.offset(), leader.partition().getLeaderEpoch());
    }

    /** A replica is about to delete a record at its start. */
    void request(HostedReplica replica, Disk.Entry entry) {
        if (replica.leads() && entry.exists()) {
            requested.computeIfAbsent(replica.partition().getLeaderEpoch(), epoch -> new BitSet()).set(entry.record());
        }
    }

    /** A replica that had the deletion may have lost it, and the controller records only those that one has missed. */
    void rolledBack() {
        requested.clear();
        confirmed.clear();
    }

    void check(HostedReplica leader) {
        int now = set.registration().recovery.deleted().historyEpoch();
        // After two elections that may have lost records, the winner can be of another history.
        if (now != historyEpoch && historyEpoch != 0) {
            confirmed.clear();
        }
        historyEpoch = now;
        if (requested.isEmpty() && confirmed.isEmpty() || !leader.broker.hasAllMetadata()) {
            return;
        }
        if (!RecoveryRules.of(leader.broker.image(), Settings.TOPIC.name()).comparesLogs(set.registration())) {
            requested.clear();
            confirmed.clear();
        }
        BitSet waiting = requested.get(leader.partition().getLeaderEpoch());
        if (waiting != null && spread(leader) == Spread.COMPLETE) {
            confirmed.or(waiting);
            requested.clear();
        }
        for (Disk.Entry entry : leader.disk.entries) {
            if (entry.exists() && confirmed.get(entry.record())) {
                world.violated(Violation.Kind.DELETED_RETURNED,
                    "leader " + leader.id + " of " + set.name + " has the deleted record " + entry);
            }
        }
    }
}
