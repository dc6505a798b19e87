// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import io.rackspan.metadata.InternalTopics;
import io.rackspan.tools.racks.autopilot.PermissionWatch.Granted;
import io.rackspan.tools.racks.connect.ClusterReader.Snapshot;

import java.util.HashSet;
import java.util.Set;
import java.util.function.BiConsumer;

/** Logs the topics that a policy selects, and the permissions that the autopilot would miss in an outage. */
final class Coverage {

    private final Policy policy;
    private final DecisionLog log;
    private final BiConsumer<String, String> lacking;

    /** @param lacking receives the subject and the reason of each missing permission */
    Coverage(Policy policy, DecisionLog log, BiConsumer<String, String> lacking) {
        this.policy = policy;
        this.log = log;
        this.lacking = lacking;
    }

    void report(Snapshot snapshot, Granted granted) {
        Set<String> readable = snapshot.view().topics().keySet();
        for (String topic : readable) {
            addSelection(topic);
            if (mayBeDegraded(topic) && snapshot.readOnly().contains(topic)) {
                lacking.accept(topic, Autopilot.NEEDS_ALTER_CONFIGS);
            }
        }
        Set<String> all = new HashSet<>(granted.access().unreadable());
        all.addAll(snapshot.denied());
        all.removeAll(readable);
        all.forEach(this::addUnreadable);
        if (granted.access().mayHideTopics()) {
            log.add("skip", "", "the ACLs can hide topics from this user, and the policy does not reach those");
        }
        if (!granted.mayMoveLeaders() && policy.movesLeaders()) {
            lacking.accept("", Autopilot.NEEDS_ALTER);
        }
        all.addAll(readable);
        policy.unused(all).forEach(pattern -> log.add("skip", "", "no topic matches the pattern '" + pattern + "'"));
    }

    private void addSelection(String topic) {
        policy.degradeOf(topic).ifPresent(rule ->
            log.add(DecisionLog.SELECT, topic, "by degrade rule " + (policy.degrades().indexOf(rule) + 1)));
        if (policy.degradeOf(topic).isEmpty() && mayBeDegraded(topic)) {
            log.add(DecisionLog.SELECT, topic, "the topics of the degrade rules depend on it");
        }
        policy.leadersOf(topic).ifPresent(rule ->
            log.add(DecisionLog.SELECT, topic, "by leaders rule " + (policy.leaders().indexOf(rule) + 1)));
    }

    private void addUnreadable(String topic) {
        String needs = "reading it needs DESCRIBE and DESCRIBE_CONFIGS on the topic";
        if (InternalTopics.contains(topic) && mayBeDegraded(topic)) {
            lacking.accept(topic, "groups and transactions would stay blocked in an outage, because " + needs);
        } else if (mayBeDegraded(topic) || policy.leadersOf(topic).isPresent()) {
            lacking.accept(topic, "the policy selects it, but " + needs);
        } else {
            log.add("skip", topic, "this user may not read it, and no rule selects it");
        }
    }

    private boolean mayBeDegraded(String topic) {
        return InternalTopics.contains(topic) ? !policy.degrades().isEmpty() : policy.degradeOf(topic).isPresent();
    }
}
