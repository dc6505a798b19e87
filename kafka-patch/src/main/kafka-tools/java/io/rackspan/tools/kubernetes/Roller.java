// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;

import net.sourceforge.argparse4j.inf.ArgumentParserException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Restarts the outdated pods of the Helm chart's StatefulSets one at a time. Kubernetes cannot do that itself, because
 * it updates each zone's StatefulSet independently and ignores disruption budgets meanwhile.
 *
 * <p>A pod is evicted once all updated pods are ready and ok-to-stop agrees. The second condition covers pods whose
 * readiness says too little: those of earlier releases, and those that fell behind after they became ready. The roller
 * stores nothing, so it can be restarted at any time.
 */
public final class Roller {

    static final String UP_TO_DATE = "All pods are up to date and ready.";
    /** A restarted kubelet briefly reports running containers as not started, so that state counts only after this. */
    static final long STALLED_MS = 60_000;
    private static final long INTERVAL_MS = 5_000;
    private static final Path READY_FILE = Path.of("/tmp/up-to-date");

    interface Kubernetes {
        Workload workload() throws IOException, InterruptedException;

        boolean hasClusterId() throws IOException, InterruptedException;

        void createClusterId(String id) throws IOException, InterruptedException;

        /** Stops a pod, or throws if its disruption budget does not allow that. */
        void evict(Pod pod) throws IOException, InterruptedException;

        void delete(Pod pod) throws IOException, InterruptedException;
    }

    interface Kafka {
        int activeController() throws IOException, InterruptedException;

        boolean isOkToStop(int nodeId);
    }

    private final Kubernetes kubernetes;
    private final Kafka kafka;
    private final String revision;
    private final Time time;
    private Map<String, Long> idleSinceMs = new HashMap<>();

    Roller(Kubernetes kubernetes, Kafka kafka, String revision, Time time) {
        this.kubernetes = kubernetes;
        this.kafka = kafka;
        this.revision = revision;
        this.time = time;
    }

    /** The arguments are options of kafka-racks.sh ok-to-stop. */
    public static void main(String[] args)
            throws ArgumentParserException, GeneralSecurityException, IOException, InterruptedException {
        Files.deleteIfExists(READY_FILE);
        Roller roller = new Roller(PodEnvironment.kubernetes(), new KafkaQueries(List.of(args)),
            PodEnvironment.variable("RACKSPAN_REVISION"), Time.SYSTEM);
        String reported = "";
        while (true) {
            String status = roller.step();
            if (!status.equals(reported)) {
                System.out.println(Instant.now().truncatedTo(ChronoUnit.SECONDS) + " " + status);
                if (status.equals(UP_TO_DATE)) {
                    Files.writeString(READY_FILE, "");
                } else {
                    Files.deleteIfExists(READY_FILE);
                }
                reported = status;
            }
            Thread.sleep(INTERVAL_MS);
        }
    }

    /** Does the next thing that is safe, if any. Returns what it did or what it waits for. */
    String step() throws InterruptedException {
        try {
            Workload workload = kubernetes.workload();
            List<Pod> stalled = stalled(workload.pods());
            List<String> others = workload.revisions().keySet().stream()
                .filter(set -> !workload.revisions().get(set).equals(revision)).toList();
            if (workload.revisions().isEmpty() || !others.isEmpty()) {
                return "Waiting for the StatefulSets " + others + " to be applied with revision " + revision + ".";
            }
            if (!kubernetes.hasClusterId()) {
                return createClusterId(workload.pods());
            }
            if (workload.wouldCloseBrokers()) {
                return "Waiting for your choice, because a restarted node admits only the namespaces in its "
                    + "NetworkPolicies. Add those of your clients to kafka-brokers and that of Prometheus to "
                    + "kafka-metrics, and then run: kubectl annotate "
                    + "statefulset -l app.kubernetes.io/component=broker,app.kubernetes.io/name=kafka "
                    + Workload.DEFAULTS + "=6";
            }
            return stalled.isEmpty() ? restartNext(workload.pods()) : repair(stalled, workload.pods());
        } catch (IOException e) {
            idleSinceMs.clear();
            return "Trying again. " + (e.getMessage() == null ? e : e.getMessage());
        }
    }

    private String createClusterId(List<Pod> pods) throws IOException, InterruptedException {
        if (pods.stream().anyMatch(Pod::hasStarted)) {
            return "The ConfigMap kafka-cluster-id is missing, so a restarted pod could not start. "
                + "Create it again with the CLUSTER_ID of a running pod.";
        }
        String id = Uuid.randomUuid().toString();
        kubernetes.createClusterId(id);
        return "Created the cluster id " + id + ".";
    }

