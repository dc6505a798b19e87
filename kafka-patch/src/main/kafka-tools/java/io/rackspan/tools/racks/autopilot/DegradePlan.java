// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.common.Degrade;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.LeaderRule;
import io.rackspan.prediction.Predictor;
import io.rackspan.tools.racks.autopilot.Policy.DegradeRule;
import io.rackspan.tools.racks.common.Impact;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.degrade.DegradeNeed;
import io.rackspan.tools.racks.degrade.DegradeVerb;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which topics an autopilot degrades, renews and restores. Its only state is how long it has seen each topic
 * reject writes or be in sync, and a link be cut, and how often it has moved each topic's leaders for a cut that the
 * ISR does not confirm. A restart can therefore delay a decision, and allows those moves again.
 */
final class DegradePlan {

    static final String MARK = DegradeVerb.AUTOPILOT_MARK;

    /** Only this host may be cut off, so it must not keep undoing the leader rules of another autopilot. */
    private static final int UNCONFIRMED_MOVES = 3;

    enum Action { WAIT, SKIP, DEGRADE, RENEW, RESTORE }

    /** @param value the new value of the degrade setting for DEGRADE and RENEW, otherwise null */
    record Decision(Topic topic, Action action, String reason, String value) { }

    /**
     * @param sites   the topics whose leaders have to cross a cut link before their degrade, with the rack to go to
     * @param staying those of their partitions that could not accept writes there
     */
    record Result(List<Decision> decisions, Map<String, String> sites, Set<TopicPartition> staying) { }

    private enum Condition { REJECTING, DEGRADED, RECOVERED }

    private record Observed(Condition condition, long sinceMs) { }

    private final Policy policy;
    private final Map<String, Integer> unconfirmedMoves = new HashMap<>();
    private Map<String, Observed> observed = Map.of();
    private List<String> cutOffRacks = List.of();
    private long cutSinceMs;

    DegradePlan(Policy policy) {
        this.policy = policy;
    }

    static boolean isAutomatic(Degrade degrade) {
        return degrade != null && degrade.reason().startsWith(MARK);
    }

    /** Starts all periods again, because the cluster could not be watched. */
    void forget() {
        observed = Map.of();
        cutOffRacks = List.of();
    }

    /**
     * @param nowMs        a monotonic time
     * @param controllerMs the time by which the controller ends degrades
     */
    Result decide(ClusterView view, Reach reach, long nowMs, long controllerMs) {
        List<String> cutOff = new Outage(view, List.of(), reach).cutOffRacks();
        if (!cutOff.equals(cutOffRacks)) {
            cutOffRacks = cutOff;
            cutSinceMs = nowMs;
            unconfirmedMoves.clear();
        }
        Pass pass = new Pass(view, nowMs, controllerMs);
        List<Topic> internal = new ArrayList<>();
        for (Topic topic : view.topics().values()) {
            if (InternalTopics.contains(topic.name())) {
                internal.add(topic);
            } else {
                policy.degradeOf(topic.name()).ifPresent(rule -> pass.selected(topic, rule));
            }
        }
        internal.forEach(pass::internal);
        observed = pass.seen;
        return pass.result;
    }

    private final class Pass {

        private final Map<String, Observed> seen = new HashMap<>();
        private final Result result = new Result(new ArrayList<>(), new HashMap<>(), new HashSet<>());
        private final ClusterView view;
        private final long nowMs;
        private final long controllerMs;
        /** The rule of a topic that is degraded in this pass or already was, and of one whose leaders move. */
        private DegradeRule degrading;
        private DegradeRule moving;
        private String cause;

        Pass(ClusterView view, long nowMs, long controllerMs) {
            this.view = view;
            this.nowMs = nowMs;
            this.controllerMs = controllerMs;
        }

