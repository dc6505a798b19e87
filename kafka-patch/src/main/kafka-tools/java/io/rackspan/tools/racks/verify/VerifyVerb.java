// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.verify;

import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;

import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.ClientSettings;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Ports;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.verify.Result;
import io.rackspan.tools.verify.Target;
import io.rackspan.tools.verify.Verifier;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;

/** verify: compares the replicas of running partitions. It needs no controller, and tolerates silent brokers. */
public final class VerifyVerb implements Verb {

    private static final int DEFAULT_TIMEOUT_MS = 10_000;
    private static final int TOPICS_PER_REQUEST = 500;

    @Override
    public String name() {
        return "verify";
    }

    @Override
    public String help() {
        return "Compare the replicas of partitions up to the high watermark, and check their checksums.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        Invocation.addTopicOption(parser);
        parser.addArgument("--partition").metavar("N").type(Integer.class)
            .help("Consider only this partition of the topics given with --topic.");
        parser.addArgument("--throttle").metavar("BYTES").type(Long.class).setDefault(Long.MAX_VALUE)
            .help("Read at most this many bytes per second from all brokers together (default: no limit).");
        parser.addArgument("--was-compacted").action(Arguments.storeTrue())
            .help("Allow for compaction in the topics given with --topic, whatever their cleanup.policy is now.");
        parser.addArgument("--max-keys").metavar("N").type(Integer.class).setDefault(Verifier.DEFAULT_MAX_KEYS)
            .help("Track at most this many keys for each compacted partition, and compare a random share if its "
                + "replicas differ in more (default: " + Verifier.DEFAULT_MAX_KEYS + ").");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        long throttle = call.options().getLong("throttle");
        if (throttle <= 0) {
            throw new UsageException("--throttle must be positive, but is " + throttle + ". Omit it for no limit.");
        }
        int maxKeys = call.options().getInt("max_keys");
        if (maxKeys <= 0) {
            throw new UsageException("--max-keys must be positive, but is " + maxKeys + ".");
        }
        if (call.list("topic").isEmpty()
            && (call.options().get("partition") != null || call.options().getBoolean("was_compacted"))) {
            throw new UsageException("--partition and --was-compacted need --topic.");
        }
        AdminClientConfig config = ClientSettings.config(call.options());
        String timeout = AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG;
        int timeoutMs = config.originals().containsKey(timeout) ? config.getInt(timeout)
            : Math.min(DEFAULT_TIMEOUT_MS, config.getInt(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG));
        Map<Integer, Node> brokers = new HashMap<>();
        call.connection().routeToAny();
        List<Target> targets = targets(call.admin(), call, brokers);
        Verifier verifier = new Verifier(brokers,
            () -> ClientUtils.createChannelBuilder(config, Time.SYSTEM, new LogContext()), timeoutMs, throttle,
            maxKeys);
        verifier.skip(Ports.unreachable(brokers.values()));
        long began = Time.SYSTEM.hiResClockMs();
        List<Result> results = verifier.verify(targets, done -> System.err.println("Verified " + done + " of "
            + Report.count(targets.size(), "partition") + "; read " + Report.size(verifier.bytesRead()) + "."));
        return new VerifyReport(results, verifier.bytesRead(), Time.SYSTEM.hiResClockMs() - began).print(call.output());
    }

    private static List<Target> targets(Admin admin, Invocation call, Map<Integer, Node> brokers)
            throws ExecutionException, InterruptedException, UsageException {
        List<String> named = call.list("topic");
        List<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get().stream()
            .filter(name -> named.isEmpty() || named.contains(name)).sorted().toList();
        Set<String> denied = new HashSet<>();
        List<Target> targets = new ArrayList<>();
        for (int from = 0; from < names.size(); from += TOPICS_PER_REQUEST) {
            List<String> some = names.subList(from, Math.min(names.size(), from + TOPICS_PER_REQUEST));
            var configs = AccessCheck.permitted(
                admin.describeConfigs(some.stream().map(VerifyVerb::resource).toList()).values(),
                resource -> denied.add(resource.name()));
            var topics =
                new TreeMap<>(AccessCheck.permitted(admin.describeTopics(some).topicNameValues(), denied::add));
            for (TopicDescription topic : topics.values()) {
                topic.partitions().stream().flatMap(partition -> partition.replicas().stream())
                    .filter(node -> !node.isEmpty()).forEach(node -> brokers.put(node.id(), node));
                if (configs.containsKey(resource(topic.name()))) {
                    targets.addAll(targets(topic, configs.get(resource(topic.name())), call));
                }
            }
        }
        call.output().restrict(new AccessCheck(admin, Set.copyOf(names), denied).of(named));
        for (String name : call.readable("topic")) {
            if (!names.contains(name)) {
                throw new UsageException("Topic '" + name + "' does not exist.");
            }
        }
        return targets;
    }

    private static List<Target> targets(TopicDescription topic, Config config, Invocation call) throws UsageException {
        Integer only = call.options().getInt("partition");
        Target.Cleanup cleanup = Target.Cleanup.of(config, call.options().getBoolean("was_compacted"));
        int maxBatchBytes = Integer.parseInt(config.get(TopicConfig.MAX_MESSAGE_BYTES_CONFIG).value().trim());
        List<Target> targets = new ArrayList<>();
        for (TopicPartitionInfo info : topic.partitions()) {
            if (only == null || only == info.partition()) {
                targets.add(new Target(new TopicIdPartition(topic.topicId(), info.partition(), topic.name()),
                    info.leader() == null ? -1 : info.leader().id(), ClusterReader.ids(info.replicas()),
                    ClusterReader.ids(info.isr()), cleanup, maxBatchBytes));
            }
        }
        if (targets.isEmpty()) {
            throw new UsageException("Topic '" + topic.name() + "' has no partition " + only + ".");
        }
        return targets;
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }
}
