// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.UsageException;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The rules of an autopilot. In each list, the first rule that selects a topic applies to it. */
record Policy(List<DegradeRule> degrades, List<LeaderRule> leaders) {

    /**
     * @param site     the rack that continues when a link is cut, or null
     * @param replicas the lowered min.insync.replicas, or null to keep it
     */
    record DegradeRule(List<Pattern> topics, long afterMs, long restoreAfterMs, long leaseMs, String site, int racks,
                       Integer replicas) { }

    record LeaderRule(List<Pattern> topics, List<String> racks, long returnAfterMs) { }

    Optional<DegradeRule> degradeOf(String topic) {
        return degrades.stream().filter(rule -> selects(rule.topics, topic)).findFirst();
    }

    Optional<LeaderRule> leadersOf(String topic) {
        return leaders.stream().filter(rule -> selects(rule.topics, topic)).findFirst();
    }

    private static boolean selects(List<Pattern> patterns, String topic) {
        return patterns.stream().anyMatch(pattern -> pattern.matcher(topic).matches());
    }

    boolean movesLeaders() {
        return !leaders.isEmpty() || degrades.stream().anyMatch(rule -> rule.site != null);
    }

    /** The patterns that select none of the topics. */
    List<String> unused(Collection<String> topics) {
        return Stream.concat(degrades.stream().map(DegradeRule::topics), leaders.stream().map(LeaderRule::topics))
            .flatMap(List::stream).filter(pattern -> topics.stream().noneMatch(pattern.asMatchPredicate()))
            .map(Pattern::pattern).distinct().toList();
    }

    /** Rejects a policy that this cluster cannot follow. */
    void check(ClusterView view) throws UsageException {
        List<String> racks = Stream.concat(degrades.stream().map(DegradeRule::site).filter(Objects::nonNull),
            leaders.stream().flatMap(rule -> rule.racks.stream())).toList();
        for (String rack : racks) {
            if (!view.racks().contains(rack)) {
                throw new UsageException("The policy names rack '" + rack + "', which has no registered broker. Racks: "
                    + RackNames.list(view.racks()) + ".");
            }
        }
        if (view.level() == 0 && !degrades.isEmpty()) {
            throw new UsageException("The policy has degrade rules, but rackspan.version is 0. Raise the level first.");
        }
        if (view.level() == 1 && !racks.isEmpty()) {
            throw new UsageException("The policy moves leaders, which at rackspan.version 1 can lose records that were "
                + "acknowledged with acks=min.insync.replicas. Raise the level, or remove 'site' and 'leaders'.");
        }
    }
}
