// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import java.util.List;
import java.util.Set;
import java.util.SortedMap;

/**
 * The state of one partition's replicas.
 *
 * @param doubted the replicas that may be damaged, although the evidence is too weak for a finding
 * @param unchecked the reason for each replica that was not read completely
 * @param isSampled true if compaction has removed so many different records that only some of their keys were compared
 * @param hasLostElections true if the logs have a later leader epoch than the metadata
 */
public record Result(Target target, List<Finding> findings, Set<Integer> doubted, SortedMap<Integer, String> unchecked,
                     boolean isSampled, boolean hasLostElections) {

    public boolean isComplete() {
        return unchecked.isEmpty() && !isSampled;
    }

    /** True if the replicas differ, and their logs do not show which of them is right. */
    public boolean isAmbiguous() {
        return findings.stream().anyMatch(finding -> finding.kind().isAmbiguous());
    }

    /** True if a finding names the replica. */
    public boolean names(int broker) {
        return findings.stream().anyMatch(finding -> finding.broker() == broker);
    }

    /**
     * The replicas from which a damaged one can be rebuilt. Each was compared with all others, and every difference was
     * shown to be the other replica's damage.
     */
    public List<Integer> intact() {
        return !isComplete() || isAmbiguous() ? List.of()
            : target.isr().stream().filter(broker -> !names(broker) && !doubted.contains(broker)).sorted().toList();
    }
}
