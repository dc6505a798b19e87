// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.drain.DrainPlan.Blocker;
import io.rackspan.tools.racks.drain.DrainPlan.Step;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Carries out a {@link DrainPlan} in rounds. Each round reads the cluster again and does only the remaining work, and
 * original replica orders are saved before they are changed. So a run can be interrupted anywhere and repeated.
 */
public final class Drain {

    /** Rounds of changes after which a partition that still has the wrong leader is reported. */
    private static final int ATTEMPTS = 8;

    /** The operations that a drain needs. */
    public interface Cluster {
        ClusterView read() throws ExecutionException, InterruptedException, UsageException;

        Set<TopicPartition> reassigning() throws ExecutionException, InterruptedException;

        /** False if the last reading may lack topics because of the user's permissions. */
        default boolean seesAllTopics() {
            return true;
        }

        /** Applies the new orders, except to partitions whose replicas have changed since they were read. */
        Reordering reorder(List<Step> steps) throws ExecutionException, InterruptedException;

        /** Elects the preferred leaders and returns the partitions for which that failed, with the reason. */
        Map<TopicPartition, Blocker> elect(Set<TopicPartition> partitions)
            throws ExecutionException, InterruptedException;

        /** Records in the cluster that these brokers are drained, or no longer are. */
        void mark(Set<Integer> brokers, boolean isDrained, boolean isForced) throws InterruptedException;

        /** Gives brokers time to apply a change. */
        void pause() throws InterruptedException;
    }

    /** The partitions that have their new order, and the controller's reason for each rejection. */
    public record Reordering(Set<TopicPartition> applied, Map<TopicPartition, String> rejected) {

        /** The steps that are ready for their election. Without its new order, it would choose the old leader. */
        public List<Step> electable(List<Step> steps) {
            return steps.stream().filter(step -> step.elect() && (!step.reorders() || applied.contains(step.id())))
                .toList();
        }
    }

    record Blocked(String topic, int partition, int leader, Blocker reason, String text) { }

    record Moved(String topic, int partition, int from, int to) { }

    /** What a run did, or what a dry run would do. */
    public record Result(List<Moved> moved, int reordered, List<Blocked> blocked) { }

    private final Cluster cluster;
    private final DrainState state;
    private final boolean undo;
    private final Set<Integer> named;
    private final DrainPlan plan;
    private final Map<TopicPartition, Moved> moved = new LinkedHashMap<>();
    private final Set<TopicPartition> reordered = new HashSet<>();
    private Map<TopicPartition, Blocker> failed = Map.of();

    /** @param named the brokers to drain or to restore; empty with {@code undo} restores all */
    Drain(Cluster cluster, DrainState state, boolean undo, Set<Integer> named) {
        this.cluster = cluster;
        this.state = state;
        this.undo = undo;
        this.named = named;
        this.plan = new DrainPlan(state, undo, named);
        if (!undo) {
            state.drained().addAll(named);
        } else {
            state.drained().removeIf(broker -> named.isEmpty() || named.contains(broker));
        }
    }

    public Result dryRun() throws ExecutionException, InterruptedException, UsageException {
        List<Step> steps = plan.steps(cluster.read(), cluster.reassigning());
        return new Result(steps.stream().filter(Step::elect).map(Drain::moved).toList(),
            (int) steps.stream().filter(Step::reorders).count(),
            steps.stream().filter(step -> step.blocker() != null).map(this::blocked).toList());
    }

    /**
     * @param waitMs   how long to wait for partitions that are blocked for a temporary reason
     * @param isForced true if the named brokers may lose records that they have acknowledged early
     */
    Result run(Path file, long waitMs, boolean isForced)
            throws ExecutionException, InterruptedException, UsageException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        state.write(file);
        if (!undo) {
            cluster.mark(named, true, isForced);
        }
        int attempts = 0;
        while (true) {
            ClusterView view = cluster.read();
            List<Step> steps = plan.steps(view, cluster.reassigning());
            List<Step> actions = steps.stream().filter(Step::acts).toList();
            boolean mayWait = System.nanoTime() - deadline < 0;
            // The controller has waited for such records already, and each attempt stalls the leader's early writes.
            boolean isRefused = actions.stream().allMatch(step -> failed.get(step.id()) == Blocker.UNREPLICATED);
            if (!actions.isEmpty() && (attempts++ < ATTEMPTS && !isRefused || mayWait)) {
                act(actions, file);
            } else if (!mayWait || steps.stream().noneMatch(step -> step.blocker().isTemporary)) {
                if (undo) {
                    cluster.mark(named.isEmpty() ? view.brokers().keySet() : named, false, false);
                }
                return finish(view, steps, file);
            }
            cluster.pause();
        }
    }

    private void act(List<Step> steps, Path file) throws ExecutionException, InterruptedException, UsageException {
        List<Step> orders = steps.stream().filter(Step::reorders).toList();
        List<Step> unsaved = orders.stream().filter(step -> !state.hasOriginal(step.id(), step.current())).toList();
        if (!unsaved.isEmpty()) {
            unsaved.forEach(step -> state.original().put(step.id(), step.current()));
            state.write(file);
        }
        Reordering result = cluster.reorder(orders);
        reordered.addAll(result.applied);
        result.rejected.forEach(plan::rejected);
        List<Step> elections = result.electable(steps);
        failed = cluster.elect(new HashSet<>(elections.stream().map(Step::id).toList()));
        for (Step step : elections) {
            moved.put(step.id(), moved(step));
            if (failed.get(step.id()) == Blocker.NOT_ELECTED) {
                plan.electionFailed(step);
            }
        }
    }

    private Result finish(ClusterView view, List<Step> open, Path file) throws UsageException {
        Set<TopicPartition> unfinished = new HashSet<>(open.stream().map(Step::id).toList());
        if (undo) {
            state.original().entrySet().removeIf(entry -> !unfinished.contains(entry.getKey())
                && (cluster.seesAllTopics() || view.topics().containsKey(entry.getKey().topic()))
                && Collections.disjoint(entry.getValue(), state.drained())
                && (named.isEmpty() || !Collections.disjoint(entry.getValue(), named)));
            state.write(file);
        }
        List<Moved> done = new ArrayList<>();
        moved.forEach((id, move) -> {
            ClusterView.Topic topic = view.topics().get(id.topic());
            if (topic != null && id.partition() < topic.partitions().size() && !unfinished.contains(id)) {
                done.add(new Moved(move.topic, move.partition, move.from,
                    topic.partitions().get(id.partition()).leader()));
            }
        });
        return new Result(done, reordered.size(), open.stream().map(this::blocked).toList());
    }

    private static Moved moved(Step step) {
        return new Moved(step.id().topic(), step.id().partition(), step.leader(), step.wanted().get(0));
    }

    private Blocked blocked(Step step) {
        Blocker reason = step.blocker() == null ? failed.getOrDefault(step.id(), Blocker.NOT_ELECTED) : step.blocker();
        String text = reason == Blocker.REJECTED ? reason.text + ": " + plan.rejection(step.id()) : reason.text;
        return new Blocked(step.id().topic(), step.id().partition(), step.leader(), reason, text);
    }
}
