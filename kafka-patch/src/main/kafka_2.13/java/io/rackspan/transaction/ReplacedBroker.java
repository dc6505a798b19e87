// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;

import io.rackspan.common.Rule;
import io.rackspan.metadata.RackRules;

import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * The errors for transactional producers at a broker that may have been fenced behind a cut link. It lacks what its
 * successors have recorded and completes nothing, so Kafka's errors would end a producer or keep it retrying here.
 */
public final class ReplacedBroker {

    private static final Set<Errors> RETRIED_AT_SAME_LEADER =
        Set.of(Errors.NOT_ENOUGH_REPLICAS, Errors.NOT_ENOUGH_RACKS, Errors.CONCURRENT_TRANSACTIONS);
    private final ReplicaManager replicas;
    private final ToIntFunction<String> partitionFor;

    public ReplacedBroker(ReplicaManager replicas, ToIntFunction<String> partitionFor, Time time) {
        this.replicas = replicas;
        this.partitionFor = partitionFor;
    }

    /** The error of the coordinator. After COORDINATOR_NOT_AVAILABLE, the client looks it up again. */
    public Errors report(String transactionalId, Errors error) {
        if (error == Errors.NONE || transactionalId == null) {
            return error;
        }
        var log = new TopicPartition(Topic.TRANSACTION_STATE_TOPIC_NAME, partitionFor.applyAsInt(transactionalId));
        return mayBeFenced(Rule.STALE_COORDINATOR, log) ? Errors.COORDINATOR_NOT_AVAILABLE : error;
    }

    /** The same for each partition of a verification. */
    public AddPartitionsToTxnResult report(AddPartitionsToTxnResult result) {
        result.topicResults().forEach(topic -> topic.resultsByPartition().forEach(each -> each.setPartitionErrorCode(
            report(result.transactionalId(), Errors.forCode(each.partitionErrorCode())).code())));
        return result;
    }

    /** The error of a transactional write. After NOT_LEADER_OR_FOLLOWER, the client refreshes its metadata. */
    public Errors reportWrite(TopicPartition partition, Errors error) {
        return RETRIED_AT_SAME_LEADER.contains(error) && mayBeFenced(Rule.STALE_LEADER, partition)
            ? Errors.NOT_LEADER_OR_FOLLOWER : error;
    }

    private boolean mayBeFenced(Rule rule, TopicPartition log) {
        return RackRules.of(replicas.metadataCache()).applies(rule, log.topic())
            && replicas.onlinePartition(log).exists(partition -> partition.leaderDoubt().mayBeFenced());
    }
}
