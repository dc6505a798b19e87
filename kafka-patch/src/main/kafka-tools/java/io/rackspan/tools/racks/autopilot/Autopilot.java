// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;

import io.rackspan.failover.HeldFailover;
import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.autopilot.DegradePlan.Action;
import io.rackspan.tools.racks.autopilot.DegradePlan.Decision;
import io.rackspan.tools.racks.autopilot.LeaderPlan.Goal;
import io.rackspan.tools.racks.autopilot.PermissionWatch.Granted;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.degrade.DegradeVerb;
import io.rackspan.tools.racks.drain.Drain;
import io.rackspan.tools.racks.drain.DrainMarks;
import io.rackspan.tools.racks.drain.DrainPlan;
import io.rackspan.tools.racks.drain.DrainPlan.Step;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies a {@link Policy} in passes. Each pass starts from a new reading and every change can be repeated, so several
 * autopilots need no coordination.
 */
final class Autopilot {

    static final String NEEDS_ALTER = "moving leaders needs ALTER on the cluster";
    static final String NEEDS_ALTER_CONFIGS = "a degrade needs ALTER_CONFIGS on the topic";

    /** Keeps a pass short, so that moving many leaders does not delay a degrade or a renewal. */
    private static final int MOVES_PER_PASS = 1_000;

    /** A failed election can take 5 s, so it is not repeated in every pass. */
    private static final long RETRY_MS = 30_000;

    interface Degrader {
        /** Applies the decisions, and returns the reason for each topic that was not changed. */
        Map<String, String> apply(List<Decision> decisions) throws ExecutionException, InterruptedException;
    }

    interface Holds {
        /** Empty if the controller cannot be asked. */
        Optional<HeldFailover> read() throws InterruptedException;
    }

    private record Retry(long atMs, String reason) { }

    private final Policy policy;
    private final Drain.Cluster cluster;
    private final Degrader degrader;
    private final Holds holds;
    private final DecisionLog log;
    private final boolean dryRun;
    private final DegradePlan degrades;
    private final LeaderPlan leaders = new LeaderPlan();
    private final MoveHistory history = new MoveHistory();
    private final Map<TopicPartition, Retry> retries = new HashMap<>();
    private final Coverage coverage;
    private final AutopilotMetrics metrics;
    private boolean hasFailed;

    Autopilot(Policy policy, Drain.Cluster cluster, Degrader degrader, Holds holds, DecisionLog log, boolean dryRun) {
        this.policy = policy;
        this.cluster = cluster;
        this.degrader = degrader;
        this.holds = holds;
        this.log = log;
        this.dryRun = dryRun;
        this.degrades = new DegradePlan(policy);
        // The user of a dry run needs no permission to change anything.
        this.coverage = new Coverage(policy, log, dryRun ? (topic, why) -> log.add("skip", topic, why) : this::failed);
        this.metrics = new AutopilotMetrics(log, dryRun);
    }

    /** True if a change has ever failed, or a permission was missing. */
    boolean hasFailed() {
        return hasFailed;
    }

    /** See {@link DegradePlan#forget}. */
    void forget() {
        degrades.forget();
        history.clear();
    }

    /** Returns true if work is left for a later pass. */
    boolean pass(ClusterReader.Snapshot snapshot, Granted granted, long nowMs)
            throws ExecutionException, InterruptedException {
        ClusterView view = snapshot.view();
        coverage.report(snapshot, granted);
        DegradePlan.Result plan = degrades.decide(view, snapshot.reach(), nowMs, snapshot.nowMs());
        SortedMap<String, Goal> goals = goals(snapshot, plan.sites());
        history.review(view, goals, DrainMarks.in(snapshot.clusterDefaults()), nowMs);
        Map<Boolean, List<Step>> steps = steps(snapshot, plan, goals, nowMs).stream()
            .collect(Collectors.partitioningBy(step -> plan.sites().containsKey(step.id().topic())));
        move(view, steps.get(true), "continues while the link is cut");
        change(plan.decisions());
        boolean hasMoreMoves = followLeaderRules(view, steps.get(false), goals, nowMs);
        metrics.passed(view);
        return hasMoreMoves || plan.decisions().stream().anyMatch(decision -> decision.action() == Action.WAIT);
    }

