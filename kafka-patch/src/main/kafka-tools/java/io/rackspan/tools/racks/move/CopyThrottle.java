// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.drain.AdminDrainCluster;
import io.rackspan.tools.racks.move.BrokerRates.Rate;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.server.config.QuotaConfig;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Limits the rate at which brokers copy their new replicas, and leaves the throttles of others as they are.
 *
 * <p>It throttles only the copying side. kafka-reassign-partitions.sh also configures the brokers that a partition
 * leaves, which fails if they are down.
 *
 * <p>A topic takes no unknown setting that could mark this tool's entries in its list of throttled replicas. They have
 * a leading zero instead, such as 012:4 for partition 12 on broker 4. Brokers read that as the same number, while the
 * controller appends and subtracts entries by their text.
 */
final class CopyThrottle {

    private static final String FOLLOWERS = QuotaConfig.FOLLOWER_REPLICATION_THROTTLED_REPLICAS_CONFIG;
    private static final String ALL = "*";
    private static final Pattern OWN_ENTRY = Pattern.compile("0(0|[1-9]\\d{0,8}):(0|[1-9]\\d{0,9})");

    /** A replica as a topic's list of throttled replicas names it. */
    private record Entry(TopicPartition id, int broker) {

        /** The text that this tool writes. */
        String text() {
            return "0" + id.partition() + ":" + broker;
        }

        boolean isThrottledBy(Set<String> list) {
            return list.contains(text()) || list.contains(id.partition() + ":" + broker) || list.contains(ALL);
        }
    }

    private final Admin admin;
    private final BrokerRates rates;
    private final long rate;
    private final Consumer<String> warnings;
    private final Set<Entry> owned = new HashSet<>();
    private final Set<Integer> limited = new HashSet<>();
    private final Set<Integer> marked = new TreeSet<>();

    /** The entries that this run has removed, by topic. A broker that lags still describes them. */
    private final Map<String, Set<String>> released = new HashMap<>();

    /** @param rate the bytes per second of each broker */
    CopyThrottle(Admin admin, long rate, Consumer<String> warnings) {
        this.admin = admin;
        this.rates = new BrokerRates(admin);
        this.rate = rate;
        this.warnings = warnings;
    }

    /** See {@link Mover.Cluster#resume}. */
    Set<TopicPartition> resume(Inventory inventory) throws ExecutionException, InterruptedException {
        rates.read(inventory.view().brokers().keySet().stream().filter(inventory::responds).toList()).stream()
            .filter(Rate::isMarked).forEach(each -> marked.add(each.broker()));
        Map<String, Set<String>> lists = read(inventory.view().topics().keySet());
        lists.forEach((topic, list) -> list.stream().map(OWN_ENTRY::matcher).filter(Matcher::matches)
            .forEach(entry -> owned.add(new Entry(new TopicPartition(topic, Integer.parseInt(entry.group(1))),
                Integer.parseInt(entry.group(2))))));
        // A list of all replicas takes no entries, so only the mark of the broker shows an earlier run.
        inventory.running().keySet().stream().filter(id -> lists.getOrDefault(id.topic(), Set.of()).contains(ALL))
            .flatMap(id -> marked.stream().map(broker -> new Entry(id, broker)))
            .filter(entry -> isCopying(inventory, entry)).forEach(owned::add);
        List<Entry> running = owned.stream().filter(entry -> isCopying(inventory, entry)).toList();
        limit(inventory, running);
        return running.stream().map(Entry::id).collect(Collectors.toSet());
    }

    /** Throttles the replicas that these moves add. Returns the reason for each topic in which that is rejected. */
    Map<String, String> add(Inventory inventory, List<Move> moves) throws ExecutionException, InterruptedException {
        List<Entry> entries = moves.stream()
            .flatMap(move -> move.added().stream().map(broker -> new Entry(move.id(), broker))).toList();
        limit(inventory, entries);
        Map<String, List<Entry>> byTopic = byTopic(entries);
        Map<String, AlterConfigOp> changes = new HashMap<>();
        read(byTopic.keySet()).forEach((topic, list) -> {
            owned.addAll(byTopic.get(topic));
            if (!list.contains(ALL)) {
                changes.put(topic, change(texts(byTopic.get(topic)), OpType.APPEND));
            }
        });
        Map<String, String> rejected = alter(changes);
        owned.removeIf(entry -> rejected.containsKey(entry.id.topic()) && !isCopying(inventory, entry));
        return rejected;
    }

    /** Removes these partitions from the lists, which would otherwise outgrow the size limit of a setting. */
    void release(Predicate<TopicPartition> ended) throws ExecutionException, InterruptedException {
        Map<String, List<Entry>> byTopic = byTopic(owned.stream().filter(entry -> ended.test(entry.id)).toList());
        Set<String> inUse = topics(owned.stream().map(Entry::id).filter(ended.negate()).toList());
        Map<String, AlterConfigOp> changes = new HashMap<>();
        read(byTopic.keySet()).forEach((topic, list) -> {
            Set<String> removed = texts(byTopic.get(topic));
            Set<String> all = released.computeIfAbsent(topic, __ -> new HashSet<>());
            all.addAll(removed);
            if (!list.contains(ALL)) {
                changes.put(topic, all.containsAll(list) && !inUse.contains(topic)
                    ? change(Set.of(), OpType.DELETE) : change(removed, OpType.SUBTRACT));
            }
        });
        alter(changes).forEach((topic, reason) ->
            warnings.accept("Warning: Topic " + topic + " keeps its " + FOLLOWERS + ": " + reason));
        owned.removeIf(entry -> ended.test(entry.id));
    }

