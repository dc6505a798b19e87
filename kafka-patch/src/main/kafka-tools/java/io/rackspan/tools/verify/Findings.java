// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Collects the findings of one partition in bounded memory, by joining ranges. */
final class Findings {

    /** For each replica and kind. The last range grows to include all further ones. */
    static final int MAX_RANGES = 10;

    private record Group(int broker, Finding.Kind kind) { }

    private final Map<Group, List<Finding>> groups = new HashMap<>();

    /** Add the ranges of one replica and kind in ascending order. */
    void add(int broker, Finding.Kind kind, long from, long to) {
        List<Finding> ranges = groups.computeIfAbsent(new Group(broker, kind), __ -> new ArrayList<>());
        int last = ranges.size() - 1;
        if (last >= 0 && (ranges.get(last).to() >= from || ranges.size() == MAX_RANGES)) {
            ranges.set(last, new Finding(broker, kind, ranges.get(last).from(), to));
        } else {
            ranges.add(new Finding(broker, kind, from, to));
        }
    }

    void remove(int broker, Finding.Kind kind) {
        groups.remove(new Group(broker, kind));
    }

    List<Finding> all() {
        return groups.values().stream().flatMap(List::stream).toList();
    }
}
