// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import java.util.List;
import java.util.SortedMap;

/**
 * The state of one partition's replicas.
 *
 * @param unchecked the reason for each replica that was not read completely
 * @param isSampled true if compaction has removed so many different records that only some of their keys were compared
 */
public record Result(Target target, List<Finding> findings, SortedMap<Integer, String> unchecked, boolean isSampled) {

    /** The in-sync replicas from which a damaged one can be rebuilt. */
    public List<Integer> intact() {
        return target.isr().stream().filter(broker -> !unchecked.containsKey(broker)
            && findings.stream().noneMatch(finding -> finding.broker() == broker)).sorted().toList();
    }
}
