// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ElectionNotNeededException;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.recover.ElectionOutcome.Action;
import io.rackspan.tools.racks.recover.LeaderlessPartition.Finding;
import io.rackspan.tools.racks.recover.RecoveryClient.Snapshot;

import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** recover: lists the partitions without a leader and, on request, elects the longest logs. */
public final class RecoverVerb {

    private static final long METADATA_TIMEOUT_MS = 10_000;
    private static final long POLL_MS = 250;

    private final RecoveryClient client;
    private final RecoverOptions options;

    public RecoverVerb(RecoveryClient client, RecoverOptions options) {
        this.client = client;
        this.options = options;
    }

    /** The command line of the verb. */
    public static final class Command implements Verb {

        @Override
        public String name() {
            return "recover";
        }

        @Override
        public String help() {
            return "List partitions without a leader and, on request, elect their most complete logs.";
        }

        @Override
        public void addOptions(ArgumentParser parser) {
            Invocation.addTopicOption(parser);
            RecoverOptions.addTo(parser);
        }

        @Override
        public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
            RecoverOptions options = RecoverOptions.of(call.options());
            RecoveryClient client =
                new AdminRecoveryClient(call.connection(), call.output(), options.topics(), options.partitions());
            return new RecoverVerb(client, options).run(call.output());
        }
    }

    public int run(Output output) throws ExecutionException, InterruptedException, UsageException {
        Snapshot before = client.read();
        List<ElectionOutcome> outcomes =
            LeaderlessPartition.together(before.leaderless()).stream().map(this::plan).toList();
        if (options.changesCluster()) {
            if (options.topics().isEmpty() && !output.access().isComplete()) {
                throw new KafkaException("No leader was elected. " + output.access().describe()
                    + " Or name the topics with --topic");
            }
            outcomes = elect(outcomes);
        }
        Verdict answer = Verdict.of(outcomes.stream().allMatch(ElectionOutcome::hasLeader));
        if (outcomes.isEmpty() && before.warning() != null) {
            answer = Verdict.UNKNOWN;
        }
        if (output.isJson()) {
            output.json(RecoverDocument.of(answer, before, outcomes, options));
        } else {
            new RecoverReport(before, outcomes, options, output).print();
        }
        return answer.exitCode();
    }

    private ElectionOutcome plan(LeaderlessPartition partition) {
        if (!options.elect()) {
            return ElectionOutcome.of(partition, Action.NONE);
        }
        Finding finding = partition.finding();
        boolean allowed = finding == Finding.LOSS_POSSIBLE || finding == Finding.LOGS_CONFLICT
            || finding == Finding.EMPTY_DISK && options.allowEmptyDisk();
        return ElectionOutcome.of(partition, allowed ? Action.WOULD_ELECT : Action.SKIPPED);
    }

    private List<ElectionOutcome> elect(List<ElectionOutcome> plan) throws InterruptedException {
        List<TopicPartition> requested = plan.stream().filter(planned -> planned.action() == Action.WOULD_ELECT)
            .map(planned -> planned.partition().id()).toList();
        if (requested.isEmpty()) {
            return plan;
        }
        Map<TopicPartition, Throwable> errors = client.elect(requested);
        Map<TopicPartition, Integer> leaders =
            awaitLeaders(requested.stream().filter(id -> !errors.containsKey(id)).toList());
        List<ElectionOutcome> outcomes = new ArrayList<>();
        for (ElectionOutcome planned : plan) {
            TopicPartition id = planned.partition().id();
            outcomes.add(planned.action() != Action.WOULD_ELECT ? planned
                : outcome(planned.partition(), leaders.getOrDefault(id, -1), errors.get(id)));
        }
        return outcomes;
    }

    private static ElectionOutcome outcome(LeaderlessPartition partition, int leader, Throwable error) {
        if (error instanceof ElectionNotNeededException) {
            return new ElectionOutcome(partition, Action.NOT_NEEDED, leader, null);
        }
        // A request that timed out may have taken effect.
        if (error == null || leader >= 0) {
            return new ElectionOutcome(partition, Action.ELECTED, leader, null);
        }
        return new ElectionOutcome(partition, Action.FAILED, -1, String.valueOf(error.getMessage()));
    }

    /** Reads the leaders that were elected, which differ from the planned ones if a broker has started or stopped. */
    private Map<TopicPartition, Integer> awaitLeaders(List<TopicPartition> elected) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(METADATA_TIMEOUT_MS);
        Map<TopicPartition, Integer> leaders = Map.of();
        try {
            while (true) {
                leaders = client.read().leaders();
                if (leaders.keySet().containsAll(elected) || System.nanoTime() - deadline >= 0) {
                    return leaders;
                }
                Thread.sleep(POLL_MS);
            }
        } catch (ExecutionException | UsageException e) {
            // The elections have taken effect, so they are reported, with their leaders marked as unconfirmed.
            return leaders;
        }
    }
}
