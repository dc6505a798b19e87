// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.KRaftVersionRecord;
import org.apache.kafka.common.message.SnapshotFooterRecord;
import org.apache.kafka.common.message.SnapshotHeaderRecord;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.metadata.UnregisterBrokerRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Summarizes a snapshot and the records after it, so that an operator can recognize a copy. */
final class Contents {

    private final Set<Uuid> topics = new HashSet<>();
    private final Map<Integer, List<Uuid>> brokers = new HashMap<>();
    private VotersRecord voters = new VotersRecord();
    private long lastWriteMs;
    private boolean hasMetadata;
    private boolean hasFooter;

    /** True if the batch only names the voters, as the batches of a rescue do. */
    static boolean isOnlyMembership(Batch<ApiMessageAndVersion> batch) {
        return batch.records().isEmpty() && batch.controlRecords().stream()
            .allMatch(each -> each.message() instanceof VotersRecord || each.message() instanceof KRaftVersionRecord);
    }

    /** Adds a batch of a snapshot, whose own time is that of the snapshot's creation. */
    boolean add(Batch<ApiMessageAndVersion> batch) {
        batch.controlRecords().forEach(record -> add(record.message()));
        batch.records().forEach(record -> add(record.message()));
        return true;
    }

    void addFromLog(Batch<ApiMessageAndVersion> batch) {
        add(batch);
        lastWriteMs = batch.appendTimestamp();
    }

    private void add(ApiMessage message) {
        if (message instanceof TopicRecord topic) {
            topics.add(topic.topicId());
        } else if (message instanceof RemoveTopicRecord removal) {
            topics.remove(removal.topicId());
        } else if (message instanceof RegisterBrokerRecord broker) {
            brokers.put(broker.brokerId(), broker.logDirs());
        } else if (message instanceof UnregisterBrokerRecord broker) {
            brokers.remove(broker.brokerId());
        } else if (message instanceof FeatureLevelRecord feature) {
            hasMetadata |= feature.name().equals(MetadataVersion.FEATURE_NAME);
        } else if (message instanceof VotersRecord record) {
            voters = record;
        } else if (message instanceof SnapshotHeaderRecord header) {
            lastWriteMs = header.lastContainedLogTimestamp();
        } else if (message instanceof SnapshotFooterRecord) {
            hasFooter = true;
        }
    }

    static String describe(VotersRecord record) {
        return record.voters().stream().map(voter -> voter.voterId() + "@" + voter.endpoints().stream()
            .map(at -> Utils.formatAddress(at.host(), at.port())).collect(Collectors.joining("+")))
            .sorted().collect(Collectors.joining(", "));
    }

    int topics() {
        return topics.size();
    }

    String voters() {
        return voters.voters().isEmpty() ? "static" : describe(voters);
    }

    /** The first address of each voter, which is that of the listener that the quorum uses. */
    List<InetSocketAddress> voterAddresses() {
        return voters.voters().stream().flatMap(voter -> voter.endpoints().stream().limit(1))
            .map(at -> InetSocketAddress.createUnresolved(at.host(), at.port())).toList();
    }

    /** The ids of the log directories with which each broker has registered; none before metadata version 3.7. */
    Map<Integer, List<Uuid>> brokers() {
        return brokers;
    }

    long lastWriteMs() {
        return lastWriteMs;
    }

    /** False for a node that was formatted, but has never been part of a cluster. */
    boolean hasMetadata() {
        return hasMetadata;
    }

    boolean hasFooter() {
        return hasFooter;
    }
}
