// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Tells lost records from compacted ones. A replica may lack a record if its key has a later one, and a tombstone if
 * the replica has no earlier record of that key.
 *
 * <p>Any other difference has two explanations. The replica has lost the record, or it has rightly removed the record,
 * because of a tombstone or an abort that the holders have lost. Neither the number of holders nor the record's age
 * decides that: followers copy a damaged leader, and producers choose the timestamps. Both sides are therefore named,
 * unless the replica is seen to have replaced the record with an aborted one.
 *
 * <p>The cleaners run during the check, so a loss takes three passes to prove. The first finds the records that a
 * replica lacks. The second reads up to a newer high watermark, and thus meets any record that had replaced them,
 * unless the replicas that had them were compacted meanwhile. The third shows that those replicas still have them.
 */
final class MissingKeys {

    static final int PASSES = 3;

    /** The latest record of a key, which some replicas lack. */
    private static final class Suspect {
        private long offset;
        private Set<Integer> lacking;
        private Set<Integer> holders;
        private Set<Integer> withEarlier = Set.of();
        private Set<Integer> withAborted = Set.of();
        private int pass;
    }

    private final Map<Long, Suspect> suspects = new HashMap<>();
    private final long salt = ThreadLocalRandom.current().nextLong() | 1;
    private final int maxKeys;

    /** Each bit halves the share of the keys that are tracked. */
    private int sampleBits;
    private int pass;

    MissingKeys(int maxKeys) {
        this.maxKeys = maxKeys;
    }

    boolean isEmpty() {
        return suspects.isEmpty();
    }

    boolean isSampled() {
        return sampleBits > 0;
    }

    /** Call it in offset order for the records that are not aborted. */
    void observe(long offset, Batch.Entry entry, Set<Integer> holders, Set<Integer> lacking) {
        Suspect known = suspects.get(entry.key());
        if (pass == 0 && !lacking.isEmpty() && isTracked(entry.key())) {
            Suspect suspect = new Suspect();
            suspect.offset = offset;
            suspect.lacking = Set.copyOf(lacking);
            suspect.holders = Set.copyOf(holders);
            suspects.put(entry.key(), suspect);
            while (suspects.size() > maxKeys) {
                sampleBits++;
                suspects.keySet().removeIf(key -> !isTracked(key));
            }
        } else if (known != null && offset > known.offset) {
            suspects.remove(entry.key());
        } else if (known != null && offset < known.offset) {
            known.withEarlier = union(known.withEarlier, holders);
        } else if (known != null) {
            known.lacking = Set.copyOf(known.lacking.stream().filter(lacking::contains)
                .filter(broker -> !entry.isTombstone() || known.withEarlier.contains(broker)).toList());
            known.pass = pass;
        }
    }

    /** Call it for an aborted record that a replica serves as committed. Its cleaner removes the key's earlier ones. */
    void observeNotAborted(long offset, Batch.Entry entry, int broker) {
        Suspect known = suspects.get(entry.key());
        if (known != null && offset > known.offset) {
            known.withAborted = union(known.withAborted, Set.of(broker));
        }
    }

    private static Set<Integer> union(Set<Integer> some, Set<Integer> others) {
        Set<Integer> all = new HashSet<>(some);
        all.addAll(others);
        return Set.copyOf(all);
    }

    /** @param unchecked the replicas that were not read completely, and may have later records */
    void endPass(Set<Integer> unchecked) {
        suspects.values().removeIf(suspect -> suspect.pass < pass || unchecked.containsAll(suspect.lacking)
            || suspect.holders.stream().anyMatch(unchecked::contains));
        pass++;
    }

    /** Call it after the last pass. */
    Findings findings() {
        Findings findings = new Findings();
        suspects.values().stream().sorted(Comparator.comparingLong(suspect -> suspect.offset)).forEach(lost -> {
            lost.lacking.forEach(broker -> findings.add(broker, Finding.Kind.MISSING, lost.offset, lost.offset + 1));
            if (!lost.withAborted.containsAll(lost.lacking)) {
                lost.holders.forEach(broker -> findings.add(broker, Finding.Kind.EXTRA, lost.offset, lost.offset + 1));
            }
        });
        return findings;
    }

    private boolean isTracked(long key) {
        return Long.numberOfLeadingZeros((key + salt) * salt) >= sampleBits;
    }
}