        void selected(Topic topic, DegradeRule rule) {
            Degrade degrade = DegradeVerb.of(topic);
            if (isAutomatic(degrade)) {
                maintain(topic, rule, degrade);
                degrading = degrading == null ? rule : degrading;
                return;
            }
            List<Partition> rejecting = rejecting(topic);
            if (rejecting.isEmpty()) {
                moveUnconfirmed(topic, rule);
                return;
            }
            long forMs = observe(topic, degrade == null ? Condition.REJECTING : Condition.DEGRADED);
            if (!mayDegrade(topic, rule, rejecting)) {
                return;
            }
            if (forMs >= rule.afterMs() / 2 && move(topic, rule, rejecting)) {
                moving = rule;
            }
            String period = rule.afterMs() / 1000 + " s";
            if (forMs < rule.afterMs()) {
                add(topic, Action.WAIT, "writes are rejected; the degrade follows if that lasts " + period, null);
            } else {
                degrade(topic, rule, "writes have been rejected for " + period);
                degrading = degrading == null ? rule : degrading;
            }
        }

        /** Groups and transactions of a degraded topic need the internal topics, so these do not wait again. */
        void internal(Topic topic) {
            Degrade degrade = DegradeVerb.of(topic);
            Optional<DegradeRule> own = policy.degradeOf(topic.name());
            DegradeRule needed = degrading == null ? moving : degrading;
            if (own.isPresent() && (degrading == null || degrade != null)) {
                selected(topic, own.get());
            } else if (isAutomatic(degrade) && !policy.degrades().isEmpty()) {
                maintain(topic, needed == null ? policy.degrades().get(0) : needed, degrade);
            } else if (needed != null) {
                List<Partition> rejecting = rejecting(topic);
                DegradeRule rule = own.orElse(needed);
                if (rejecting.isEmpty()) {
                    moveUnconfirmed(topic, rule);
                } else if (mayDegrade(topic, rule, rejecting)) {
                    move(topic, rule, rejecting);
                    if (degrading != null) {
                        degrade(topic, rule, "degraded topics need it, and it rejects writes");
                    }
                }
            }
        }

        private boolean mayDegrade(Topic topic, DegradeRule rule, List<Partition> rejecting) {
            if (DegradeVerb.of(topic) != null) {
                add(topic, Action.SKIP, "an operator has degraded it", null);
                return false;
            }
            Impact minimums = new Impact(view, topic, List.of());
            boolean helps = rejecting.stream().anyMatch(partition ->
                view.span(partition.isr()) >= Math.min(rule.racks(), minimums.requiredRacks(partition))
                    && partition.isr().size() >= requiredReplicas(topic, rule, partition));
            if (!helps) {
                add(topic, Action.SKIP, "writes would be rejected with the policy's minimums too", null);
            }
            return helps;
        }

        /** A site that is down has lost its leaders already. They need a move only if the missing site is running. */
        private boolean move(Topic topic, DegradeRule rule, List<Partition> rejecting) {
            boolean isCut = rule.site() != null && rejecting.stream().anyMatch(partition ->
                view.span(partition.replicas().stream().filter(view::isAlive).toList()) > view.span(partition.isr()));
            if (isCut) {
                moveToSite(topic, rule);
            }
            return isCut;
        }

        /**
         * Acts on a cut that this host sees and the ISR does not show. A leader that its clients cannot reach gets no
         * writes, so it keeps its ISR. If the link is really cut, the election shrinks the ISR and a degrade follows.
         */
        private void moveUnconfirmed(Topic topic, DegradeRule rule) {
            Degrade degrade = DegradeVerb.of(topic);
            if (cutOffRacks.size() != 1 || rule.site() == null || degrade != null && !isAutomatic(degrade)) {
                return;
            }
            if (view.declaredMinRacks(topic) <= rule.racks()
                    || topic.partitions().stream().noneMatch(partition -> isLedAcrossCut(partition, rule.site()))) {
                return;
            }
            // Under a degrade, the other site would soon continue alone.
            if (degrade == null && nowMs - cutSinceMs < rule.afterMs() / 2) {
                add(topic, Action.WAIT, "the link to " + Outage.racks(cutOffRacks) + " is cut", null);
            } else if (unconfirmedMoves.merge(topic.name(), 1, Integer::sum) <= UNCONFIRMED_MOVES) {
                add(topic, Action.WAIT, "its leaders have to cross the cut link first", null);
                moveToSite(topic, rule);
            }
        }

