// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import io.rackspan.storage.ValidGaps.Gap;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sets of offsets, as sorted lists of ranges that do not touch. */
public final class Gaps {

    private Gaps() { }

    public static List<Gap> union(List<Gap> first, List<Gap> second) {
        List<Gap> all = new ArrayList<>();
        Stream.concat(first.stream(), second.stream()).sorted(Comparator.comparingLong(Gap::from)).forEach(gap -> {
            Gap last = all.isEmpty() ? null : all.get(all.size() - 1);
            if (last != null && gap.from() <= last.to()) {
                all.set(all.size() - 1, new Gap(last.from(), Math.max(last.to(), gap.to())));
            } else {
                all.add(gap);
            }
        });
        return List.copyOf(all);
    }

    public static List<Gap> within(List<Gap> gaps, long from, long to) {
        return gaps.stream().map(gap -> new Gap(Math.max(from, gap.from()), Math.min(to, gap.to())))
            .filter(gap -> gap.from() < gap.to()).toList();
    }

    public static List<Gap> without(List<Gap> gaps, long from, long to) {
        return union(within(gaps, 0, from), within(gaps, to, Long.MAX_VALUE));
    }

    public static List<Gap> without(List<Gap> gaps, List<Gap> others) {
        List<Gap> rest = gaps;
        for (Gap other : others) {
            rest = without(rest, other.from(), other.to());
        }
        return rest;
    }

    /** Names the first and the last offset of each range. */
    public static String describe(List<Gap> gaps) {
        return gaps.stream().map(gap -> gap.from() + " to " + (gap.to() - 1)).collect(Collectors.joining(", "));
    }
}
