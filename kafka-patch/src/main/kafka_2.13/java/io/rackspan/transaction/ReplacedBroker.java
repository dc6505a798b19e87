// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;

import io.rackspan.common.FailoverConfigs;
import io.rackspan.common.RackspanVersion;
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
    /** Shorter than the silence before any early fencing. */
    private static final long SILENCE_MS = FailoverConfigs.MIN_TIMEOUT_MS * 3 / 4;

    private final ReplicaManager replicas;
    private final ToIntFunction<String> partitionFor;
    private final Time time;

    public ReplacedBroker(ReplicaManager replicas, ToIntFunction<String> partitionFor, Time time) {
        this.replicas = replicas;
        this.partitionFor = partitionFor;
        this.time = time;
    }

    /** The error of the coordinator. After COORDINATOR_NOT_AVAILABLE, the client looks it up again. */
    public Errors report(String transactionalId, Errors error) {
        if (error == Errors.NONE || transactionalId == null || !hasLostController()) {
            return error;
        }
        var log = new TopicPartition(Topic.TRANSACTION_STATE_TOPIC_NAME, partitionFor.applyAsInt(transactionalId));
        return mayHaveSuccessor(log) ? Errors.COORDINATOR_NOT_AVAILABLE : error;
    }

    /** The same for each partition of a verification. */
    public AddPartitionsToTxnResult report(AddPartitionsToTxnResult result) {
        result.topicResults().forEach(topic -> topic.resultsByPartition().forEach(each -> each.setPartitionErrorCode(
            report(result.transactionalId(), Errors.forCode(each.partitionErrorCode())).code())));
        return result;
    }

    /** The error of a transactional write. After NOT_LEADER_OR_FOLLOWER, the client refreshes its metadata. */
    public Errors reportWrite(TopicPartition partition, Errors error) {
        return RETRIED_AT_SAME_LEADER.contains(error) && hasLostController() && mayHaveSuccessor(partition)
            && RackRules.guardsAgainstStaleLeaders(replicas.metadataCache().rackRules(), partition.topic())
            ? Errors.NOT_LEADER_OR_FOLLOWER : error;
    }

    private boolean hasLostController() {
        // Kafka's tests pass a mocked replica manager, which has no contact.
        return replicas.controllerContact() != null && replicas.controllerContact().silentMs() >= SILENCE_MS;
    }

    private boolean mayHaveSuccessor(TopicPartition log) {
        RackRules rules = replicas.metadataCache().rackRules();
        return RackRules.enforcesRacks(rules) && RackspanVersion.hasEarlyFailover(rules.level())
            && replicas.onlinePartition(log).exists(this::hasSilentFollower);
    }

    /** A successor stops fetching. */
    private boolean hasSilentFollower(Partition log) {
        long silentSinceMs = time.milliseconds() - SILENCE_MS;
        return log.remoteReplicas().exists(follower -> replicas.metadataCache().hasAliveBroker(follower.brokerId())
            && follower.stateSnapshot().lastFetchTimeMs() < silentSinceMs);
    }
}
