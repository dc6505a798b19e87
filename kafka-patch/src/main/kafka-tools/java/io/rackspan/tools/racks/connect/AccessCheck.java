// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

import io.rackspan.tools.racks.common.Access;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/**
 * Finds out whether the user sees all topics. Kafka omits the others from a listing without a sign, but it rejects a
 * request for a forbidden name whether or not that topic exists. So this class asks for one name of each ACL pattern,
 * and for one that matches none. If one is rejected, the brokers' log directories show which topics really exist.
 */
public final class AccessCheck {

    /** A name that no ACL is expected to mention. It appears in the authorizer's log if it is denied. */
    static final String PROBE = "kafka-racks-permission-probe";

    /** A broker behind a cut link, or with a hung disk, does not list its logs. */
    private static final int LOG_DIRS_TIMEOUT_MS = 5_000;

    private static final AclBindingFilter TOPIC_ACLS = new AclBindingFilter(
        new ResourcePatternFilter(ResourceType.TOPIC, null, PatternType.ANY), AccessControlEntryFilter.ANY);

    private final Admin admin;
    private final Set<String> read;
    private final Set<String> unreadable;

    /**
     * @param read   the topics that a reading has got
     * @param denied the topics that it has listed, but was not allowed to read
     */
    public AccessCheck(Admin admin, Set<String> read, Set<String> denied) {
        this.admin = admin;
        this.read = read;
        this.unreadable = new HashSet<>(denied);
    }

    /**
     * Checks the topics that a verb depends on.
     *
     * @param named the topics that the user has named; empty for all topics
     * @throws TopicAuthorizationException if none of the named topics may be read
     */
    public Access of(List<String> named) throws ExecutionException, InterruptedException {
        if (named.isEmpty()) {
            boolean mayHideTopics = !forbidden(samples()).isEmpty() && !addStoredTopics();
            return new Access(unreadable, mayHideTopics);
        }
        unreadable.retainAll(named);
        unreadable.addAll(forbidden(named));
        if (unreadable.containsAll(named)) {
            throw new TopicAuthorizationException(Set.copyOf(named));
        }
        return new Access(unreadable, false);
    }

    /** The responses, without those for topics that were deleted meanwhile or that the user may not read. */
    public static <K, V> Map<K, V> permitted(Map<K, KafkaFuture<V>> responses, Consumer<K> denied)
            throws ExecutionException, InterruptedException {
        Map<K, V> found = new HashMap<>();
        for (Map.Entry<K, KafkaFuture<V>> response : responses.entrySet()) {
            try {
                found.put(response.getKey(), response.getValue().get());
            } catch (ExecutionException e) {
                if (e.getCause() instanceof TopicAuthorizationException) {
                    denied.accept(response.getKey());
                } else if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                    throw e;
                }
            }
        }
        return found;
    }

    /** True if the user may perform this operation on the cluster, or if the broker does not tell. */
    public static boolean isAllowedOnCluster(Admin admin, AclOperation operation)
            throws ExecutionException, InterruptedException {
        Set<AclOperation> allowed = admin.describeCluster(
            new DescribeClusterOptions().includeAuthorizedOperations(true)).authorizedOperations().get();
        return allowed == null || allowed.contains(operation);
    }

    /** A name for each combination of ACLs that can apply to a topic; none without an authorizer. */
    private Set<String> samples() throws ExecutionException, InterruptedException {
        Set<String> names = new HashSet<>(Set.of(PROBE));
        if (!isAllowedOnCluster(admin, AclOperation.DESCRIBE)) { // The broker would log the request as an error.
            return names;
        }
        try {
            for (AclBinding acl : admin.describeAcls(TOPIC_ACLS).values().get()) {
                String name = acl.pattern().name();
                boolean isPrefix = acl.pattern().patternType() == PatternType.PREFIXED;
                names.add(isPrefix && Topic.isValid(name + PROBE) ? name + PROBE : name);
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SecurityDisabledException) {
                return Set.of();
            }
            // An authorizer that keeps its rules elsewhere may fail in any way.
            if (e.getCause() instanceof RetriableException) {
                throw e;
            }
        }
        return names;
    }

    /** Those of the names that the reading lacks and that the user may not describe. */
    private Set<String> forbidden(Collection<String> names) throws ExecutionException, InterruptedException {
        List<String> unknown =
            names.stream().filter(name -> !read.contains(name) && !unreadable.contains(name) && Topic.isValid(name))
                .toList();
        Set<String> forbidden = new HashSet<>();
        if (!unknown.isEmpty()) {
            permitted(admin.describeTopics(unknown).topicNameValues(), forbidden::add);
        }
        return forbidden;
    }

    /** Adds the hidden topics that have a log on some broker. Returns true if every log directory was listed. */
    private boolean addStoredTopics() throws ExecutionException, InterruptedException {
        Collection<Node> brokers =
            admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes().get();
        List<Integer> running = brokers.stream().filter(broker -> !broker.isFenced()).map(Node::id).toList();
        boolean isComplete = running.size() == brokers.size();
        Set<String> stored = new HashSet<>();
        var options = new DescribeLogDirsOptions().timeoutMs(LOG_DIRS_TIMEOUT_MS);
        for (var response : admin.describeLogDirs(running, options).descriptions().values()) {
            try {
                for (LogDirDescription directory : response.get().values()) {
                    isComplete &= directory.error() == null;
                    directory.replicaInfos().keySet().forEach(partition -> stored.add(partition.topic()));
                }
            } catch (ExecutionException e) {
                isComplete = false;
            }
        }
        unreadable.addAll(forbidden(stored));
        return isComplete;
    }
}
