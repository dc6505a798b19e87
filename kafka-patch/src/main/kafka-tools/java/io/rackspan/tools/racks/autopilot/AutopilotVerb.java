// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.utils.Time;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.AccessCheck;
import io.rackspan.tools.racks.connect.ClusterReader;
import io.rackspan.tools.racks.connect.Failures;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.QuorumWatch;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.degrade.DegradeChange;
import io.rackspan.tools.racks.drain.AdminDrainCluster;
import io.rackspan.tools.racks.inspect.NodeWarnings;

import net.sourceforge.argparse4j.impl.Arguments;
import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** autopilot: runs an {@link Autopilot} until it is stopped. */
public final class AutopilotVerb implements Verb {

    private static final long PAUSE_MS = 1_000;

    /** After a longer gap between two readings, nobody knows whether a condition has lasted. */
    private static final long MAX_GAP_MS = 30_000;

    @Override
    public String name() {
        return "autopilot";
    }

    @Override
    public String help() {
        return "Degrade and restore topics, and keep their leaders in chosen racks, as a policy file says.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("--policy").metavar("FILE").required(true)
            .help("The policy in YAML. config/autopilot/policy.yaml is an example.");
        parser.addArgument("--dry-run").action(Arguments.storeTrue())
            .help("List the selected topics and log the decisions, but change nothing.");
        parser.addArgument("--once").action(Arguments.storeTrue())
            .help("Exit as soon as no decision is pending; with --dry-run, after one pass.");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        Policy policy = PolicyFile.read(call.options().getString("policy"));
        boolean dryRun = call.options().getBoolean("dry_run");
        boolean once = call.options().getBoolean("once");
        DecisionLog log = new DecisionLog(call.output(), dryRun);
        Autopilot autopilot = new Autopilot(policy, new AdminDrainCluster(call), decisions -> apply(call, decisions),
            () -> NodeWarnings.readHeldFailover(call), log, dryRun);
        ClusterReader reader = new ClusterReader(call.connection(), false);
        PermissionWatch permissions = new PermissionWatch(call.admin());
        Long lastMs = null;
        while (true) {
            try {
                ClusterReader.Snapshot snapshot = QuorumWatch.run(call.connection()::route, gateway -> {
                    Reach reach = reach(call, policy);
                    return reader.read(gateway).with(reach);
                });
                long nowMs = Time.SYSTEM.hiResClockMs();
                if (lastMs == null) {
                    policy.check(snapshot.view());
                } else if (nowMs - lastMs > MAX_GAP_MS) {
                    autopilot.forget();
                }
                log.add("watch", "", "the controller responds through broker " + call.connection().gateway().id());
                boolean isPending = autopilot.pass(snapshot, permissions.recent(snapshot, nowMs, once), nowMs);
                lastMs = Time.SYSTEM.hiResClockMs();
                if (once && (dryRun || !isPending)) {
                    return Verdict.of(!autopilot.hasFailed()).exitCode();
                }
            } catch (ExecutionException | KafkaException e) {
                if (once) {
                    throw e;
                }
                autopilot.forget();
                log.add(DecisionLog.FAILED, "", Failures.describe(e));
            } finally {
                log.endPass();
            }
            Thread.sleep(PAUSE_MS);
        }
    }

    /** Only a rule with a site has to know of a cut link. */
    private static Reach reach(Invocation call, Policy policy) throws ExecutionException, InterruptedException {
        return policy.degrades().stream().allMatch(rule -> rule.site() == null) ? Reach.ALL
            : call.connection().brokerSettings().recentReach(List.copyOf(call.admin().describeCluster().nodes().get()));
    }

    /**
     * Kafka cannot make a change of settings conditional. Reading them again right before the request keeps the
     * autopilot from replacing a change that an operator or another autopilot has made during the pass.
     */
    private static Map<String, String> apply(Invocation call, List<DegradePlan.Decision> decisions)
            throws ExecutionException, InterruptedException {
        Map<String, String> failures = new HashMap<>();
        Map<ConfigResource, Config> configs = AccessCheck.permitted(ClusterReader.requestTopicConfigs(call.admin(),
            decisions.stream().map(decision -> decision.topic().name()).toList()),
            topic -> failures.put(topic.name(), "a degrade needs DESCRIBE_CONFIGS on the topic"));
        Map<String, String> requests = new HashMap<>();
        for (DegradePlan.Decision decision : decisions) {
            Config now = configs.get(new ConfigResource(ConfigResource.Type.TOPIC, decision.topic().name()));
            if (now != null && ClusterReader.stored(now).equals(decision.topic().own())) {
                requests.put(decision.topic().name(), decision.value());
            }
        }
        for (var response : DegradeChange.send(call, requests).entrySet()) {
            try {
                response.getValue().get();
            } catch (ExecutionException e) {
                failures.put(response.getKey().name(), e.getCause() instanceof AuthorizationException
                    ? Autopilot.NEEDS_ALTER_CONFIGS : Failures.describe(e));
            }
        }
        return failures;
    }
}