    /** Returns true if some moves are left for the next pass. */
    private boolean followLeaderRules(ClusterView view, List<Step> steps, Map<String, Goal> goals, long nowMs)
            throws InterruptedException {
        if (degrades.isCutRecent(nowMs)) {
            // Replicas behind the cut can still look in sync, and would get back the leaders that have just left them.
            steps.forEach(step -> log.add("wait", step.id().toString(), "a link is cut, so the leader rules pause"));
            return false;
        }
        retries.values().removeIf(retry -> retry.atMs <= nowMs);
        List<Step> due = steps.stream().filter(step -> isDue(step, nowMs)).toList();
        List<Step> now = dryRun ? due : due.stream().limit(MOVES_PER_PASS).toList();
        Map<TopicPartition, String> failures =
            move(view, now, "is the policy's first rack with a replica in sync, and its brokers share the leaders");
        failures.forEach((id, reason) -> retries.put(id, new Retry(nowMs + RETRY_MS, reason)));
        history.forget(failures.keySet());
        if (!dryRun) {
            now.stream().filter(step -> !failures.containsKey(step.id()))
                .forEach(step -> history.add(view, step, goals.get(step.id().topic())));
        }
        return now.size() < due.size() && failures.size() < now.size();
    }

    /** Logs the reason if the step has to wait. */
    private boolean isDue(Step step, long nowMs) {
        Retry retry = retries.get(step.id());
        if (retry != null) {
            failed(step.id().toString(), retry.reason);
            return false;
        }
        if (history.isPending(step, nowMs)) {
            return false;
        }
        Backoff backoff = history.backoff(step, nowMs);
        if (backoff.isActive(nowMs)) {
            log.add(DecisionLog.BACK_OFF, step.id().toString(),
                "its move was undone, perhaps by a balancer or an autopilot with other rules; " + backoff.describe());
        }
        return !backoff.isActive(nowMs);
    }

    private SortedMap<String, Goal> goals(ClusterReader.Snapshot snapshot, Map<String, String> sites) {
        SortedMap<String, Goal> goals = new TreeMap<>();
        snapshot.view().topics().forEach((name, topic) -> {
            Optional<Policy.LeaderRule> rule = policy.leadersOf(name);
            long returnAfterMs = rule.map(Policy.LeaderRule::returnAfterMs).orElse(0L);
            if (sites.containsKey(name)) {
                goals.put(name, new Goal(List.of(sites.get(name)), returnAfterMs, true));
            } else if (rule.isPresent()) {
                // Until the restore, the link may fail again, and leaders must not be in the other site then.
                Optional<String> site = policy.degradeOf(name).or(() -> policy.degrades().stream().findFirst())
                    .filter(__ -> DegradePlan.isAutomatic(DegradeVerb.of(topic))).map(Policy.DegradeRule::site);
                List<String> racks = Stream.concat(site.stream(), rule.get().racks().stream()).distinct().toList();
                goals.put(name, new Goal(racks, returnAfterMs, false));
            }
        });
        return goals;
    }

