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

    void add(int broker, Finding.Kind kind, long from, long to) {
        List<Finding> ranges = groups.computeIfAbsent(new Group(broker, kind), __ -> new ArrayList<>());
        int position = ranges.size();
        while (position > 0 && ranges.get(position - 1).from() > from) {
            position--;
        }
        ranges.add(position, new Finding(broker, kind, from, to));
        int next = Math.max(1, position);
        while (next < ranges.size()) {
            Finding previous = ranges.get(next - 1);
            if (previous.to() >= ranges.get(next).from() || next == MAX_RANGES) {
                long end = Math.max(previous.to(), ranges.remove(next).to());
                ranges.set(next - 1, new Finding(broker, kind, previous.from(), end));
            } else {
                next++;
            }
        }
    }

    List<Finding> all() {
        return groups.values().stream().flatMap(List::stream).toList();
    }
}