        private boolean isLedAcrossCut(Partition partition, String site) {
            Set<String> racks = view.racksOf(partition.isr());
            return racks.size() == 2 && racks.contains(site) && racks.containsAll(cutOffRacks)
                && partition.leader() >= 0 && !site.equals(view.rackOf(partition.leader()));
        }

        private void moveToSite(Topic topic, DegradeRule rule) {
            result.sites.put(topic.name(), rule.site());
            for (Partition partition : topic.partitions()) {
                String rack = view.rackOf(partition.leader());
                long others = partition.replicas().stream()
                    .filter(replica -> view.isAlive(replica) && !Objects.equals(rack, view.rackOf(replica))).count();
                if (!rule.site().equals(rack) && others < requiredReplicas(topic, rule, partition)) {
                    result.staying.add(new TopicPartition(topic.name(), partition.index()));
                }
            }
        }

        /** The replicas that must be in sync under the rule's degrade. */
        private int requiredReplicas(Topic topic, DegradeRule rule, Partition partition) {
            return Math.min(Objects.requireNonNullElse(rule.replicas(), Integer.MAX_VALUE),
                new LeaderRule(view, topic, partition).minReplicas());
        }

        private void degrade(Topic topic, DegradeRule rule, String why) {
            if (cause == null) {
                cause = new Outage(view, view.topics().values(), Reach.ALL).reason(MARK);
            }
            String value = value(topic, rule, cause);
            if (value != null) {
                add(topic, Action.DEGRADE, why + " (" + cause.substring(MARK.length()) + ")", value);
            }
        }

        private void maintain(Topic topic, DegradeRule rule, Degrade degrade) {
            moveUnconfirmed(topic, rule);
            boolean isInSync = rejecting(topic).isEmpty()
                && topic.partitions().stream().allMatch(partition -> partition.leader() >= 0);
            long forMs = observe(topic, isInSync ? Condition.RECOVERED : Condition.DEGRADED);
            String period = rule.restoreAfterMs() / 1000 + " s";
            if (isInSync && forMs >= rule.restoreAfterMs()) {
                add(topic, Action.RESTORE, "the racks have been in sync for " + period, null);
                return;
            }
            if (isInSync) {
                add(topic, Action.WAIT, "the racks are in sync; the restore follows if that lasts " + period, null);
            }
            String value = value(topic, rule, degrade.reason());
            if (value != null && degrade.until().toEpochMilli() - controllerMs <= rule.leaseMs() * 2 / 3) {
                add(topic, Action.RENEW, "the racks have not been in sync for " + period + " yet", value);
            }
        }

        private String value(Topic topic, DegradeRule rule, String reason) {
            return new DegradeVerb.Request(List.of(), rule.racks(), rule.replicas(), rule.leaseMs() / 1000 + "s",
                reason).valueFor(view, topic);
        }

        /** The partitions that reject writes under the declared minimums. */
        private List<Partition> rejecting(Topic topic) {
            Topic declared = DegradeNeed.withoutDegrade(topic);
            return topic.partitions().stream().filter(partition -> partition.leader() >= 0
                && partition.isr().size() < partition.replicas().size()
                && Impact.lacksReplicas(Predictor.now(view, declared, partition))).toList();
        }

        /** Returns how long the topic has been in this condition. */
        private long observe(Topic topic, Condition condition) {
            Observed before = observed.get(topic.name());
            Observed now = before != null && before.condition == condition ? before : new Observed(condition, nowMs);
            seen.put(topic.name(), now);
            return nowMs - now.sinceMs;
        }

        private void add(Topic topic, Action action, String reason, String value) {
            result.decisions.add(new Decision(topic, action, reason, value));
        }
    }
}
