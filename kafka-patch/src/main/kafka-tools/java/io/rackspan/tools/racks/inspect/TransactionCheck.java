// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.inspect.TransactionCluster.Open;

import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/**
 * Finds the transactions that block readers and will not end by themselves. Two offsets of each partition show where
 * readers wait at all. Only those partitions are asked for their producers, and the coordinators only for these.
 */
final class TransactionCheck {

    static final String UNCHECKED = "unchecked-transactions";

    /** The time that a coordinator gets after a timeout, as in Kafka's metric of late transactions. */
    static final long GRACE_MS = 300_000;

    /** Most transactions end within this time, and a new coordinator begins to load. */
    private static final long PAUSE_MS = 1_000;

    private static final String PERMISSIONS =
        "Allow this user READ on the topics and DESCRIBE on all transactional ids.";

    private final TransactionCluster cluster;
    private final Output output;
    private final Time time;
    private final long nowMs;

    /** @param nowMs the time of the active controller, because the clock of this host may be wrong */
    TransactionCheck(TransactionCluster cluster, Output output, Time time, long nowMs) {
        this.cluster = cluster;
        this.output = output;
        this.time = time;
        this.nowMs = nowMs;
    }

    /** Warns of everything that it cannot decide. */
    StuckTransactions run(ClusterView view, Collection<Topic> topics) throws InterruptedException {
        try {
            Map<TopicPartition, Long> blocked = blocked(working(view, topics));
            return blocked.isEmpty() ? StuckTransactions.NONE : explain(blocked);
        } catch (ExecutionException | KafkaException e) {
            output.warn(UNCHECKED, "The search for hanging transactions has failed. " + Failures.describe(e));
            return new StuckTransactions(List.of(), List.of(), false);
        }
    }

    /** The other partitions are reported already. They can store no marker, and their leaders may not respond. */
    private Set<TopicPartition> working(ClusterView view, Collection<Topic> topics) {
        return topics.stream().flatMap(topic -> topic.partitions().stream()
            .filter(partition -> Collections.disjoint(partition.isr(), output.reach().silent())
                && Predictor.now(view, topic, partition).writable() == Verdict.YES)
            .map(partition -> new TopicPartition(topic.name(), partition.index()))).collect(Collectors.toSet());
    }

    /** The last stable offsets that are below the high watermark and do not advance. */
    private Map<TopicPartition, Long> blocked(Set<TopicPartition> partitions)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, Long> watermarks = cluster.ends(partitions, IsolationLevel.READ_UNCOMMITTED);
        Map<TopicPartition, Long> stable = cluster.ends(watermarks.keySet(), IsolationLevel.READ_COMMITTED);
        stable.entrySet().removeIf(entry -> entry.getValue() >= watermarks.get(entry.getKey()));
        if (!stable.isEmpty()) {
            time.sleep(PAUSE_MS);
            stable.entrySet().retainAll(cluster.ends(stable.keySet(), IsolationLevel.READ_COMMITTED).entrySet());
        }
        return stable;
    }

    private StuckTransactions explain(Map<TopicPartition, Long> blocked)
            throws ExecutionException, InterruptedException {
        Set<TopicPartition> undecided = new HashSet<>(blocked.keySet());
        String cause = PERMISSIONS;
        List<Open> hanging = List.of();
        List<Open> overdue = List.of();
        try {
            Set<TopicPartition> readable = cluster.readable(blocked.keySet());
            List<Open> all = cluster.open(readable);
            List<Open> suspects = unexplained(all, coordinated(all));
            if (!suspects.isEmpty()) {
                time.sleep(PAUSE_MS);
            }
            Map<Long, TransactionDescription> known = coordinated(suspects);
            // A coordinator forgets a partition after its marker, so the partition must be asked last.
            Set<Open> stillOpen = Set.copyOf(cluster.open(partitions(suspects)));
            List<Open> stuck = unexplained(suspects, known).stream().filter(stillOpen::contains).toList();
            List<Open> unlisted = stuck.stream().filter(open -> !known.containsKey(open.producerId())).toList();
            Set<Open> hidden = !unlisted.isEmpty() && cluster.mayHideProducers() ? Set.copyOf(unlisted) : Set.of();
            overdue = stuck.stream().filter(open -> isOwned(open, known)).toList();
            hanging = stuck.stream().filter(open -> !isOwned(open, known) && !hidden.contains(open)).toList();
            undecided.removeAll(readable);
            undecided.addAll(partitions(hidden));
        } catch (ExecutionException | KafkaException e) {
            cause = Failures.describe(e);
        }
        return new StuckTransactions(hanging, overdue, undecided.isEmpty() || areRecent(undecided, blocked, cause));
    }

    private Map<Long, TransactionDescription> coordinated(List<Open> open)
            throws ExecutionException, InterruptedException {
        return open.isEmpty() ? Map.of()
            : cluster.coordinated(open.stream().map(Open::producerId).collect(Collectors.toSet()));
    }

    /** Leaves out the transactions that their coordinators will end in time. */
    private List<Open> unexplained(List<Open> open, Map<Long, TransactionDescription> known) {
        return open.stream().filter(each -> !isOwned(each, known) || isOverdue(known.get(each.producerId())))
            .sorted(Comparator.comparing((Open each) -> each.partition().topic())
                .thenComparing(each -> each.partition().partition()).thenComparing(Open::startOffset)).toList();
    }

    private static boolean isOwned(Open open, Map<Long, TransactionDescription> known) {
        TransactionDescription transaction = known.get(open.producerId());
        return transaction != null && transaction.topicPartitions().contains(open.partition());
    }

    private boolean isOverdue(TransactionDescription transaction) {
        long ageMs = nowMs - transaction.transactionStartTimeMs().orElse(nowMs);
        return ageMs > transaction.transactionTimeoutMs() + GRACE_MS;
    }

    /** Warns of undecided partitions, and returns true if none has waited longer than a legal transaction can last. */
    private boolean areRecent(Set<TopicPartition> undecided, Map<TopicPartition, Long> blocked, String cause)
            throws ExecutionException, InterruptedException {
        long sinceMs = Math.max(0, nowMs - cluster.maxTimeoutMs() - GRACE_MS);
        List<TopicPartition> old = cluster.offsetsSince(undecided, sinceMs).entrySet().stream()
            .filter(first -> first.getValue() < 0 || first.getValue() > blocked.get(first.getKey()))
            .map(Map.Entry::getKey).toList();
        output.warn(UNCHECKED, (old.isEmpty() ? "Recent transactions in " + names(undecided) + " were not checked. "
            : "A transaction may hang in " + names(old) + ", where readers wait behind old records. ") + cause);
        return old.isEmpty();
    }

    private static String names(Collection<TopicPartition> partitions) {
        return Report.some(partitions.stream().map(TopicPartition::toString).sorted().toList());
    }

    private static Set<TopicPartition> partitions(Collection<Open> open) {
        return open.stream().map(Open::partition).collect(Collectors.toSet());
    }
}
