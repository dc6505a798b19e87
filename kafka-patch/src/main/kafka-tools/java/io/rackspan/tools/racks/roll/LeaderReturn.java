// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Failures;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.utils.Time;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/**
 * Gives restarted brokers their leaders back, so that the next restart interrupts only its own share of the
 * partitions. It elects preferred leaders and changes no assignment. A failure never stops the roll.
 */
final class LeaderReturn {

    /** Allows several attempts of a leader to hand over. */
    static final long LIMIT_MS = 30_000;

    private static final long RETRY_MS = 500;

    /** Below 100, so that a topic that was created after a demotion does not end it. */
    private static final int DEMOTED_PERCENT = 90;

    private final RollCluster cluster;
    private final Progress progress;
    private final Time time;
    private int notReturned;
    private boolean isForbidden;

    LeaderReturn(RollCluster cluster, Progress progress, Time time) {
        this.cluster = cluster;
        this.progress = progress;
        this.time = time;
    }

    /** The number of leaders that this run has failed to return. */
    int notReturned() {
        return notReturned;
    }

    /** Returns when a reading shows the new leaders, so that the next step is chosen with them. */
    void to(Collection<Integer> restarted, Observation first) throws InterruptedException, UsageException {
        Set<TopicPartition> open = displaced(first.view(), restarted);
        Set<TopicPartition> elected = new HashSet<>();
        long deadlineMs = time.hiResClockMs() + LIMIT_MS;
        String cause = "";
        while (!open.isEmpty() && time.hiResClockMs() < deadlineMs) {
            try {
                Observation now = cluster.read();
                Set<Integer> brokers = new HashSet<>(restarted);
                brokers.removeAll(cluster.drained());
                open = displaced(now.view(), brokers);
                if (open.isEmpty() || isForbidden) {
                    break;
                }
                // Behind a cut link, the ISR is outdated and an election could move leaders to the wrong side.
                cause = now.silent().isEmpty() ? "The elections did not succeed." : "A broker does not respond.";
                if (now.silent().isEmpty()) {
                    cluster.elect(open);
                    elected.addAll(open);
                }
            } catch (ExecutionException | KafkaException e) {
                isForbidden = e instanceof AuthorizationException || e.getCause() instanceof AuthorizationException;
                cause = isForbidden ? "Elections need ALTER on the cluster." : Failures.describe(e);
                if (isForbidden) {
                    break;
                }
            }
            progress.waiting("The leaders of " + Report.count(open.size(), "partition") + " are returning.");
            time.sleep(RETRY_MS);
        }
        elected.removeAll(open);
        notReturned += open.size();
        if (!elected.isEmpty()) {
            progress.event("Returned " + Report.count(elected.size(), "leader") + ".");
        }
        if (!open.isEmpty() && !cause.isEmpty()) {
            progress.event("Continuing without the return of " + Report.count(open.size(), "leader") + ". " + cause);
        }
    }

    /** The partitions that prefer one of these brokers, and that it should lead now but does not. */
    private static Set<TopicPartition> displaced(ClusterView view, Collection<Integer> brokers) {
        List<Integer> wanted = view.ableToStore(brokers).stream().filter(id -> !isDemoted(view, id)).toList();
        Set<TopicPartition> found = new HashSet<>();
        for (Topic topic : view.topics().values()) {
            for (Partition partition : topic.partitions()) {
                int preferred = partition.replicas().get(0);
                if (wanted.contains(preferred) && partition.leader() != preferred && partition.adding().isEmpty()
                        && partition.isr().contains(preferred)) {
                    found.add(new TopicPartition(topic.name(), partition.index()));
                }
            }
        }
        return found;
    }

    /** A balancer leaves no mark of a demotion. It moves the broker to the end of each replica list. */
    private static boolean isDemoted(ClusterView view, int broker) {
        List<List<Integer>> lists = view.topics().values().stream().flatMap(topic -> topic.partitions().stream())
            .map(Partition::replicas).filter(replicas -> replicas.size() > 1 && replicas.contains(broker)).toList();
        long last = lists.stream().filter(replicas -> replicas.get(replicas.size() - 1) == broker).count();
        return 100 * last >= (long) DEMOTED_PERCENT * lists.size();
    }
}
