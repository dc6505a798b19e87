// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.MetadataVersion;

import io.rackspan.common.RackspanVersion;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static org.apache.kafka.controller.SimulatedController.TOPIC;

/** The requests that {@link SimulatedController} makes on behalf of brokers and operators. */
final class SimulatedRequests {

    private SimulatedRequests() { }

    /**
     * Gives a broker the empty directory that keeps it running, before it reports the failure of the one with its logs.
     * A real broker halts when its only directory fails, and the controller ignores such a report.
     */
    static List<ApiMessageAndVersion> spareDirectory(BrokerRegistration broker, BrokerHeartbeatRequestData heartbeat) {
        if (broker.epoch() != heartbeat.brokerEpoch() || !broker.directories().equals(heartbeat.offlineLogDirs())) {
            return List.of();
        }
        BrokerRegistrationChangeRecord change = new BrokerRegistrationChangeRecord().setBrokerId(broker.id())
            .setBrokerEpoch(broker.epoch()).setLogDirs(List.of(broker.directories().get(0), new Uuid(-1, broker.id())));
        return List.of(new ApiMessageAndVersion(change, (short) 2));
    }

    /** A registration with a listener and the features of a stock broker, of build 1, or of this build. */
    static BrokerRegistrationRequestData registration(int broker, boolean stock, boolean withRecovery) {
        Map<String, Short> features = new HashMap<>(Map.of(EligibleLeaderReplicasVersion.FEATURE_NAME, (short) 1));
        if (!stock) {
            features.put(RackspanVersion.FEATURE_NAME, RackspanVersion.LATEST_PRODUCTION.featureLevel());
        }
        if (!stock && withRecovery) {
            features.put(RackspanVersion.RECOVERY_FEATURE, RackspanVersion.RECOVERY_OF_ALL);
        }
        BrokerRegistrationRequestData request = new BrokerRegistrationRequestData().setBrokerId(broker)
            .setFeatures(QuorumControllerIntegrationTestUtils.brokerFeaturesPlusFeatureVersions(
                MetadataVersion.MINIMUM_VERSION, MetadataVersion.latestTesting(), features));
        request.listeners().add(new BrokerRegistrationRequestData.Listener().setName("PLAINTEXT").setHost("localhost")
            .setPort(9092 + broker));
        return request;
    }

    static CreateTopicsRequestData createTopic(List<List<Integer>> assignments, Map<String, String> settings) {
        CreatableTopic topic =
            new CreatableTopic().setName(TOPIC).setNumPartitions(-1).setReplicationFactor((short) -1);
        for (int index = 0; index < assignments.size(); index++) {
            topic.assignments().add(
                new CreatableReplicaAssignment().setPartitionIndex(index).setBrokerIds(assignments.get(index)));
        }
        settings.forEach((name, value) ->
            topic.configs().add(new CreatableTopicConfig().setName(name).setValue(value)));
        CreateTopicsRequestData request = new CreateTopicsRequestData();
        request.topics().add(topic);
        return request;
    }

    /** @param replicas the target; an empty list cancels */
    static AlterPartitionReassignmentsRequestData reassign(int index, List<Integer> replicas) {
        ReassignablePartition partition =
            new ReassignablePartition().setPartitionIndex(index).setReplicas(replicas.isEmpty() ? null : replicas);
        return new AlterPartitionReassignmentsRequestData()
            .setTopics(List.of(new ReassignableTopic().setName(TOPIC).setPartitions(List.of(partition))));
    }

    static ElectLeadersRequestData elect(int index, ElectionType type) {
        ElectLeadersRequestData request = new ElectLeadersRequestData().setElectionType(type.value);
        request.topicPartitions().add(
            new ElectLeadersRequestData.TopicPartitions().setTopic(TOPIC).setPartitions(List.of(index)));
        return request;
    }

    static AssignReplicasToDirsRequestData assignDirectory(Uuid topic, int index, Uuid directory) {
        AssignReplicasToDirsRequestData.TopicData logs = new AssignReplicasToDirsRequestData.TopicData()
            .setTopicId(topic)
            .setPartitions(List.of(new AssignReplicasToDirsRequestData.PartitionData().setPartitionIndex(index)));
        return new AssignReplicasToDirsRequestData().setDirectories(
            List.of(new AssignReplicasToDirsRequestData.DirectoryData().setId(directory).setTopics(List.of(logs))));
    }
}
