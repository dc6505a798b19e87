// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.inspect.StopCheck.Obstacle;
import io.rackspan.tools.racks.roll.RollCluster.Port;
import io.rackspan.tools.racks.roll.RollFailure.Kind;
import io.rackspan.tools.racks.roll.RollPlan.Step;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.utils.Time;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;

/** Restarts the nodes step by step. Each step is chosen from a new reading, so the roll follows a changing cluster. */
final class Roll {

    /** Longer than {@link Observation#CAUGHT_UP_MS}, so that no fetch from before the stop counts as one after it. */
    static final long SETTLE_MS = 3_000;

    /** A node that is down at the start gets this long, because a busy controller can miss a few fetches. */
    private static final long START_MS = 5_000;
    private static final long READ_MS = 500;
    private static final long WATCH_MS = 200;

    /** Returns null if the wait is over, and otherwise the failure to report if the time runs out. */
    private interface Condition {
        RollFailure unmet() throws RollFailure;
    }

    private final RollCluster cluster;
    private final RestartCommand command;
    private final RollState state;
    private final RollOptions options;
    private final Progress progress;
    private final Time time;
    private final LeaderReturn leaders;
    private final List<Step> steps = new ArrayList<>();
    private Observation now;
    private Step next;
    private Long backSinceMs;

    Roll(RollCluster cluster, RestartCommand command, RollState state, RollOptions options, Progress progress,
         Time time) {
        this.cluster = cluster;
        this.command = command;
        this.state = state;
        this.options = options;
        this.progress = progress;
        this.time = time;
        leaders = new LeaderReturn(cluster, progress, time);
    }

    int leadersNotReturned() {
        return leaders.notReturned();
    }

    /** The steps that this run has begun, or in a dry run would take. */
    List<Step> steps() {
        return steps;
    }

    /** The nodes that are neither finished nor skipped. */
    List<Integer> remaining() {
        return Target.ids(plan().pending(state.finished())).stream().sorted().toList();
    }

    void run(Observation first) throws RollFailure, InterruptedException, UsageException, IOException {
        now = first;
        if (!options.dryRun()) { // An earlier run may have ended while its nodes were catching up.
            awaitRecovery(Map.of());
        }
        if (unavailable() != null) {
            await(START_MS, this::unavailable);
        }
        refuseLastingObstacles(plan().pending(done()));
        if (options.dryRun()) {
            steps.addAll(plan().steps(done(), state.started()));
            return;
        }
        while (!plan().pending(done()).isEmpty()) {
            await(options.patience().toMillis(), this::chooseStep);
            if (next != null) {
                take(next);
            }
        }
        // The last restart must not hide that an earlier node has failed since.
        await(options.patience().toMillis(), this::unavailable);
        state.delete();
    }

    private RollPlan plan() {
        return new RollPlan(now, options);
    }

    /** The nodes that need no further command. */
    private Set<Integer> done() {
        Set<Integer> done = new TreeSet<>(state.finished());
        done.addAll(state.restarted());
        return done;
    }

    /** Requires all topics to be visible, and all nodes to run that are not skipped or in the middle of a restart. */
    private RollFailure unavailable() throws RollFailure {
        RollFailure hidden = new RollFailure(Kind.HIDDEN_TOPICS, List.of(),
            "A restart could stop topics that this user cannot check.");
        if (!now.access().unreadable().isEmpty()) {
            throw hidden;
        }
        List<Member> down = now.members().values().stream().filter(member -> now.trouble(member.id()) != null)
            .filter(member -> !state.started().contains(member.id()) && !state.restarted().contains(member.id()))
            // A broker behind a cut link is still in its ISRs, so every prediction would count on it.
            .filter(member -> !options.skipped().contains(member.id()) || now.silent().contains(member.id())).toList();
        if (!down.isEmpty()) {
            return new RollFailure(Kind.NOT_RUNNING, down.stream().map(Member::id).toList(),
                sentence(down.stream().map(member -> member + " " + now.trouble(member.id())).toList()));
        }
        return now.access().isComplete() ? null : hidden;
    }

    private void refuseLastingObstacles(List<Target> targets) throws RollFailure {
        List<Target> blocked = new ArrayList<>();
        List<Obstacle> obstacles = new ArrayList<>();
        for (Target target : targets) {
            if (obstacles.addAll(plan().lastingObstacles(target))) {
                blocked.add(target);
            }
        }
        if (!blocked.isEmpty()) {
            throw new RollFailure(Kind.UNSAFE, Target.ids(blocked), "It is not OK to stop " + Report.some(blocked)
                + ", and waiting does not help.", obstacles.stream().distinct().toList());
        }
    }

    private RollFailure chooseStep() throws RollFailure {
        RollFailure unavailable = unavailable();
        List<Target> pending = plan().pending(done());
        next = unavailable != null || pending.isEmpty() ? null : plan().next(pending, state.started());
        if (next == null || next.obstacles().isEmpty()) {
            return unavailable;
        }
        refuseLastingObstacles(next.targets());
        SortedSet<Integer> awaited = new TreeSet<>();
        next.obstacles().forEach(obstacle -> awaited.addAll(obstacle.waitFor()));
        return new RollFailure(Kind.UNSAFE, Target.ids(next.targets()), "It is not OK to stop " + next
            + (awaited.isEmpty() ? " yet." : " before the nodes " + awaited + " have caught up."), next.obstacles());
    }

