// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import io.rackspan.tools.verify.Batch.State;
import io.rackspan.tools.verify.Finding.Kind;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** One pass over the replicas of a partition, in steps within which each replica has either one batch or none. */
final class Comparison {

    private final boolean isCompacted;
    private final List<ReplicaReader> readers;
    private final Findings findings;
    private final MissingKeys keys;
    private final AbortedRanges aborted;
    private final Transactions transactions;
    private final LogStarts starts;
    private final Set<Integer> doubted = new HashSet<>();

    Comparison(Target target, List<ReplicaReader> readers, Findings findings, MissingKeys keys, AbortedRanges aborted,
               long nowMs) {
        this.readers = readers;
        this.findings = findings;
        this.keys = keys;
        this.aborted = aborted;
        isCompacted = target.cleanup().isCompacted();
        transactions = new Transactions(isCompacted, findings, aborted);
        starts = new LogStarts(target, readers, nowMs);
    }

    /** Adds the findings, and returns the replicas that may be damaged without one. */
    Set<Integer> run(long end, Map<Integer, Long> stableOffsets) {
        long from = readers.stream().mapToLong(reader -> reader.start).min().orElse(end);
        while (from < end) {
            from = step(from, end);
        }
        readers.forEach(reader -> reader.advanceTo(end)); // Finds stray bytes behind the last batch.
        transactions.finish(stableOffsets);
        doubted.addAll(transactions.doubted());
        doubted.addAll(starts.finish(findings));
        return doubted;
    }

    private long step(long from, long end) {
        List<ReplicaReader> holders = new ArrayList<>(readers.size());
        long to = end;
        for (ReplicaReader reader : readers) {
            reader.advanceTo(from);
            Batch head = reader.head();
            if (from < reader.skippedTo()) {
                to = Math.min(to, from < reader.start ? reader.start : reader.skippedTo());
            } else if (head != null && head.base <= from) {
                holders.add(reader);
                to = Math.min(to, head.next);
            } else if (head != null) {
                to = Math.min(to, head.base);
            }
        }
        compare(holders, holders.size() == readers.size() ? List.of() : lacking(holders, from), from, to);
        if (mayHideOnlyCopy(holders, from)) {
            readers.forEach(reader -> doubted.add(reader.broker));
        }
        return to;
    }

    /** True if a damaged range may contain records that no replica can serve. Nothing then shows that they may go. */
    private boolean mayHideOnlyCopy(List<ReplicaReader> holders, long offset) {
        return readers.stream().anyMatch(reader -> reader.isDamagedAt(offset))
            && holders.stream().noneMatch(holder -> !isCompacted || holder.head().isWhole);
    }

    /** The replicas that do not have an offset, although neither retention nor known damage explains that. */
    private List<ReplicaReader> lacking(List<ReplicaReader> holders, long offset) {
        List<ReplicaReader> lacking = new ArrayList<>();
        for (ReplicaReader reader : readers) {
            boolean isRequired = offset < reader.start
                ? !holders.isEmpty() && starts.observe(reader, holders.get(0).head(), offset)
                : offset >= reader.skippedTo();
            if (isRequired && !holders.contains(reader)) {
                lacking.add(reader);
            }
        }
        return lacking;
    }

    private void compare(List<ReplicaReader> holders, List<ReplicaReader> lacking, long from, long to) {
        boolean areCopies = areCopies(holders);
        if (!areCopies) {
            reportContradictions(holders, from, to);
        }
        transactions.observe(holders, lacking, from, to);
        if (!isCompacted) {
            lacking.forEach(reader -> findings.add(reader.broker, Kind.MISSING, from, to));
        } else if (!(areCopies && lacking.isEmpty() && keys.isEmpty())
            && (any(holders, State.COMMITTED) || !any(holders, State.ABORTED) && any(holders, State.UNDECIDED))) {
            compareKeys(holders, lacking, areCopies, from, to);
        }
    }

    private static boolean areCopies(List<ReplicaReader> holders) {
        for (ReplicaReader holder : holders) {
            if (!holders.get(0).head().isCopyOf(holder.head())) {
                return false;
            }
        }
        return true;
    }

    /** Names both sides. A majority proves nothing, because followers copy a damaged leader. */
    private void reportContradictions(List<ReplicaReader> holders, long from, long to) {
        for (ReplicaReader own : holders) {
            long support = holders.stream().filter(other -> match(own, other)).count();
            if (support < holders.size()) {
                findings.add(own.broker, 2 * support > holders.size() ? Kind.CONTRADICTED : Kind.DIFFERENT, from, to);
            }
        }
    }

    private boolean match(ReplicaReader a, ReplicaReader b) {
        return a.head().isCopyOf(b.head()) || isCompacted && a.head().hasSameOrigin(b.head());
    }

    private static boolean any(List<ReplicaReader> holders, State state) {
        return holders.stream().anyMatch(holder -> holder.head().state == state);
    }

    private void compareKeys(List<ReplicaReader> holders, List<ReplicaReader> lacking, boolean areCopies, long from,
                             long to) {
        TreeMap<Long, Batch.Entry> all = new TreeMap<>();
        holders.stream().limit(areCopies ? 1 : holders.size()).forEach(each -> all.putAll(each.head().entries()));
        Batch batch = holders.get(0).head();
        boolean isAborted = batch.isTransactional && aborted.contains(batch.producerId, from);
        boolean isCommitted = any(holders, State.COMMITTED);
        Set<Integer> with = new HashSet<>();
        Set<Integer> without = new HashSet<>();
        for (Map.Entry<Long, Batch.Entry> record : all.subMap(from, to).entrySet()) {
            with.clear();
            without.clear();
            lacking.forEach(reader -> without.add(reader.broker));
            for (ReplicaReader holder : holders) {
                boolean has = areCopies || holder.head().entries().containsKey(record.getKey());
                (has ? with : without).add(holder.broker);
                if (has && isAborted && holder.head().state == State.COMMITTED) {
                    keys.observeNotAborted(record.getKey(), record.getValue(), holder.broker);
                }
            }
            // An undecided record replaces nothing yet, but every replica must have it.
            if (!isAborted && (isCommitted || !without.isEmpty())) {
                keys.observe(record.getKey(), record.getValue(), with, without);
            }
        }
    }
}
