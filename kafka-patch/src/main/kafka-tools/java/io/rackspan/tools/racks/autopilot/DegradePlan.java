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
import io.rackspan.tools.racks.common.CommitLogs;
import io.rackspan.tools.racks.common.CommitLogs.Shortage;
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
import java.util.stream.Stream;

import static org.apache.kafka.common.internals.Topic.isInternal;

/**
 * Decides which topics an autopilot degrades, renews and restores. Its only state is how long it has seen each topic
 * be blocked or in sync, and a link be cut, how often it has moved each topic's leaders for a cut that the ISR does
 * not confirm, and whose degrade was ended by somebody else. A restart can therefore delay a decision, and allows
 * those changes again.
 *
 * <p>An application that waits for its coordinator sends no write that its topic could reject. So the coordinators'
 * topics are watched too, and a topic is also <em>blocked</em> while one of them lacks its racks: the coordinator
 * then accepts only the commits whose topics are degraded.
 */
final class DegradePlan {

    static final String MARK = DegradeVerb.AUTOPILOT_MARK;

    /** Only this host may be cut off, so it must not keep undoing the leader rules of another autopilot. */
    private static final int UNCONFIRMED_MOVES = 3;

    /** With Kafka's defaults, a new leader drops the followers behind a cut within 45 s. */
    private static final long CONFIRMATION_MS = 120_000;

    enum Action {
        WAIT, SKIP, BACK_OFF, DEGRADE, RENEW, RESTORE;

