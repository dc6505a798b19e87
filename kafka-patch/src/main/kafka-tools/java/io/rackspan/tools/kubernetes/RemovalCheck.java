// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import io.rackspan.tools.racks.common.Report;

import org.apache.kafka.common.TopicPartition;

import com.fasterxml.jackson.databind.JsonNode;

import net.sourceforge.argparse4j.inf.ArgumentParserException;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The Helm chart's hook before an upgrade or a rollback. It fails if the change removes a broker that has replicas,
 * or if a changed default would cut off clients. It asks Kafka only about a change that removes brokers, so every other
 * change can repair a cluster in any state.
 */
public final class RemovalCheck {

    static final int ALLOWED = 0;
    static final int REJECTED = 1;
    static final int UNKNOWN = 3;
    private static final String WAYS_OUT = "\nTo keep all brokers, upgrade with values whose zones have them. "
        + "To skip this check, give Helm --no-hooks, or set removalCheck.enabled=false."
        + "\nIf `helm history` now shows pending-rollback, first roll back to the revision that it shows as deployed.";

    interface Kafka {
        /** The partitions of each broker that has any. */
        Map<Integer, List<TopicPartition>> replicas() throws IOException, InterruptedException;
    }

    record Verdict(int exitCode, String text) {
    }

    private RemovalCheck() {
    }

    /** The arguments are the connection options of kafka-racks.sh. */
    public static void main(String[] args)
            throws ArgumentParserException, GeneralSecurityException, InterruptedException {
        Set<String> kept = Set.of(PodEnvironment.variable("RACKSPAN_BROKER_PODS").split(","));
        Verdict verdict;
        try {
            KubernetesApi kubernetes = PodEnvironment.kubernetes();
            String choices = System.getenv("RACKSPAN_CHANGED_DEFAULTS");
            verdict = choices != null && hasEarlierDefaults(kubernetes.statefulSets()) ? new Verdict(REJECTED, choices)
                : judge(kubernetes.workload().pods(), kept, new KafkaQueries(List.of(args)));
        } catch (IOException e) {
            verdict = new Verdict(UNKNOWN, "Cannot list the brokers in Kubernetes: " + e + WAYS_OUT);
        }
        System.out.println(verdict.text());
        System.exit(verdict.exitCode());
    }

    /** True if a chart before 4.3.1-6 made the brokers. Under Argo CD, the chart cannot look that up itself. */
    static boolean hasEarlierDefaults(JsonNode statefulSets) {
        for (JsonNode set : statefulSets.path("items")) {
            if (set.at("/spec/selector/matchLabels").path("app.kubernetes.io/component").asText().equals("broker")
                    && !set.at("/metadata/annotations").has("rackspan.io/defaults")) {
                return true;
            }
        }
        return false;
    }

    /** Compares the names of pods, because a node id in another StatefulSet gets an empty volume. */
    static Verdict judge(List<Pod> pods, Set<String> kept, Kafka kafka) throws InterruptedException {
        List<Pod> brokers = pods.stream().filter(pod -> !pod.isController() && pod.nodeId() >= 0).toList();
        List<Pod> removed = brokers.stream().filter(pod -> !kept.contains(pod.name())).toList();
        if (removed.isEmpty()) {
            return new Verdict(ALLOWED, "The change removes no broker.");
        }
        String change = "The change removes " + removed.stream().map(Pod::name).collect(Collectors.joining(", ")) + ".";
        if (brokers.stream().noneMatch(Pod::isReady)) {
            return new Verdict(ALLOWED, "Warning: " + change + " No broker is ready, so their replicas were not "
                + "checked. Their volumes stay. Run kafka-racks.sh status once the cluster is back.");
        }
        try {
            return judgeReplicas(change, removed, kafka.replicas());
        } catch (IOException e) {
            return new Verdict(UNKNOWN, change + " " + e.getMessage() + WAYS_OUT);
        }
    }

    private static Verdict judgeReplicas(String change, List<Pod> removed, Map<Integer, List<TopicPartition>> held) {
        List<Integer> inUse = removed.stream().map(Pod::nodeId).filter(held::containsKey).toList();
        if (inUse.isEmpty()) {
            return new Verdict(ALLOWED, change + " No partition has a replica there.");
        }
        StringBuilder text = new StringBuilder(change);
        for (int id : inUse) {
            text.append("\nBroker " + id + " still has replicas of " + Report.some(held.get(id)) + ".");
        }
        return new Verdict(REJECTED, text + "\nMove them first, with kafka-racks.sh rebalance --empty "
            + inUse.stream().map(String::valueOf).collect(Collectors.joining(",")) + " --throttle RATE." + WAYS_OUT);
    }
}
