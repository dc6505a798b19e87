// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;

import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.metadata.recovery.RecoveryStep;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Elections that need a broker's help before they can succeed. A preferred replica outside the electable set has to be
 * added to the set by the leader, and an unclean election needs the log reports of the live replicas. The response to
 * ElectLeaders is held until that has happened, for a limited time.
 */
final class RequestedElections {

    /** Long enough for a leader's attempt to hand over. */
    private static final long PREFERRED_WAIT_MS = 5_000;

    /** Long enough for a broker that does not report to be fenced, with Kafka's default session timeout. */
    private static final long UNCLEAN_WAIT_MS = 12_000;

    private static final long RETRY_MS = 100;

    /** The response to one attempt, and its results that a later attempt may change. */
    record Attempt(ElectLeadersResponseData response, Map<TopicPartition, PartitionResult> pending) { }

    /** Runs an operation in the controller thread and commits its records. */
    interface Submit extends Function<Supplier<ControllerResult<Attempt>>, CompletableFuture<Attempt>> { }

    /** Elects the preferred replicas that are behind a cut link, and returns the changes. */
    interface AcrossCuts extends Function<Collection<TopicIdPartition>, Map<TopicIdPartition, ApiMessageAndVersion>> { }

    private final ReplicationControlManager partitions;
    private final FeatureControlManager features;
    private final AcrossCuts acrossCuts;

    RequestedElections(ReplicationControlManager partitions, FeatureControlManager features) {
        this(partitions, features, ids -> Map.of());
    }

    RequestedElections(ReplicationControlManager partitions, FeatureControlManager features, AcrossCuts acrossCuts) {
        this.partitions = partitions;
        this.features = features;
        this.acrossCuts = acrossCuts;
    }

    CompletableFuture<ElectLeadersResponseData> elect(ElectLeadersRequestData request, Submit submit) {
        // The client must get its response before it gives up.
        long waitMs = Math.min(isPreferred(request) ? PREFERRED_WAIT_MS : UNCLEAN_WAIT_MS, request.timeoutMs() / 2);
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        return submit.apply(() -> attempt(request, true)).thenCompose(first ->
            retry(request.electionType(), first.pending, submit, deadlineNs).thenApply(done -> first.response));
    }

