// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.coordinator.share.ShareCoordinator;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.share.SharePartitionKey;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Applies {@link StrictCommits} to the offsets of groups and to the state of share groups. */
public final class StrictOffsets {

    private static final Errors RETRY = Errors.COORDINATOR_NOT_AVAILABLE;
    private static final String SHARE_MESSAGE = "The share group's state is in fewer racks than the topic requires.";

    private final ReplicaManager replicas;
    private final GroupCoordinator groups;
    private final ShareCoordinator shares;
    private final CommitRacks racks;
    private final StrictCommits commits;

    public StrictOffsets(ReplicaManager replicas, GroupCoordinator groups, ShareCoordinator shares,
                         MetadataCache metadata, Time time) {
        this.replicas = replicas;
        this.groups = groups;
        this.shares = shares;
        this.racks = new CommitRacks(metadata, time);
        this.commits = new StrictCommits(replicas, metadata, time);
    }

    /** Runs an offset commit, which fails as a whole if one of its topics requires more racks. */
    public <T> CompletableFuture<T> commit(String group, List<OffsetCommitRequestTopic> topics,
                                           Supplier<CompletableFuture<T>> write) {
        return !racks.isOn() ? write.get() : commitOffsets(group, topics.stream().flatMap(topic -> topic.partitions()
            .stream().map(partition -> new TopicPartition(topic.name(), partition.partitionIndex()))), write);
    }

    /** The same in a transaction. */
    public <T> CompletableFuture<T> commitInTransaction(String group, List<TxnOffsetCommitRequestTopic> topics,
                                                        Supplier<CompletableFuture<T>> write) {
        return !racks.isOn() ? write.get() : commitOffsets(group, topics.stream().flatMap(topic -> topic.partitions()
            .stream().map(partition -> new TopicPartition(topic.name(), partition.partitionIndex()))), write);
    }

    /** Writes a marker to a partition of the offsets topic, in the racks that {@link OffsetMarkers} has declared. */
    public <T> CompletableFuture<T> mark(TopicPartition log, WriteTxnMarkersRequestData request, long producerId,
                                         Supplier<CompletableFuture<T>> write) {
        int required = racks.isOn() ? OffsetMarkers.declaredRacks(request, producerId) : 1;
        if (required <= 1) {
            return write.get();
        }
        return guard(() -> {
            int inSync = CommitRacks.ledSpan(replicas, log);
            return inSync > 0 && inSync < required;
        }, write, () -> CommitRacks.ledSpan(replicas, log) < required, Errors.NOT_ENOUGH_RACKS);
    }

    /** Fails the partitions whose acknowledgements are in too few racks. One request can have those of any topics. */
    public WriteShareGroupStateResponseData checked(String group, WriteShareGroupStateResponseData response) {
        if (racks.isOn()) {
            response.results().forEach(topic -> topic.partitions().stream()
                .filter(each -> each.errorCode() == 0 && rejectsShare(group, topic.topicId(), each.partition()))
                .forEach(each -> each.setErrorCode(RETRY.code()).setErrorMessage(SHARE_MESSAGE)));
        }
        return response;
    }

    /** The same for start offsets. */
    public InitializeShareGroupStateResponseData checked(String group, InitializeShareGroupStateResponseData response) {
        if (racks.isOn()) {
            response.results().forEach(topic -> topic.partitions().stream()
                .filter(each -> each.errorCode() == 0 && rejectsShare(group, topic.topicId(), each.partition()))
                .forEach(each -> each.setErrorCode(RETRY.code()).setErrorMessage(SHARE_MESSAGE)));
        }
        return response;
    }

    private <T> CompletableFuture<T> commitOffsets(String group, Stream<TopicPartition> committed,
                                                   Supplier<CompletableFuture<T>> write) {
        TopicPartition log = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, groups.partitionFor(group));
        List<TopicPartition> partitions = committed.toList();
        return guard(() -> commits.rejectsAppend(log, partitions), write,
            () -> commits.rejectsAcknowledgement(log, partitions), RETRY);
    }

    private boolean rejectsShare(String group, Uuid topicId, int partition) {
        TopicPartition log = new TopicPartition(Topic.SHARE_GROUP_STATE_TOPIC_NAME,
            shares.partitionFor(SharePartitionKey.getInstance(group, topicId, partition)));
        return racks.metadata().getTopicName(topicId)
            .filter(name -> commits.rejectsAcknowledgement(log, List.of(new TopicPartition(name, partition))))
            .isPresent();
    }

    private static <T> CompletableFuture<T> guard(BooleanSupplier rejectsAppend, Supplier<CompletableFuture<T>> write,
                                                  BooleanSupplier rejectsAcknowledgement, Errors error) {
        if (rejectsAppend.getAsBoolean()) {
            return CompletableFuture.failedFuture(error.exception());
        }
        return write.get().thenCompose(result -> rejectsAcknowledgement.getAsBoolean()
            ? CompletableFuture.failedFuture(error.exception()) : CompletableFuture.completedFuture(result));
    }
}