    private List<Step> steps(ClusterReader.Snapshot snapshot, DegradePlan.Result plan, SortedMap<String, Goal> goals,
                             long nowMs) throws InterruptedException {
        if (goals.isEmpty()) {
            return List.of();
        }
        if (snapshot.view().level() == 1) {
            log.add("skip", "", "leaders are not moved at rackspan.version 1");
            return List.of();
        }
        Set<Integer> drained = DrainMarks.in(snapshot.clusterDefaults());
        if (!drained.isEmpty()) {
            log.add("skip", "", "an operator has drained " + Outage.nodes("broker", drained)
                + ", so the leader rules leave those partitions alone");
        }
        snapshot.reassigning().stream().filter(id -> goals.containsKey(id.topic()))
            .forEach(id -> log.add("skip", id.toString(), DrainPlan.Blocker.REASSIGNING.text));
        plan.staying().forEach(id -> log.add("skip", id.toString(),
            "the policy's site has too few running replicas to accept writes, so the leader stays"));
        Set<TopicPartition> frozen = new HashSet<>(snapshot.reassigning());
        frozen.addAll(plan.staying());
        frozen.addAll(withEarlyWrites(snapshot.view(), plan.sites()));
        Set<Integer> demoted = Demotions.in(snapshot.view(), goals.keySet());
        demoted.removeAll(drained);
        demoted.forEach(broker -> log.add("skip", "",
            "broker " + broker + " is last in its replica lists, so it counts as demoted and gets no leaders"));
        return leaders.steps(snapshot.view(), goals, frozen, drained, demoted, nowMs);
    }

    /** The partitions whose move across the cut could discard records. Only an operator may decide that. */
    private Set<TopicPartition> withEarlyWrites(ClusterView view, Map<String, String> sites)
            throws InterruptedException {
        Optional<HeldFailover> held = sites.isEmpty() ? Optional.empty() : holds.read();
        Set<TopicPartition> found = new HashSet<>();
        sites.forEach((topic, site) -> view.topics().get(topic).partitions().stream()
            .filter(partition -> partition.leader() >= 0 && !site.equals(view.rackOf(partition.leader())))
            .filter(partition -> held.isEmpty() || held.get().brokers().stream()
                .anyMatch(broker -> broker.id() == partition.leader() && broker.mayHaveEarlyWrites(topic)))
            .forEach(partition -> found.add(new TopicPartition(topic, partition.index()))));
        found.forEach(id -> log.add("skip", id.toString(),
            "its leader may have records with acks=0 or acks=1 that have not crossed the cut, so it stays"));
        return found;
    }

    private void change(List<Decision> decisions) throws ExecutionException, InterruptedException {
        for (Decision decision : decisions) {
            log.add(decision.action().name().toLowerCase(Locale.ROOT).replace('_', '-'), decision.topic().name(),
                decision.reason());
        }
        log.flush();
        List<Decision> changes = decisions.stream().filter(each -> each.action().isChange()).toList();
        if (!dryRun && !changes.isEmpty()) {
            Map<String, String> failures = degrader.apply(changes);
            failures.forEach(this::failed);
            changes.stream().filter(each -> !failures.containsKey(each.topic().name()))
                .forEach(each -> metrics.changed(each.action()));
        }
    }

    /** Returns the reason for each move that failed. No failure ends the pass, because a degrade may follow. */
    private Map<TopicPartition, String> move(ClusterView view, List<Step> steps, String why)
            throws InterruptedException {
        steps.forEach(step -> log.add(step.elect() ? "move" : "reorder", step.id().toString(),
            Outage.racks(List.of(view.rackOf(step.wanted().get(0)))) + " " + why));
        log.flush();
        if (dryRun || steps.isEmpty()) {
            return Map.of();
        }
        Map<TopicPartition, String> failures = new HashMap<>();
        try {
            Drain.Reordering result = cluster.reorder(steps.stream().filter(Step::reorders).toList());
            failures.putAll(result.rejected());
            cluster.elect(result.electable(steps).stream().map(Step::id).collect(Collectors.toSet()))
                .forEach((id, reason) -> failures.put(id, reason.text));
        } catch (ExecutionException e) {
            String reason = e.getCause() instanceof AuthorizationException ? NEEDS_ALTER : Failures.describe(e);
            steps.forEach(step -> failures.put(step.id(), reason));
        }
        failures.forEach((id, reason) -> failed(id.toString(), reason));
        metrics.moved(steps.stream().filter(step -> step.elect() && !failures.containsKey(step.id())).count());
        return failures;
    }

    private void failed(String subject, String reason) {
        hasFailed = true;
        log.add(DecisionLog.FAILED, subject, reason);
    }
}
