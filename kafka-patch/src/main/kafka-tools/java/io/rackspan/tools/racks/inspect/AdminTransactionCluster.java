// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.ClusterReader;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTransactionsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/**
 * Reads transactions through the Admin API.
 *
 * @param gateway the id of a broker that responds
 * @param silent  the unfenced brokers that do not respond, for which no request waits
 */
record AdminTransactionCluster(Admin admin, int gateway, List<Integer> silent, int timeoutMs)
        implements TransactionCluster {

    private static final String LOG = Topic.TRANSACTION_STATE_TOPIC_NAME;
    private static final String MAX_TIMEOUT = "transaction.max.timeout.ms";
    private static final String PROBE = "kafka-racks-permission-probe";

    /** A response lists every producer of each partition, including the idle and the idempotent ones. */
    private static final int PARTITIONS_PER_REQUEST = 500;

    private static final AclBindingFilter ID_ACLS = new AclBindingFilter(
        new ResourcePatternFilter(ResourceType.TRANSACTIONAL_ID, null, PatternType.ANY), AccessControlEntryFilter.ANY);

    @Override
    public Map<TopicPartition, Long> ends(Set<TopicPartition> partitions, IsolationLevel isolation)
            throws ExecutionException, InterruptedException {
        return offsets(partitions, OffsetSpec.latest(), isolation);
    }

    @Override
    public Map<TopicPartition, Long> offsetsSince(Set<TopicPartition> partitions, long timestampMs)
            throws ExecutionException, InterruptedException {
        return offsets(partitions, OffsetSpec.forTimestamp(timestampMs), IsolationLevel.READ_UNCOMMITTED);
    }

    private Map<TopicPartition, Long> offsets(Set<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, Long> found = new HashMap<>();
        if (!partitions.isEmpty()) {
            var result = admin.listOffsets(partitions.stream().collect(Collectors.toMap(id -> id, __ -> spec)),
                new ListOffsetsOptions(isolation).timeoutMs(timeoutMs));
            ClusterReader.present(partitions.stream().collect(Collectors.toMap(id -> id, result::partitionResult)))
                .forEach((id, info) -> found.put(id, info.offset()));
        }
        return found;
    }

    @Override
    public long maxTimeoutMs() throws ExecutionException, InterruptedException {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(gateway));
        return Long.parseLong(admin.describeConfigs(List.of(broker)).all().get().get(broker).get(MAX_TIMEOUT).value());
    }

    @Override
    public Set<TopicPartition> readable(Set<TopicPartition> partitions)
            throws ExecutionException, InterruptedException {
        Map<String, TopicDescription> topics =
            describe(partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet()));
        return partitions.stream().filter(id -> topics.containsKey(id.topic())).filter(id -> {
            Set<AclOperation> allowed = topics.get(id.topic()).authorizedOperations();
            return allowed == null || allowed.contains(AclOperation.READ);
        }).collect(Collectors.toSet());
    }

    private Map<String, TopicDescription> describe(Set<String> topics) throws ExecutionException, InterruptedException {
        var options = new DescribeTopicsOptions().includeAuthorizedOperations(true).timeoutMs(timeoutMs);
        var result = admin.describeTopics(TopicCollection.ofTopicNames(topics), options);
        return ClusterReader.present(result.topicNameValues());
    }

    @Override
    public List<Open> open(Set<TopicPartition> partitions) throws ExecutionException, InterruptedException {
        List<TopicPartition> all = List.copyOf(partitions);
        List<Open> found = new ArrayList<>();
        for (int from = 0; from < all.size(); from += PARTITIONS_PER_REQUEST) {
            admin.describeProducers(all.subList(from, Math.min(all.size(), from + PARTITIONS_PER_REQUEST)),
                new DescribeProducersOptions().timeoutMs(timeoutMs)).all().get().forEach((id, state) ->
                    state.activeProducers().forEach(producer -> producer.currentTransactionStartOffset()
                        .ifPresent(offset -> found.add(new Open(id, producer.producerId(), offset)))));
        }
        return found;
    }

    /** A listing silently lacks the transactions of a partition of the log that has no leader, or changes it. */
    @Override
    public Map<Long, TransactionDescription> coordinated(Set<Long> producerIds)
            throws ExecutionException, InterruptedException {
        List<Integer> coordinators = coordinators();
        Map<Long, TransactionDescription> found = new HashMap<>();
        if (coordinators.isEmpty()) {
            return found;
        }
        var options = new ListTransactionsOptions().filterProducerIds(producerIds).timeoutMs(timeoutMs);
        var listings = admin.listTransactions(options).byBrokerId().get();
        if (!listings.keySet().containsAll(coordinators) || coordinators.stream().anyMatch(silent::contains)) {
            throw new KafkaException("A transaction coordinator is not available");
        }
        Set<String> ids = new HashSet<>();
        for (int coordinator : Set.copyOf(coordinators)) {
            try {
                listings.get(coordinator).get().forEach(listing -> ids.add(listing.transactionalId()));
            } catch (ExecutionException e) {
                throw e.getCause() instanceof RetriableException ? new KafkaException(
                    "The transaction coordinator on broker " + coordinator + " is loading or does not respond", e)
                    : new KafkaException(e.getCause().getMessage(), e);
            }
        }
        if (!coordinators.equals(coordinators())) {
            throw new KafkaException("A transaction coordinator has just moved");
        }
        transactions(ids).forEach(transaction -> found.put(transaction.producerId(), transaction));
        return found;
    }

    /** The leader of each partition of the transaction log, or -1; empty if the log does not exist. */
    private List<Integer> coordinators() throws ExecutionException, InterruptedException {
        try {
            return describe(Set.of(LOG)).values().stream().flatMap(topic -> topic.partitions().stream())
                .map(partition -> (partition.leader() == null ? Node.noNode() : partition.leader()).id()).toList();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TopicAuthorizationException) {
                throw new KafkaException("Allow this user DESCRIBE on topic " + LOG, e);
            }
            throw e;
        }
    }

    private List<TransactionDescription> transactions(Collection<String> ids)
            throws ExecutionException, InterruptedException {
        var result = admin.describeTransactions(ids, new DescribeTransactionsOptions().timeoutMs(timeoutMs));
        List<TransactionDescription> found = new ArrayList<>();
        for (String id : ids) {
            try {
                found.add(result.description(id).get());
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof TransactionalIdNotFoundException)) {
                    throw e;
                }
            }
        }
        return found;
    }

    /** As {@link AccessCheck} does for topics, this asks for one id of each ACL pattern and one that matches none. */
    @Override
    public boolean mayHideProducers() throws ExecutionException, InterruptedException {
        if (coordinators().isEmpty()) { // The search for a coordinator would create the log.
            return false;
        }
        Set<String> samples = new HashSet<>(Set.of(PROBE));
        try {
            admin.describeAcls(ID_ACLS).values().get().forEach(acl ->
                samples.add(acl.pattern().name() + (acl.pattern().patternType() == PatternType.PREFIXED ? PROBE : "")));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SecurityDisabledException) {
                return false;
            }
            // An authorizer that keeps its rules elsewhere may fail in any way.
            if (e.getCause() instanceof RetriableException) {
                throw e;
            }
        }
        try {
            transactions(samples);
            return false;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TransactionalIdAuthorizationException) {
                return true;
            }
            throw e;
        }
    }
}
