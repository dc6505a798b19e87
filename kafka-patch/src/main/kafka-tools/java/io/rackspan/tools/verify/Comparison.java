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
record Comparison(Target target, List<ReplicaReader> readers, Findings findings, MissingKeys keys, long nowMs) {

    void run(long end) {
        long from = readers.stream().mapToLong(reader -> reader.start).min().orElse(end);
        while (from < end) {
            from = step(from, end);
        }
        for (ReplicaReader reader : readers) {
            reader.advanceTo(end); // Finds stray bytes behind the last batch.
            if (target.cleanup().mayHaveLeft(reader.size())) {
                findings.remove(reader.broker, Kind.MISSING_START);
            }
        }
    }

    private long step(long from, long end) {
        List<ReplicaReader> holders = new ArrayList<>(readers.size());
        long to = end;
        for (ReplicaReader reader : readers) {
            reader.advanceTo(from);
            Batch head = reader.head();
            if (from < reader.skippedTo()) {
                to = Math.min(to, reader.skippedTo());
            } else if (head != null && head.base <= from) {
                holders.add(reader);
                to = Math.min(to, head.next);
            } else if (head != null) {
                to = Math.min(to, head.base);
            }
        }
        if (holders.size() < readers.size() || !keys.isEmpty() || !areIdentical(holders)) {
            compare(holders, from, to);
        }
        return to;
    }

    private static boolean areIdentical(List<ReplicaReader> holders) {
        for (ReplicaReader holder : holders) {
            Batch first = holders.get(0).head();
            if (!first.isCopyOf(holder.head()) || first.state != holder.head().state) {
                return false;
            }
        }
        return true;
    }

    private void compare(List<ReplicaReader> holders, long from, long to) {
        boolean areIdentical = areIdentical(holders);
        boolean agree = areIdentical || vote(holders, from, to);
        List<ReplicaReader> lacking =
            readers.stream().filter(reader -> !holders.contains(reader) && mustHave(reader, holders, from)).toList();
        if (!target.cleanup().isCompacted()) {
            lacking.forEach(reader ->
                findings.add(reader.broker, from < reader.start ? Kind.MISSING_START : Kind.MISSING, from, to));
        } else if (!holders.isEmpty() && !any(holders, State.ABORTED) && !any(holders, State.MARKER)) {
            compareKeys(holders, lacking, areIdentical, agree && !any(holders, State.UNDECIDED), from, to);
        }
    }

    /** Reports each replica that contradicts at least as many others as support it. True if there is none. */
    private boolean vote(List<ReplicaReader> holders, long from, long to) {
        boolean agree = true;
        for (ReplicaReader own : holders) {
            long support = votes(own, holders);
            if (holders.stream().anyMatch(other -> !match(own, other) && votes(other, holders) >= support)) {
                findings.add(own.broker, Kind.DIFFERENT, from, to);
                agree = false;
            } else if (own.head().state == State.COMMITTED && !own.head().isEmpty
                && holders.stream().anyMatch(other -> other.head().state == State.ABORTED && match(own, other))) {
                findings.add(own.broker, Kind.NOT_ABORTED, from, to);
            }
        }
        return agree;
    }

    private long votes(ReplicaReader own, List<ReplicaReader> holders) {
        return holders.stream().filter(other -> match(own, other)).count();
    }

    private boolean match(ReplicaReader a, ReplicaReader b) {
        return a.head().isCopyOf(b.head()) || target.cleanup().isCompacted() && a.head().hasSameOrigin(b.head());
    }

    private static boolean any(List<ReplicaReader> holders, State state) {
        return holders.stream().anyMatch(holder -> holder.head().state == state);
    }

    /** Followers adopt the leader's log start, so only retention lets a log start later than the leader's. */
    private boolean mustHave(ReplicaReader reader, List<ReplicaReader> holders, long offset) {
        return offset >= reader.skippedTo() || offset < reader.start && holders.stream().anyMatch(holder ->
            holder.broker == target.leader() && !target.cleanup().mayHaveExpired(nowMs - holder.head().timestamp));
    }

    /** @param areRequired false if the records can replace earlier ones, but need not be in every replica */
    private void compareKeys(List<ReplicaReader> holders, List<ReplicaReader> lacking, boolean areIdentical,
                             boolean areRequired, long from, long to) {
        TreeMap<Long, Batch.Entry> all = new TreeMap<>();
        holders.stream().limit(areIdentical ? 1 : holders.size()).forEach(each -> all.putAll(each.head().entries()));
        boolean isOld = nowMs - holders.get(0).head().timestamp > target.cleanup().tombstoneMs();
        Set<Integer> with = new HashSet<>();
        Set<Integer> without = new HashSet<>();
        for (Map.Entry<Long, Batch.Entry> record : all.subMap(from, to).entrySet()) {
            with.clear();
            without.clear();
            lacking.forEach(reader -> without.add(reader.broker));
            for (ReplicaReader holder : holders) {
                boolean has = areIdentical || holder.head().entries().containsKey(record.getKey());
                (has ? with : without).add(holder.broker);
            }
            keys.observe(record.getKey(), record.getValue(), with, areRequired ? without : Set.of(), isOld);
        }
    }
}
