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
 * Keeps a transaction coordinator that may have been fenced behind a cut link from ending a producer. It lacks the
 * additions and epochs that its successor has recorded, so it takes correct requests for invalid ones.
 */
public final class ReplacedCoordinator {

    private static final Set<Errors> JUDGED_FROM_CACHE = Set.of(Errors.INVALID_TXN_STATE, Errors.PRODUCER_FENCED,
        Errors.INVALID_PRODUCER_EPOCH, Errors.INVALID_PRODUCER_ID_MAPPING, Errors.TRANSACTION_ABORTABLE);
    /** Shorter than the silence before any early fencing. */
    private static final long SILENCE_MS = FailoverConfigs.MIN_TIMEOUT_MS * 3 / 4;

    private final ReplicaManager replicas;
    private final ToIntFunction<String> partitionFor;
    private final Time time;

    public ReplacedCoordinator(ReplicaManager replicas, ToIntFunction<String> partitionFor, Time time) {
        this.replicas = replicas;
        this.partitionFor = partitionFor;
        this.time = time;
    }

    /** The error that the client gets. After COORDINATOR_NOT_AVAILABLE it looks up the coordinator and retries. */
    public Errors report(String transactionalId, Errors error) {
        return JUDGED_FROM_CACHE.contains(error) && transactionalId != null && isInDoubt(transactionalId)
            ? Errors.COORDINATOR_NOT_AVAILABLE : error;
    }

    /** The same for each partition of a verification. */
    public AddPartitionsToTxnResult report(AddPartitionsToTxnResult result) {
        result.topicResults().forEach(topic -> topic.resultsByPartition().forEach(each -> each.setPartitionErrorCode(
            report(result.transactionalId(), Errors.forCode(each.partitionErrorCode())).code())));
        return result;
    }

    private boolean isInDoubt(String transactionalId) {
        // Kafka's tests pass a mocked replica manager, which has no contact.
        if (replicas.controllerContact() == null || replicas.controllerContact().silentMs() < SILENCE_MS) {
            return false;
        }
        RackRules rules = replicas.metadataCache().rackRules();
        var log = new TopicPartition(Topic.TRANSACTION_STATE_TOPIC_NAME, partitionFor.applyAsInt(transactionalId));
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
