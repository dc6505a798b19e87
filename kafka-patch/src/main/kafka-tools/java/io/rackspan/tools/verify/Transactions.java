// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import io.rackspan.tools.verify.Batch.State;
import io.rackspan.tools.verify.Finding.Kind;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the transactions of each replica against their markers, during one pass. A marker has a checksum, and a
 * transaction index has none, so the marker decides. The cleaner keeps a marker while any batch of its transaction is
 * left, so a replica that has such a batch without the marker is damaged.
 */
final class Transactions {

    private static final int MAX_PRODUCERS = 100_000;

    private record Range(long from, long to) {
        Range join(Range later) {
            return new Range(from, later.to);
        }
    }

    /** The batches that one replica has of a producer since the last marker. */
    private static final class Open {
        private final Map<State, Range> presented = new EnumMap<>(State.class);
        private final Set<Integer> lacking = new HashSet<>();
        private Range range;
    }

    private record LostMarker(long offset, long timestamp, List<Integer> holders) { }

    private record Owner(int broker, long producerId) { }

    private final Map<Long, Map<ReplicaReader, Open>> openByProducer = new HashMap<>();
    private final Map<Owner, LostMarker> lostMarkers = new HashMap<>();
    private final Map<Long, Long> lastAborts = new HashMap<>();
    private final Set<Integer> doubted = new HashSet<>();
    private final boolean isCompacted;
    private final Findings findings;
    private final AbortedRanges aborted;

    Transactions(boolean isCompacted, Findings findings, AbortedRanges aborted) {
        this.isCompacted = isCompacted;
        this.findings = findings;
        this.aborted = aborted;
    }

    /** Call it for each step of the pass. The holders are at a batch that covers the step. */
    void observe(List<ReplicaReader> holders, List<ReplicaReader> lacking, long from, long to) {
        for (ReplicaReader holder : holders) {
            Batch batch = holder.head();
            if (batch.state == State.MARKER && !batch.isEmpty) {
                checkMoved(holder.broker, batch);
                end(batch, holders);
            } else if (batch.state != State.MARKER && batch.isTransactional) {
                extend(holder, lacking, new Range(from, to));
            }
        }
    }

    private void extend(ReplicaReader holder, List<ReplicaReader> lacking, Range step) {
        Batch batch = holder.head();
        Open open = openByProducer.computeIfAbsent(batch.producerId, __ -> new HashMap<>())
            .computeIfAbsent(holder, __ -> new Open());
        open.range = open.range == null ? step : open.range.join(step);
        lacking.forEach(reader -> open.lacking.add(reader.broker));
        if (!batch.isEmpty) {
            open.presented.merge(batch.state, step, Range::join);
            // A consumer that fetches the previous abort marker in the same response takes it for this transaction's.
            if (batch.state == State.ABORTED && batch.abortedFrom <= lastAborts.getOrDefault(batch.producerId, -1L)) {
                open.presented.merge(State.COMMITTED, step, Range::join);
            }
        }
    }

    private void end(Batch marker, List<ReplicaReader> holders) {
        if (marker.isAbort) {
            if (lastAborts.size() == MAX_PRODUCERS) {
                lastAborts.clear();
            }
            lastAborts.put(marker.producerId, marker.base);
        }
        Map<ReplicaReader, Open> ended = openByProducer.remove(marker.producerId);
        if (ended == null) {
            return;
        }
        ended.entrySet().removeIf(Transactions::wasInterrupted);
        ended.forEach((reader, open) -> {
            checkOutcome(reader.broker, open, marker);
            if (isCompacted && (!holders.contains(reader) || reader.head().isEmpty)) {
                findings.add(reader.broker, Kind.MISSING_MARKER, marker.base, marker.next);
                lostMarkers.put(new Owner(reader.broker, marker.producerId),
                    new LostMarker(marker.base, marker.timestamp, holders.stream().map(each -> each.broker).toList()));
            }
        });
    }

    /** True if the reader has skipped offsets since the transaction began, which may include its marker. */
    private static boolean wasInterrupted(Map.Entry<ReplicaReader, Open> transaction) {
        return transaction.getKey().skippedTo() > transaction.getValue().range.from;
    }

    private void checkOutcome(int broker, Open open, Batch marker) {
        Range wrong = open.presented.get(marker.isAbort ? State.COMMITTED : State.ABORTED);
        if (wrong != null) {
            findings.add(broker, marker.isAbort ? Kind.NOT_ABORTED : Kind.NOT_COMMITTED, wrong.from, wrong.to);
            if (!marker.isAbort) {
                doubted.addAll(open.lacking);
            }
        }
        if (isCompacted && marker.isAbort && (wrong != null || open.presented.containsKey(State.UNDECIDED))) {
            aborted.add(marker.producerId, open.range.from, marker.base);
        }
    }

    /** The replicas that lack committed batches whose keys may not have been compared, because they seemed aborted. */
    Set<Integer> doubted() {
        return doubted;
    }

    /** No checksum covers a base offset. If a replica has its lost marker further on, either offset can be wrong. */
    private void checkMoved(int broker, Batch marker) {
        LostMarker lost = lostMarkers.remove(new Owner(broker, marker.producerId));
        if (lost != null && lost.timestamp == marker.timestamp) {
            findings.add(broker, Kind.DIFFERENT, lost.offset, marker.next);
            lost.holders.forEach(holder -> findings.add(holder, Kind.DIFFERENT, lost.offset, marker.next));
        }
    }

    /**
     * Reports the transactions for which no replica has a marker, unless they are simply open. In a log that is not
     * compacted, the hole is reported instead.
     *
     * @param stableOffsets the last stable offset of each replica before the pass
     */
    void finish(Map<Integer, Long> stableOffsets) {
        if (!isCompacted) {
            return;
        }
        for (Map<ReplicaReader, Open> transactions : openByProducer.values()) {
            transactions.entrySet().removeIf(Transactions::wasInterrupted);
            long endedBelow = transactions.entrySet().stream()
                .filter(each -> each.getValue().range.from < stableOffsets.get(each.getKey().broker))
                .mapToLong(each -> stableOffsets.get(each.getKey().broker)).max().orElse(-1);
            transactions.forEach((reader, open) -> {
                if (open.range.from < endedBelow) {
                    long to = Math.min(open.range.to, endedBelow);
                    findings.add(reader.broker, Kind.MISSING_MARKER, open.range.from, to);
                } else if (!open.lacking.isEmpty()) {
                    findings.add(reader.broker, Kind.EXTRA, open.range.from, open.range.to);
                    open.lacking.forEach(broker -> findings.add(broker, Kind.MISSING, open.range.from, open.range.to));
                }
            });
        }
    }
}
