// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The nodes that one run of the command restarts: one node, or with --per-host those of one host.
 *
 * @param members  the nodes whose restart is confirmed, brokers first
 * @param affected their ids, and those of the skipped and finished nodes on the host, which the command may stop too
 */
record Target(List<Member> members, List<Integer> affected) {

    String host() {
        return members.get(0).host();
    }

    String rack() {
        return members.get(0).rack();
    }

    boolean hasBroker() {
        return members.get(0).isBroker();
    }

    List<Integer> ids() {
        return members.stream().map(Member::id).toList();
    }

    static List<Integer> ids(Collection<Target> targets) {
        return targets.stream().flatMap(target -> target.ids().stream()).toList();
    }

    @Override
    public String toString() {
        return members.stream().map(Member::toString).collect(Collectors.joining(" and "));
    }
}