    /** See {@link Mover.Cluster#end}. */
    void end(Inventory inventory) throws ExecutionException, InterruptedException {
        release(id -> !inventory.running().containsKey(id));
        Set<Integer> busy = owned.stream().map(Entry::broker).collect(Collectors.toSet());
        List<Integer> idle = marked.stream().filter(id -> !busy.contains(id) && inventory.responds(id)).toList();
        Set<Integer> shared = idle.isEmpty() ? Set.of() : throttledByOthers(inventory);
        // A rate of this tool that others depend on keeps its mark, from which a later run restores the former one.
        Map<Boolean, List<Rate>> stays = rates.read(idle).stream().filter(Rate::isMarked)
            .collect(Collectors.partitioningBy(each -> each.isReplaced() && shared.contains(each.broker())));
        rates.change(stays.get(false).stream().collect(Collectors.toMap(Rate::broker, Rate::restore)));
        marked.removeAll(idle);
        stays.get(true).forEach(each -> marked.add(each.broker()));
        if (!marked.isEmpty()) {
            warnings.accept("Warning: The throttle stays on " + Outage.nodes("broker", marked) + ". Run this command "
                + "again, or rebalance --finish, when those are running and no reassignment copies to them.");
        }
    }

    /** A broker has one rate for all its copies. If another reassignment depends on that, it stays and is shared. */
    private void limit(Inventory inventory, List<Entry> entries) throws ExecutionException, InterruptedException {
        // Each rate is set once, so that a later run can change it. Kafka's tool or another run may remove it.
        List<Rate> open = rates.read(entries.stream().map(Entry::broker).distinct().filter(inventory::responds)
            .toList()).stream()
            .filter(each -> !limited.contains(each.broker()) || !each.isLimited() || !each.isMarked()).toList();
        Set<Integer> shared = open.stream().anyMatch(Rate::isForeign) ? throttledByOthers(inventory) : Set.of();
        Map<Integer, List<AlterConfigOp>> changes = new HashMap<>();
        for (Rate each : open) {
            boolean stays = each.isForeign() && shared.contains(each.broker());
            if (stays) {
                warnings.accept("Warning: Broker " + each.broker() + " keeps the throttle of another reassignment, "
                    + "which applies to these moves too.");
            }
            changes.put(each.broker(), each.set(stays ? each.value() : Long.toString(rate)));
        }
        marked.addAll(changes.keySet());
        rates.change(changes);
        limited.addAll(changes.keySet());
    }

    /** The brokers that copy a throttled replica for somebody else. A topic that cannot be read may be throttled. */
    private Set<Integer> throttledByOthers(Inventory inventory) throws ExecutionException, InterruptedException {
        Map<String, Set<String>> lists = read(topics(inventory.running().keySet()));
        Set<Integer> found = new HashSet<>();
        inventory.running().forEach((id, target) -> target.stream().map(broker -> new Entry(id, broker))
            .filter(entry -> !owned.contains(entry) && (inventory.partition(id) == null
                || isCopying(inventory, entry) && entry.isThrottledBy(lists.getOrDefault(id.topic(), Set.of()))))
            .forEach(entry -> found.add(entry.broker)));
        return found;
    }

    private static boolean isCopying(Inventory inventory, Entry entry) {
        return inventory.running().containsKey(entry.id) && inventory.partition(entry.id) != null
            && inventory.partition(entry.id).adding().contains(entry.broker);
    }

    /** The throttled followers of each topic. */
    private Map<String, Set<String>> read(Set<String> topics) throws ExecutionException, InterruptedException {
        Map<String, Set<String>> found = new HashMap<>();
        AccessCheck.permitted(ClusterReader.requestTopicConfigs(admin, List.copyOf(topics)), __ -> { })
            .forEach((topic, config) -> found.put(topic.name(), list(config)));
        return found;
    }

    /** Returns the reason for each topic whose change is rejected. */
    private Map<String, String> alter(Map<String, AlterConfigOp> changes)
            throws ExecutionException, InterruptedException {
        Map<String, String> rejected = new HashMap<>();
        for (List<String> batch : AdminDrainCluster.batches(List.copyOf(changes.keySet()))) {
            Map<ConfigResource, Collection<AlterConfigOp>> request = new HashMap<>();
            batch.forEach(topic ->
                request.put(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(changes.get(topic))));
            for (var response : admin.incrementalAlterConfigs(request).values().entrySet()) {
                AdminMoveCluster.rejection(response.getValue())
                    .ifPresent(reason -> rejected.put(response.getKey().name(), reason));
            }
        }
        return rejected;
    }

    private static AlterConfigOp change(Set<String> entries, OpType type) {
        return new AlterConfigOp(new ConfigEntry(FOLLOWERS, String.join(",", entries)), type);
    }

    private static Set<String> list(Config config) {
        return Arrays.stream(config.get(FOLLOWERS).value().split(",")).map(String::trim)
            .filter(each -> !each.isEmpty()).collect(Collectors.toSet());
    }

    private static Set<String> texts(List<Entry> entries) {
        return entries.stream().map(Entry::text).collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<String> topics(Collection<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    }

    private static Map<String, List<Entry>> byTopic(List<Entry> entries) {
        return entries.stream().collect(Collectors.groupingBy(entry -> entry.id.topic()));
    }
}