    /** Repeats the elections of these partitions and updates their results, until none is pending. */
    private CompletableFuture<Void> retry(byte type, Map<TopicPartition, PartitionResult> pending, Submit submit,
                                          long deadlineNs) {
        if (pending.isEmpty() || System.nanoTime() - deadlineNs >= 0) {
            return CompletableFuture.completedFuture(null);
        }
        ElectLeadersRequestData request = request(type, pending.keySet());
        return CompletableFuture.runAsync(() -> { },
                CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS, Runnable::run))
            .thenCompose(delayed -> submit.apply(() -> attempt(request, false)))
            .thenCompose(next -> {
                results(next.response).forEach((partition, result) -> update(pending.get(partition), result));
                pending.keySet().retainAll(next.pending.keySet());
                return retry(type, pending, submit, deadlineNs);
            })
            // The other partitions of the request have their results, also if this controller resigns now.
            .exceptionally(failure -> null);
    }

    private static void update(PartitionResult first, PartitionResult latest) {
        boolean elected = latest.errorCode() == Errors.ELECTION_NOT_NEEDED.code();
        first.setErrorCode(elected ? Errors.NONE.code() : latest.errorCode())
            .setErrorMessage(elected ? null : latest.errorMessage());
    }

    /** Elects what can be elected now. The first attempt of a request also asks leaders to hand over. */
    ControllerResult<Attempt> attempt(ElectLeadersRequestData request, boolean isFirst) {
        ControllerResult<ElectLeadersResponseData> result = partitions.electLeaders(request);
        List<ApiMessageAndVersion> records = new ArrayList<>(result.records());
        if (isPreferred(request)) {
            electAcrossCuts(result.response(), records);
        }
        Map<TopicPartition, PartitionResult> pending = new HashMap<>();
        List<TopicIdPartition> waiting = new ArrayList<>();
        results(result.response()).forEach((partition, outcome) -> {
            if (isPending(partition, outcome)) {
                pending.put(partition, outcome);
                waiting.add(new TopicIdPartition(partitions.getTopicId(partition.topic()), partition.partition()));
            }
        });
        if (isFirst && isPreferred(request)) {
            requestHandOvers(waiting, records);
        }
        return ControllerResult.of(records, new Attempt(result.response(), pending));
    }

    /** Replaces Kafka's results, which would keep unreachable replicas in the ISR for another lag limit, or fail. */
    private void electAcrossCuts(ElectLeadersResponseData response, List<ApiMessageAndVersion> records) {
        Map<TopicIdPartition, PartitionResult> outcomes = new HashMap<>();
        results(response).forEach((id, outcome) -> {
            Errors error = Errors.forCode(outcome.errorCode());
            if (error == Errors.NONE || error == Errors.PREFERRED_LEADER_NOT_AVAILABLE) {
                outcomes.put(new TopicIdPartition(partitions.getTopicId(id.topic()), id.partition()), outcome);
            }
        });
        Map<TopicIdPartition, ApiMessageAndVersion> changes = acrossCuts.apply(outcomes.keySet());
        records.removeIf(record -> record.message() instanceof PartitionChangeRecord change
            && changes.containsKey(new TopicIdPartition(change.topicId(), change.partitionId())));
        records.addAll(changes.values());
        changes.keySet().forEach(id -> outcomes.get(id).setErrorCode(Errors.NONE.code()).setErrorMessage(null));
    }

    /** Appends a hand-over request for each of these partitions that needs one after the records so far. */
    void requestHandOvers(Collection<TopicIdPartition> candidates, List<ApiMessageAndVersion> records) {
        if (features.rackspanLevel() == 0) {
            return;
        }
        PendingPartitions changes = new PendingPartitions(records);
        for (TopicIdPartition id : candidates) {
            PartitionRegistration current = partitions.getPartition(id.topicId(), id.partitionId());
            if (current == null || current.electable.isEmpty()) {
                continue;
            }
            PartitionRegistration partition = changes.behind(id.topicId(), id.partitionId(), current);
            if (partitions.recovery(partitions.getTopic(id.topicId()).name()).rules().needsHandOver(partition)) {
                PartitionChangeRecord change =
                    new PartitionChangeRecord().setTopicId(id.topicId()).setPartitionId(id.partitionId());
                records.add(new ApiMessageAndVersion(RecoveryStep.requestHandOver(partition, change),
                    features.metadataVersionOrThrow().partitionChangeRecordVersion()));
            }
        }
    }

    private boolean isPending(TopicPartition id, PartitionResult outcome) {
        boolean preferred = outcome.errorCode() == Errors.PREFERRED_LEADER_NOT_AVAILABLE.code();
        if (!preferred && outcome.errorCode() != Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE.code()) {
            return false;
        }
        Uuid topicId = partitions.getTopicId(id.topic());
        PartitionRegistration partition = partitions.getPartition(topicId, id.partition());
        RecoveryRules rules = partitions.recovery(id.topic()).rules();
        return preferred ? rules.needsHandOver(partition) : rules.awaitsLiveReplica(partition);
    }

    private static boolean isPreferred(ElectLeadersRequestData request) {
        return request.electionType() == ElectionType.PREFERRED.value;
    }

    static Map<TopicPartition, PartitionResult> results(ElectLeadersResponseData response) {
        Map<TopicPartition, PartitionResult> results = new HashMap<>();
        response.replicaElectionResults().forEach(topic -> topic.partitionResult().forEach(result ->
            results.put(new TopicPartition(topic.topic(), result.partitionId()), result)));
        return results;
    }

    private static ElectLeadersRequestData request(byte type, Collection<TopicPartition> ids) {
        ElectLeadersRequestData request = new ElectLeadersRequestData().setElectionType(type);
        for (TopicPartition id : ids) {
            if (request.topicPartitions().find(id.topic()) == null) {
                request.topicPartitions().add(new ElectLeadersRequestData.TopicPartitions().setTopic(id.topic()));
            }
            request.topicPartitions().find(id.topic()).partitions().add(id.partition());
        }
        return request;
    }
}
