// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import io.rackspan.simulation.FaultBudget.Terms;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The records of one partition that must not be lost, each with the terms that it was committed under. */
final class Promises {

    private static final class Entry {
        private final int record;
        private final long offset;
        private final FaultBudget.Window window;
        /** Null until it is committed. */
        private Terms terms;
        /** What its loss would be; null while no client relies on it. */
        private Violation.Kind kind;

        private Entry(int record, long offset, FaultBudget.Window window) {
            this.record = record;
            this.offset = offset;
            this.window = window;
        }

        private boolean isIn(HostedReplica replica) {
            return replica.disk.has(offset, record);
        }
    }

    private final World world;
    private final ReplicaSet set;
    private final Map<Integer, Entry> entries = new HashMap<>();
    private final List<Entry> promised = new ArrayList<>();
    private final BitSet deleted = new BitSet();
    /** Leaders of lower epochs were deposed by an unclean election, and promise nothing any more. */
    private int uncleanEpoch = 0;
    private int made = 0;
    private int excused = 0;

    Promises(World world, ReplicaSet set) {
        this.world = world;
        this.set = set;
    }

    /** The number of records that were acknowledged as safe or read. */
    int made() {
        return made;
    }

    /** How many of them were lost to faults beyond their promise, or to an unclean election. */
    int excused() {
        return excused;
    }

    void appended(int record, long offset) {
        entries.put(record, new Entry(record, offset, set.budget.open()));
    }

    /** A replica has deleted a record by retention, DeleteRecords or compaction. */
    void deleted(Disk.Entry stored) {
        if (stored.exists()) {
            deleted.set(stored.record());
            promised.remove(entries.get(stored.record()));
        }
    }

    boolean isDeleted(int record) {
        return deleted.get(record);
    }

    boolean isDeposed(HostedReplica leader) {
        return leader.partition().getLeaderEpoch() < uncleanEpoch;
    }

    /** A leader has committed its log from one offset to before another. The first commit gives the terms. */
    void committed(HostedReplica leader, long from, long to, Terms terms) {
        for (long offset = from; offset < to && !isDeposed(leader); offset++) {
            Entry entry = entries.get(leader.disk.entries.get((int) offset).record());
            if (entry != null && entry.terms == null) {
                entry.terms = terms;
            }
        }
    }

    /** A leader has told a producer that its record is safe. */
    void acknowledged(HostedReplica leader, int record, Terms terms) {
        if (!isDeposed(leader)) {
            Entry entry = entries.get(record);
            entry.terms = entry.terms == null ? terms : entry.terms.max(terms);
            promise(entry, Violation.Kind.LOST);
        }
    }

    /** A client has read a leader's log up to an offset, or was told that it ends there. */
    void read(HostedReplica leader, long end) {
        for (int offset = 0; offset < end && !isDeposed(leader); offset++) {
            promise(entries.get(leader.disk.entries.get(offset).record()), Violation.Kind.READ_THEN_LOST);
        }
    }

    private void promise(Entry entry, Violation.Kind kind) {
        if (entry != null && entry.kind == null && !isDeleted(entry.record)) {
            entry.kind = kind;
            promised.add(entry);
            made++;
        }
    }

    /** At level 0 every record has the promise of stock Kafka. */
    void levelLowered() {
        for (Entry entry : entries.values()) {
            if (entry.terms != null) {
                entry.terms = new Terms(entry.terms.replicas(), 1, false);
            }
        }
    }

    /**
     * An operator has elected an unclean leader. A protected record must survive that if a live replica has it.
     *
     * @param live the replicas that could have been elected
     */
    void electedUncleanly(List<HostedReplica> live) {
        uncleanEpoch = set.registration().leaderEpoch;
        HostedReplica leader = set.leader();
        for (Entry entry : entries.values()) {
            boolean isKept = entry.terms != null && entry.terms.isProtected() ? live.stream().anyMatch(entry::isIn)
                : live.contains(leader) && entry.isIn(leader);
            if (!isKept) {
                excused += promised.remove(entry) ? 1 : 0;
                entry.kind = null;
                entry.terms = null;
            } else if (entry.terms != null && !entry.terms.isProtected()) {
                // Stock Kafka clears the ELR, so the record now depends on the new leader's copy
                entry.terms = Terms.WEAKEST;
            }
        }
    }

    /** How many records a replica has that must not be lost, now or after an unclean election. */
    long keptBy(HostedReplica replica) {
        return entries.values().stream()
            .filter(entry -> (entry.kind != null || entry.terms != null) && entry.isIn(replica) && isCovered(entry))
            .count();
    }

    private boolean isCovered(Entry entry) {
        return set.budget.covers(entry.window, entry.terms == null ? Terms.WEAKEST : entry.terms);
    }

    /** The present leader has every record whose promise the faults have not exceeded. The others are given up. */
    void checkLeader(HostedReplica leader) {
        for (int i = promised.size() - 1; i >= 0; i--) {
            Entry entry = promised.get(i);
            if (entry.isIn(leader)) {
                continue;
            }
            if (isCovered(entry)) {
                world.violated(new Violation(entry.kind, "leader " + leader.id + " of " + set.name + " has no "
                    + describe(entry) + ", its log: " + leader.disk.entries, entry.terms, null));
            } else {
                promised.remove(i);
                excused++;
            }
        }
    }

    /** So has a clean member of the electable set. */
    void checkMember(HostedReplica member) {
        for (Entry entry : promised) {
            if (!entry.isIn(member) && isCovered(entry)) {
                world.violated(Violation.Kind.NOT_ELECTABLE, "broker " + member.id + " of the electable set "
                    + set.registration().electable + " of " + set.name + " has no " + describe(entry));
            }
        }
    }

    /** No fault within its promise can take all copies of a protected record. This needs no such fault to happen. */
    void checkCopies() {
        for (Entry entry : promised) {
            int holders = 0;
            int flushed = 0;
            for (int id : set.registration().replicas) {
                holders |= entry.isIn(set.on(id)) ? 1 << id : 0;
                flushed |= entry.offset < set.on(id).disk.flushed ? 1 << id : 0;
            }
            int copies = set.budget.isFlushed(entry.window) ? holders & flushed : holders;
            if (holders != 0 && entry.terms != null && entry.terms.isProtected()
                    && set.budget.covers(entry.window, entry.terms, copies)) {
                world.violated(Violation.Kind.TOO_FEW_COPIES, describe(entry) + ": " + set.state());
            }
        }
    }

    private static String describe(Entry entry) {
        return "record " + entry.record + " at offset " + entry.offset + " with " + entry.terms;
    }
}