    private void take(Step step) throws RollFailure, InterruptedException, UsageException {
        List<Member> members = step.targets().stream().flatMap(target -> target.members().stream()).toList();
        Map<Integer, Port> ports = cluster.watch(members);
        try {
            Map<Integer, StopEvidence> evidence = new HashMap<>();
            ports.forEach((id, port) -> evidence.put(id, new StopEvidence(id, port, now)));
            state.markStarted(evidence.keySet(), now);
            steps.add(step);
            progress.event("Restarting " + step + ".");
            members.stream().filter(member -> !ports.get(member.id()).wasOpen() && now.trouble(member.id()) == null)
                .forEach(member -> progress.event("This host cannot connect to " + member
                    + ", so a gap in its metadata fetches counts as its restart."));
            runCommands(step, evidence);
            awaitRecovery(evidence);
        } finally {
            ports.values().forEach(Port::close);
        }
    }

    /** After a failure the other commands of the step may finish, so that no node is left half restarted. */
    private void runCommands(Step step, Map<Integer, StopEvidence> evidence)
            throws RollFailure, InterruptedException, UsageException {
        List<Restart> open = new ArrayList<>();
        List<RollFailure> failures = new ArrayList<>();
        for (Target target : step.targets()) {
            try {
                open.add(new Restart(target, command.start(target), evidence, options, time));
            } catch (IOException e) {
                failures.add(new RollFailure(Kind.COMMAND_FAILED, target.ids(),
                    "The command for " + target + " cannot be started: " + Failures.describe(e)));
                break;
            }
        }
        while (!open.isEmpty()) {
            time.sleep(WATCH_MS);
            cluster.fetches().ifPresent(fetches -> evidence.values().forEach(each -> each.add(fetches)));
            for (Restart restart : List.copyOf(open)) {
                try {
                    String reason = restart.poll();
                    if (reason != null) {
                        progress.waiting(reason);
                        continue;
                    }
                    state.markRestarted(restart.target().ids());
                    progress.event("The command has succeeded and has stopped " + restart.target() + ".");
                } catch (RollFailure failure) {
                    progress.event(failure.getMessage());
                    failures.add(failure);
                }
                open.remove(restart);
            }
        }
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
    }

    /** Waits until the restarted nodes have been back for {@link #SETTLE_MS}, and returns their leaders. */
    private void awaitRecovery(Map<Integer, StopEvidence> evidence)
            throws RollFailure, InterruptedException, UsageException {
        List<Integer> ids = state.restarted().stream().filter(id -> !options.skipped().contains(id)).toList();
        if (ids.isEmpty()) {
            return;
        }
        backSinceMs = null;
        await(options.patience().toMillis() + SETTLE_MS, () -> {
            List<Integer> late = ids.stream().filter(id -> lateness(id, evidence.get(id)) != null).toList();
            if (!late.isEmpty()) {
                backSinceMs = null;
                return new RollFailure(Kind.NOT_BACK, late,
                    sentence(late.stream().map(id -> name(id) + " " + lateness(id, evidence.get(id))).toList()));
            }
            backSinceMs = backSinceMs == null ? time.hiResClockMs() : backSinceMs;
            return time.hiResClockMs() - backSinceMs >= SETTLE_MS ? null
                : new RollFailure(Kind.NOT_BACK, ids, "The restarted nodes have only just caught up.");
        });
        leaders.to(ids, now); // A roll that is interrupted here repeats this when it resumes.
        state.markFinished(ids);
        progress.event("Back in sync: " + String.join(", ", ids.stream().map(this::name).toList()) + ". "
            + Report.count(remaining().size(), "node") + " left.");
    }

    /** Why a restarted node is not back, as the end of a sentence about it; null if it is. */
    private String lateness(int id, StopEvidence evidence) {
        if (evidence != null && evidence.isPortClosed()) {
            return "has not opened its port";
        }
        if (now.trouble(id) != null) {
            return now.trouble(id);
        }
        SortedSet<String> partitions = now.outOfSync(id);
        partitions.removeAll(state.outOfSyncBefore(id));
        return partitions.isEmpty() ? null : "is not in sync in " + Report.count(partitions.size(), "partition") + " ("
            + Report.some(partitions) + ")";
    }

    /** Reads the cluster until the condition is met. Readings fail while a broker or the active controller restarts. */
    private void await(long limitMs, Condition condition) throws RollFailure, InterruptedException, UsageException {
        long deadlineMs = time.hiResClockMs() + limitMs;
        while (true) {
            RollFailure unmet;
            try {
                now = cluster.read();
                unmet = condition.unmet();
            } catch (ExecutionException | KafkaException e) {
                unmet = new RollFailure(Kind.UNREADABLE, List.of(),
                    "The cluster cannot be read. " + Failures.describe(e));
                Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
                if (cause instanceof AuthenticationException || cause instanceof AuthorizationException) {
                    throw unmet;
                }
            }
            if (unmet == null) {
                return;
            }
            if (time.hiResClockMs() >= deadlineMs) {
                throw unmet;
            }
            progress.waiting(unmet.getMessage());
            time.sleep(READ_MS);
        }
    }

    private String name(int id) {
        return now.members().containsKey(id) ? now.members().get(id).toString() : "node " + id;
    }

    private static String sentence(List<String> clauses) {
        return Report.capitalized(Report.some(clauses)) + ".";
    }
}
