// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import kafka.server.ReplicaManager;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.LeaderAndIsr;

import io.rackspan.common.Rule;
import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.metadata.RackRules;

import java.util.Collection;
import java.util.HashSet;
import java.util.OptionalInt;
import java.util.Set;

/** The view of a running broker. */
record BrokerView(ReplicaManager replicas) implements MateView {

    @Override
    public boolean isEnabled() {
        return replicas.config().getBoolean(PipeliningConfigs.RELAY_ENABLE);
    }

    @Override
    public long lagMs() {
        return replicas.config().getInt(EarlyRemovalConfigs.EARLY_REMOVAL_LAG_MS);
    }

    @Override
    public String ownRack() {
        return rackOf(replicas.config().brokerId());
    }

    @Override
    public String rackOf(int broker) {
        return Relay.namedRack(replicas, broker);
    }

    @Override
    public Uuid topicId(String topic) {
        return replicas.metadataCache().getTopicId(topic);
    }

    @Override
    public OptionalInt leaderEpoch(TopicPartition name, int leader) {
        return replicas.metadataCache().getLeaderAndIsr(name.topic(), name.partition()).stream()
            .filter(state -> state.leader() == leader).mapToInt(LeaderAndIsr::leaderEpoch).findAny();
    }

    @Override
    public Collection<Node> rackMates(Set<TopicPartition> partitions) {
        RackRules rules = RackRules.of(replicas.metadataCache());
        Set<Integer> brokers = new HashSet<>();
        for (TopicPartition name : partitions) {
            var partition = replicas.onlinePartition(name);
            if (partition.isDefined() && rules.applies(Rule.RELAY, name.topic())) {
                brokers.addAll(partition.get().assignmentState().replicas());
            }
        }
        String rack = ownRack();
        return brokers.stream()
            .filter(id -> id != replicas.config().brokerId() && rack != null && rack.equals(rackOf(id)))
            .flatMap(id ->
                replicas.metadataCache().getAliveBrokerNode(id, replicas.config().interBrokerListenerName()).stream())
            .limit(Offer.MAX_RELAYS).toList();
    }
}