    /** The outdated pods that have served nothing for a while. Controllers serve nothing while no broker runs. */
    private List<Pod> stalled(List<Pod> pods) {
        long nowMs = time.hiResClockMs();
        boolean hasBrokers = pods.stream().anyMatch(pod -> !pod.isController() && pod.hasStarted());
        List<Pod> idle = pods.stream().filter(Pod::outdated)
            .filter(pod -> !pod.hasStarted() || !hasBrokers && !pod.isReady()).toList();
        Map<String, Long> before = idleSinceMs;
        idleSinceMs = idle.stream().collect(Collectors.toMap(Pod::uid, pod -> before.getOrDefault(pod.uid(), nowMs)));
        return idle.stream().filter(pod -> nowMs - idleSinceMs.get(pod.uid()) >= STALLED_MS).toList();
    }

    /**
     * Repairs a failed change. A stalled pod may instead be in a long log recovery, and the present change may be the
     * broken one. It therefore reaches one pod first, and no further pod while an updated one is not ready.
     */
    private String repair(List<Pod> stalled, List<Pod> pods) throws IOException, InterruptedException {
        List<Pod> free = stalled.stream().filter(pod -> pods.stream().noneMatch(other -> holdsBack(other, pod, pods)))
            .sorted(Comparator.comparing((Pod pod) -> !pod.isController()).thenComparing(pod -> -pod.createdMs()))
            .toList();
        if (free.isEmpty()) {
            return "Waiting for " + names(pods, other -> stalled.stream().anyMatch(pod -> holdsBack(other, pod, pods)))
                + " before replacing " + names(stalled, pod -> true) + ".";
        }
        Pod first = free.get(0);
        Predicate<Pod> isAlike = pod -> pod.isController() == first.isController();
        boolean isProven = pods.stream().filter(isAlike).anyMatch(pod -> !pod.outdated() && pod.isReady());
        boolean needsOthers = first.isController() && readyControllers(pods) == 0;
        List<Pod> chosen = isProven || needsOthers ? free.stream().filter(isAlike).toList() : List.of(first);
        for (Pod pod : chosen) {
            kubernetes.delete(pod); // The budgets count it as down and would forbid its eviction.
        }
        return "Deleted " + names(chosen, pod -> true) + ", which were outdated and served nothing.";
    }

    /** True if a pod's state suggests that the change is broken, and the stalled pod cannot be the reason. */
    private static boolean holdsBack(Pod pod, Pod stalled, List<Pod> pods) {
        // After a rollback, the older pods are up to date although the change never touched them.
        if (pod.outdated() || pod.isReady() || pod.createdMs() < stalled.createdMs()) {
            return false;
        }
        long ready = readyControllers(pods);
        boolean awaitsQuorum = pod.isController() ? ready == 0 && !pod.hasFailed()
            : 2 * ready <= pods.stream().filter(Pod::isController).count();
        return !(stalled.isController() && awaitsQuorum);
    }

    private static long readyControllers(List<Pod> pods) {
        return pods.stream().filter(pod -> pod.isController() && pod.isReady()).count();
    }

    private String restartNext(List<Pod> pods) throws IOException, InterruptedException {
        String awaited = names(pods, pod -> !pod.hasStarted() || !pod.outdated() && !pod.isReady());
        if (!awaited.isEmpty()) {
            return "Waiting for " + awaited + ".";
        }
        List<Pod> outdated = pods.stream().filter(Pod::outdated).toList();
        if (outdated.isEmpty()) {
            return UP_TO_DATE;
        }
        // An unready pod uses up its budget, so it has to be first. Controllers precede brokers, the active one last.
        int active = outdated.stream().anyMatch(Pod::isController) ? kafka.activeController() : -1;
        Pod next = outdated.stream().min(Comparator.comparing(Pod::isReady)
            .thenComparing(pod -> !pod.isController()).thenComparing(pod -> pod.nodeId() == active)
            .thenComparing(Pod::nodeId)).orElseThrow();
        if (!kafka.isOkToStop(next.nodeId())) {
            return "Waiting until it is OK to stop " + next.name() + ".";
        }
        kubernetes.evict(next);
        return "Evicted " + next.name() + ". Outdated pods left: " + (outdated.size() - 1) + ".";
    }

    private static String names(List<Pod> pods, Predicate<Pod> filter) {
        return pods.stream().filter(filter).map(Pod::name).collect(Collectors.joining(", "));
    }
}
