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
 * <p>The cleaners run during the check, so a loss takes three passes to prove. The first finds the records that a
 * replica lacks. The second reads up to a newer high watermark, and thus meets any record that had replaced them,
 * unless the replicas that had them were compacted meanwhile. The third shows that those replicas still have them.
 */
final class MissingKeys {

    static final int PASSES = 3;
    static final int MAX_KEYS = 100_000;

    /** The latest record of a key, which some replicas lack. */
    private static final class Suspect {
        private long offset;
        private Set<Integer> lacking;
        private Set<Integer> holders;
        private Set<Integer> withEarlier = Set.of();
        private boolean isOld;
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

    /**
     * Call it in offset order for the records that are not aborted.
     *
     * @param isOld true if a later tombstone can have expired by now
     */
    void observe(long offset, Batch.Entry entry, Set<Integer> holders, Set<Integer> lacking, boolean isOld) {
        Suspect known = suspects.get(entry.key());
        if (pass == 0 && !lacking.isEmpty() && isTracked(entry.key())) {
            Suspect suspect = new Suspect();
            suspect.offset = offset;
            suspect.lacking = Set.copyOf(lacking);
            suspect.holders = Set.copyOf(holders);
            suspect.isOld = isOld && !entry.isTombstone();
            suspects.put(entry.key(), suspect);
            while (suspects.size() > maxKeys) {
                sampleBits++;
                suspects.keySet().removeIf(key -> !isTracked(key));
            }
        } else if (known != null && offset > known.offset) {
            suspects.remove(entry.key());
        } else if (known != null && offset < known.offset) {
            Set<Integer> all = new HashSet<>(known.withEarlier);
            all.addAll(holders);
            known.withEarlier = Set.copyOf(all);
        } else if (known != null) {
            known.lacking = Set.copyOf(known.lacking.stream().filter(lacking::contains)
                .filter(broker -> !entry.isTombstone() || known.withEarlier.contains(broker)).toList());
            known.pass = pass;
        }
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
            if (lost.isOld && lost.holders.size() < lost.lacking.size()) {
                lost.holders.forEach(broker -> findings.add(broker, Finding.Kind.EXTRA, lost.offset, lost.offset + 1));
            }
        });
        return findings;
    }

    private boolean isTracked(long key) {
        return Long.numberOfLeadingZeros((key + salt) * salt) >= sampleBits;
    }
}
