// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.LeaderRule;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Quorum;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.CommitLogs;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.LeaderRule.Refusal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.stream.Stream;

/** Finds what would suffer from a clean shutdown of brokers: what works now and would not, and what waits for replicas already. */
public final class StopCheck {

    /**
     * One obstacle.
     *
     * @param topic     its topic, or null for the controllers' quorum
     * @param partition its partition, or -1
     * @param answer    NO, or UNKNOWN where it could not be known
     * @param reason    what would happen
     * @param waitFor   the replicas that have to be in sync before, or the voters that have to be back; empty if waiting does not help
     */
    public record Obstacle(String topic, int partition, Verdict answer, String reason, List<Integer> waitFor) { }

    static final String LAST_COPY =
        "there is no leader, and these brokers may have the last copy of acknowledged records; keep their disks";

    private StopCheck() {
    }

    static Verdict verdict(List<Obstacle> obstacles) {
        return obstacles.stream().map(Obstacle::answer).reduce(Verdict.YES, Verdict::and);
    }

    public static List<Obstacle> obstacles(ClusterView view, Loss loss) {
        List<Obstacle> found = new ArrayList<>();
        Verdict quorum = Quorum.after(view, loss);
        if (quorum != Verdict.YES)
            found.add(new Obstacle(null, -1, quorum, quorum == Verdict.NO ? "the controllers would lose their quorum" :
                "the controllers may lose their quorum: the racks of controllers " + Quorum.unknownRacks(view) + " are unknown", Quorum.waitFor(view, loss)));
        for (Topic topic : view.topics().values())
            for (Partition partition : topic.partitions())
                if (!Collections.disjoint(partition.replicas(), loss.brokers()))
                    add(found, view, topic, partition, loss);
        addCommitLogs(found, view, loss);
        return found;
    }

    /** The partitions of internal topics that accept the commits on some topic now, and would reject them. */
    private static void addCommitLogs(List<Obstacle> found, ClusterView view, Loss loss) {
        CommitLogs logs = new CommitLogs(view, loss.brokers());
        NavigableSet<Integer> inForce = logs.racksInForce();
        for (CommitLogs.Shortage shortage : logs.shortages()) {
            Integer next = inForce.higher(shortage.inSync());
            int required = next == null ? 0 : Math.min(next, logs.required(shortage.log()));
            Partition partition = shortage.partition();
            // If the topic itself requires those racks, its writes are an obstacle already.
            if (required <= view.settings(shortage.log()).minRacks() || required > view.span(partition.isr()))
                continue;
            List<Integer> rest = partition.replicas().stream().filter(id -> !loss.has(id)).toList();
            boolean waitHelps = view.span(rest) >= required;
            found.add(new Obstacle(shortage.log().name(), partition.index(), Verdict.NO,
                "commits on topics that require " + required + " racks would be rejected",
                rest.stream().filter(id -> waitHelps && !partition.isr().contains(id)).toList()));
        }
    }

    /**
     * The partitions that may lose records if the brokers do not return with their disks, whether or not they run now.
     * Only a leader shows that another replica is complete: one that is down may have lost its data meanwhile.
     */
    static List<Obstacle> lastCopies(ClusterView view, Loss loss) {
        return view.topics().values().stream().flatMap(topic -> topic.partitions().stream()
            .filter(partition -> partition.leader() < 0 && awaited(view, partition).stream().anyMatch(loss::has))
            .map(partition -> new Obstacle(topic.name(), partition.index(), Verdict.NO, LAST_COPY, List.of()))).toList();
    }

    /** The replicas that are known to be complete, or all if there is none or their logs are being compared. */
    private static List<Integer> awaited(ClusterView view, Partition partition) {
        List<Integer> complete = Stream.of(partition.isr(), partition.elr(), partition.electable().members())
            .flatMap(List::stream).filter(view.brokers()::containsKey).toList();
        return complete.isEmpty() || partition.recovery() != null ? partition.replicas() : complete;
    }