        boolean isChange() {
            return this == DEGRADE || this == RENEW || this == RESTORE;
        }
    }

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
    private final Map<String, Backoff> backoffs = new HashMap<>();
    private Map<String, Observed> observed = Map.of();
    /** The end of each automatic degrade that was still needed in the last pass. */
    private Map<String, Long> neededUntilMs = Map.of();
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
        neededUntilMs = Map.of();
        cutOffRacks = List.of();
    }

    /** True if the last decision saw a cut link that the ISRs may not show yet. */
    boolean isCutRecent(long nowMs) {
        return !cutOffRacks.isEmpty() && policy.degrades().stream()
            .anyMatch(rule -> rule.site() != null && nowMs - cutSinceMs < rule.afterMs() / 2 + CONFIRMATION_MS);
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
        pass.reviewBackoffs();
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
        neededUntilMs = pass.needed;
        return pass.result;
    }

    private final class Pass {

        private final Map<String, Observed> seen = new HashMap<>();
        private final Map<String, Long> needed = new HashMap<>();
        private final Result result = new Result(new ArrayList<>(), new HashMap<>(), new HashSet<>());
        private final ClusterView view;
        private final long nowMs;
        private final long controllerMs;
        private final CommitLogs logs;
        /** The rule of a topic that is degraded in this pass or already was. */
        private DegradeRule degrading;
        /** The rule with the shortest wait among those of the topics that no operator has degraded. */
        private DegradeRule watching;
        private String cause;

        Pass(ClusterView view, long nowMs, long controllerMs) {
            this.view = view;
            this.nowMs = nowMs;
            this.controllerMs = controllerMs;
            logs = new CommitLogs(view);
        }

        /** Notices the degrades that were ended while they were needed, and forgets that when the outage is over. */
        void reviewBackoffs() {
            neededUntilMs.forEach((name, untilMs) -> {
                Topic topic = view.topics().get(name);
                if (topic != null && DegradeVerb.of(topic) == null && controllerMs < untilMs) {
                    backoffs.put(name, backoffs.getOrDefault(name, Backoff.NONE).next(nowMs));
                }
            });
            backoffs.keySet().removeIf(name -> !view.topics().containsKey(name)
                || logs.shortages().stream().allMatch(Shortage::isMisplaced)
                    && rejecting(view.topics().get(name)).isEmpty());
        }

        void selected(Topic topic, DegradeRule rule) {
            Degrade degrade = DegradeVerb.of(topic);
            if (!InternalTopics.contains(topic.name()) && (degrade == null || isAutomatic(degrade))
                    && (watching == null || rule.afterMs() < watching.afterMs())) {
                watching = rule;
            }
            if (isAutomatic(degrade)) {
                maintain(topic, rule, degrade);
                degrading = degrading == null ? rule : degrading;
                return;
            }
            List<Partition> blocking = blocking(topic, rule);
            if (blocking.isEmpty()) {
                moveUnconfirmed(topic, rule);
                return;
            }
            long forMs = observe(topic, degrade == null ? Condition.REJECTING : Condition.DEGRADED);
            if (!mayDegrade(topic, rule)) {
                return;
            }
            if (forMs >= rule.afterMs() / 2) {
                move(topic, rule, blocking);
            }
            String period = rule.afterMs() / 1000 + " s";
            String rejected = rejecting(topic).isEmpty() ? "commits" : "writes";
            if (forMs < rule.afterMs()) {
                add(topic, Action.WAIT, rejected + " are rejected; the degrade follows if that lasts " + period, null);
            } else {
                degrade(topic, rule, rejected + " have been rejected for " + period);
                degrading = degrading == null ? rule : degrading;
            }
        }

        /** Groups and transactions of a degraded topic need the internal topics, so these do not wait again. */
        void internal(Topic topic) {
            Degrade degrade = DegradeVerb.of(topic);
            Optional<DegradeRule> own = policy.degradeOf(topic.name());
            DegradeRule inherited = degrading == null ? watching : degrading;
            if (own.isPresent() && (degrading == null || degrade != null)) {
                selected(topic, own.get());
            } else if (isAutomatic(degrade) && !policy.degrades().isEmpty()) {
                maintain(topic, inherited == null ? policy.degrades().get(0) : inherited, degrade);
            } else if (degrading != null) {
                follow(topic, own.orElse(degrading));
            } else if (watching != null && isInternal(topic.name())) { // No client waits for tiered storage.
                selected(topic, watching);
            }
        }

        private void follow(Topic topic, DegradeRule rule) {
            List<Partition> blocking = blocking(topic, rule);
            if (blocking.isEmpty()) {
                moveUnconfirmed(topic, rule);
            } else if (mayDegrade(topic, rule)) {
                move(topic, rule, blocking);
                degrade(topic, rule, "degraded topics need it, and it is blocked");
            }
        }

        /** The partitions, of the topic or of a coordinator, because of which the topic needs a degrade. */
        private List<Partition> blocking(Topic topic, DegradeRule rule) {
            return Stream.concat(rejecting(topic).stream(), blockingCommits(topic, rule).stream()).toList();
        }

        /** A misplaced partition is no outage, so a degrade for it would never end. */
        private List<Partition> blockingCommits(Topic topic, DegradeRule rule) {
            return logs.blocking(topic).stream().filter(shortage -> !shortage.isMisplaced()
                    && shortage.inSync() >= rule.racks() && helps(shortage.log(), rule, List.of(shortage.partition())))
                .map(Shortage::partition).toList();
        }

        private boolean helps(Topic topic, DegradeRule rule, List<Partition> rejecting) {
            Impact minimums = new Impact(view, topic, List.of());
            return rejecting.stream().anyMatch(partition ->
                view.span(partition.isr()) >= Math.min(rule.racks(), minimums.requiredRacks(partition))
                    && partition.isr().size() >= requiredReplicas(topic, rule, partition));
        }

        private boolean mayDegrade(Topic topic, DegradeRule rule) {
            Backoff backoff = backoffs.getOrDefault(topic.name(), Backoff.NONE);
            if (DegradeVerb.of(topic) != null) {
                add(topic, Action.SKIP, "an operator has degraded it", null);
            } else if (!helps(topic, rule, rejecting(topic)) && blockingCommits(topic, rule).isEmpty()) {
                add(topic, Action.SKIP, "writes would be rejected with the policy's minimums too", null);
            } else if (backoff.isActive(nowMs)) {
                add(topic, Action.BACK_OFF, "its degrade was undone during the outage; " + backoff.describe(), null);
            } else {
                return true;
            }
            return false;
        }

        /** A site that is down has lost its leaders already. They need a move only if the missing site is running. */
        private void move(Topic topic, DegradeRule rule, List<Partition> blocking) {
            boolean isCut = rule.site() != null && blocking.stream().anyMatch(partition ->
                view.span(partition.replicas().stream().filter(view::isAlive).toList()) > view.span(partition.isr()));
            if (isCut) {
                moveToSite(topic, rule);
            }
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
            boolean isInSync = blocking(topic, rule).isEmpty()
                && topic.partitions().stream().allMatch(partition -> partition.leader() >= 0);
            long forMs = observe(topic, isInSync ? Condition.RECOVERED : Condition.DEGRADED);
            String period = rule.restoreAfterMs() / 1000 + " s";
            if (isInSync && forMs >= rule.restoreAfterMs()) {
                add(topic, Action.RESTORE, "the racks have been in sync for " + period, null);
                return;
            }
            if (isInSync) {
                add(topic, Action.WAIT, "the racks are in sync; the restore follows if that lasts " + period, null);
            } else {
                needed.put(topic.name(), degrade.until().toEpochMilli());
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
