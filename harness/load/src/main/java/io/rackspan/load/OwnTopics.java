// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The topics that this process has created; it deletes no others. The cluster places the first one of each number.
 * The others of that number get the same replicas and leaders if the cluster allows it, so that a comparison of topics
 * does not compare brokers.
 */
final class OwnTopics {

    private static final long VISIBLE_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long RETRY_MS = 100;
    private static final Set<String> ACKS_SETTINGS =
        Set.of("min.insync.replicas", "min.insync.racks", "acks.all.scope", "cleanup.policy");

    private final Admin admin;
    private final Set<String> names = new LinkedHashSet<>();
    private final Map<Integer, Map<Integer, List<Integer>>> assignments = new TreeMap<>();

    OwnTopics(Admin admin) {
        this.admin = admin;
    }

    /** Creates a topic; returns the replicas of its partitions and the settings that define an acknowledgement. */
    synchronized Map<String, Object> create(String name, int partitions, short replicas, int number,
                                            Map<String, String> settings)
        throws ExecutionException, InterruptedException {
        Map<Integer, List<Integer>> assignment = assignments.computeIfAbsent(number, n -> new TreeMap<>());
        if (assignment.isEmpty() || !submitLikeFirst(name, assignment, settings)) {
            submit(new NewTopic(name, partitions, replicas).configs(settings));
        }
        Map<Integer, List<Integer>> placed = new TreeMap<>();
        for (TopicPartitionInfo partition : partitions(name)) {
            placed.put(partition.partition(), partition.replicas().stream().map(Node::id).toList());
        }
        placed.forEach(assignment::putIfAbsent);
        return Map.of("replicas", List.copyOf(placed.values()), "settings", acksSettings(name));
    }

    /** The leader of each partition by topic; -1 for a partition without one. */
    synchronized Map<String, List<Integer>> leaders() throws ExecutionException, InterruptedException {
        Map<String, List<Integer>> found = new TreeMap<>();
        for (String name : names) {
            found.put(name, partitions(name).stream().map(p -> p.leader() == null ? -1 : p.leader().id()).toList());
        }
        return found;
    }

    /** Returns false after a rejection. Managed services reject an explicit assignment with various errors. */
    private boolean submitLikeFirst(String name, Map<Integer, List<Integer>> assignment, Map<String, String> settings)
        throws ExecutionException, InterruptedException {
        try {
            submit(new NewTopic(name, assignment).configs(settings));
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RetriableException) {
                throw e;
            }
            return false;
        }
    }

    private void submit(NewTopic topic) throws ExecutionException, InterruptedException {
        String name = topic.name();
        try {
            admin.createTopics(List.of(topic)).all().get();
        } catch (ExecutionException e) {
            // After a timeout the topic may exist. After a refusal, a topic of that name is somebody else's.
            if (e.getCause() instanceof RetriableException) {
                names.add(name);
            }
            throw e;
        }
        names.add(name);
    }

    /** Deletes the topics; returns those that may be left, each with the description of its error. */
    synchronized Map<String, String> deleteAll(Function<Throwable, String> describe) throws InterruptedException {
        Map<String, String> left = new TreeMap<>();
        for (Map.Entry<String, KafkaFuture<Void>> deleted : admin.deleteTopics(names).topicNameValues().entrySet()) {
            try {
                deleted.getValue().get();
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                    left.put(deleted.getKey(), describe.apply(e.getCause()));
                }
            }
        }
        return left;
    }

    private List<TopicPartitionInfo> partitions(String name) throws ExecutionException, InterruptedException {
        return onceKnown(() -> admin.describeTopics(List.of(name)).allTopicNames()).get(name).partitions();
    }

    /** Asks about a new topic, of which a broker may not have heard yet. */
    private static <T> T onceKnown(Supplier<KafkaFuture<T>> request) throws ExecutionException, InterruptedException {
        long until = System.nanoTime() + VISIBLE_NS;
        while (true) {
            try {
                return request.get().get();
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof UnknownTopicOrPartitionException) || System.nanoTime() > until) {
                    throw e;
                }
                Thread.sleep(RETRY_MS);
            }
        }
    }

    /**
     * Asks a broker, because the response to the creation has the controller's defaults. Empty for a user who may not
     * read the settings of the topic.
     */
    private Map<String, String> acksSettings(String name) throws ExecutionException, InterruptedException {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        Map<String, String> found = new TreeMap<>();
        try {
            Config config = onceKnown(() -> admin.describeConfigs(List.of(topic)).all()).get(topic);
            for (ConfigEntry entry : config.entries()) {
                if (entry.value() != null && ACKS_SETTINGS.contains(entry.name())) {
                    found.put(entry.name(), entry.value());
                }
            }
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof AuthorizationException)) {
                throw e;
            }
        }
        return found;
    }
}