    /** A lost quorum is an obstacle of its own: the others are those that a quorum leaves. */
    private static void add(List<Obstacle> found, ClusterView view, Topic topic, Partition partition, Loss loss) {
        if (partition.recovery() != null && partition.replicas().stream().anyMatch(replica -> loss.has(replica) && view.isAlive(replica))) {
            found.add(new Obstacle(topic.name(), partition.index(), Verdict.NO,
                "there is no leader, and the recovery needs the logs of these brokers; see kafka-racks.sh recover",
                partition.recovery().awaited().stream().filter(replica -> !loss.has(replica)).toList()));
            return;
        }
        // Writes are rejected already, and stopping a leader that is cut off from the other racks is the cure
        if (Predictor.mayResumeAfter(view, topic, partition, loss))
            return;
        Prediction now = Predictor.now(view, topic, partition);
        Prediction then = Predictor.predict(view, topic, partition, loss, Verdict.YES);
        Verdict answer = answer(now, then, !Collections.disjoint(partition.isr(), loss.brokers()));
        if (answer != Verdict.YES)
            found.add(new Obstacle(topic.name(), partition.index(), answer, then.reason() + advice(partition, loss), waitFor(view, topic, partition, loss)));
        else
            addBlockedDisks(found, view, topic, partition, loss);
    }

    /** A replica on a full or hung disk stays in the ISR of an idle partition, but cannot store the next write. */
    private static void addBlockedDisks(List<Obstacle> found, ClusterView view, Topic topic, Partition partition,
                                        Loss loss) {
        List<Integer> able = view.ableToStore(partition.isr());
        List<Integer> blocked = partition.isr().stream()
            .filter(replica -> view.isAlive(replica) && !able.contains(replica) && !loss.has(replica)).toList();
        if (blocked.isEmpty()) {
            return;
        }
        LeaderRule rule = new LeaderRule(view, topic, partition);
        List<Integer> left = able.stream().filter(replica -> !loss.has(replica)).toList();
        if (rule.refusal(able) == null && rule.refusal(left) != null) {
            found.add(new Obstacle(topic.name(), partition.index(), Verdict.NO,
                "writes would depend on a broker with a full or hung disk; see kafka-racks.sh status", blocked));
        }
    }

    /** What helps where all members of an electable set would go at once. */
    private static String advice(Partition partition, Loss loss) {
        boolean allGo = !partition.electable().isEmpty() && partition.electable().members().stream().allMatch(member -> loss.has(member) || !partition.electable().mayLead(member));
        boolean othersStay = partition.isr().stream().anyMatch(replica -> !loss.has(replica));
        return allGo && othersStay ? "; stop the brokers one at a time, so that the leader can choose other members" : "";
    }

    /** A write that is refused whatever is in sync is no obstacle: it is refused now, and no less afterwards. */
    private static Verdict answer(Prediction now, Prediction then, boolean inSync) {
        Verdict reads = now.readable() == Verdict.NO ? Verdict.YES : then.readable().and(then.electable());
        boolean refusedForGood = now.refusal() == Refusal.INCONSISTENT_REPLICA_CONFIGURATION;
        boolean concerns = now.writable() != Verdict.NO || inSync && !refusedForGood;
        return concerns ? reads.and(then.writable()) : reads;
    }

    /** The replicas that are not in sync, if the brokers could be stopped with all of them in sync; else none. */
    private static List<Integer> waitFor(ClusterView view, Topic topic, Partition partition, Loss loss) {
        List<Integer> missing = partition.replicas().stream().filter(replica -> !partition.isr().contains(replica) && !loss.has(replica)).toList();
        List<Integer> rest = partition.replicas().stream().filter(replica -> !loss.has(replica)).toList();
        boolean helps = !missing.isEmpty() && new LeaderRule(view, topic, partition).refusal(rest) == null;
        return helps ? missing : List.of();
    }
}
