// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.autopilot.LeaderPlan.Goal;
import io.rackspan.tools.racks.drain.DrainPlan.Step;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Remembers the moves of the leader rules, so that an autopilot does not fight another tool. A move counts as undone if
 * the partition needs another although its ISR and its goal are unchanged, which excludes a failover.
 */
final class MoveHistory {

    /** Until then, a reading may predate the move. */
    private static final long APPLIED_MS = 5_000;
    private static final long MEMORY_MS = 3 * Backoff.MAX_MS;

    /** @param atMs the time of the first pass after the move; null until then */
    private record Move(List<Integer> order, Set<Integer> isr, Goal goal, Long atMs, Backoff backoff,
                        boolean isUndone) {

        boolean isInEffect(Step next) {
            return order.equals(next.current()) && order.get(0) == next.leader();
        }
    }

    private final Map<TopicPartition, Move> moves = new HashMap<>();

    /** Forgets the moves for whose reversal there is a reason: a failure, a drain or another goal. */
    void review(ClusterView view, Map<String, Goal> goals, Set<Integer> drained, long nowMs) {
        moves.replaceAll((id, move) ->
            move.atMs != null ? move : new Move(move.order, move.isr, move.goal, nowMs, move.backoff, false));
        moves.entrySet().removeIf(entry -> {
            Move move = entry.getValue();
            return nowMs - move.atMs > MEMORY_MS || !move.goal.equals(goals.get(entry.getKey().topic()))
                || !move.isr.equals(isr(view, entry.getKey())) || !Collections.disjoint(move.order, drained);
        });
    }

    /** True if the last move of the step's partition may just not be visible yet. */
    boolean isPending(Step step, long nowMs) {
        Move move = moves.get(step.id());
        return move != null && !move.isInEffect(step) && nowMs - move.atMs < APPLIED_MS;
    }

    /** The pause for a step that is not {@link #isPending pending}. It starts when a move is first found undone. */
    Backoff backoff(Step step, long nowMs) {
        Move move = moves.computeIfPresent(step.id(), (id, last) -> last.isUndone || last.isInEffect(step) ? last
            : new Move(last.order, last.isr, last.goal, last.atMs, last.backoff.next(nowMs), true));
        return move == null ? Backoff.NONE : move.backoff;
    }

    void add(ClusterView view, Step step, Goal goal) {
        moves.compute(step.id(), (id, last) ->
            new Move(step.wanted(), isr(view, id), goal, null, last == null ? Backoff.NONE : last.backoff, false));
    }

    /** A move that has failed halfway has changed the order, which would look like the undoing of the one before. */
    void forget(Set<TopicPartition> failed) {
        moves.keySet().removeAll(failed);
    }

    void clear() {
        moves.clear();
    }

    private static Set<Integer> isr(ClusterView view, TopicPartition id) {
        Topic topic = view.topics().get(id.topic());
        List<Partition> partitions = topic == null ? List.of() : topic.partitions();
        return id.partition() < partitions.size() ? Set.copyOf(partitions.get(id.partition()).isr()) : Set.of();
    }
}
