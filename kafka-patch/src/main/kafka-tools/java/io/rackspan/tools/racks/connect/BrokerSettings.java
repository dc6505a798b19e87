// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import io.rackspan.tools.racks.common.Reach;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.common.utils.Time;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;

/**
 * Reads the settings of each running broker, which is the only part of a reading that needs more than the gateway. It
 * waits for a slow broker to respond and for a dead one to be fenced, but not for one behind a cut link.
 */
public final class BrokerSettings {

    /** The wait for any broker. It is longer than Kafka's default session. */
    static final long PATIENCE_MS = 20_000;

    /** Shorter than the test of the ports, so that a broker that died before that test does not count as heard. */
    private static final long HEARD_MS = 1_500;

    /** Spares the later readings of a verb the test of the ports. */
    private static final long MEMORY_MS = 10_000;
    private static final long USUAL_MS = 300;

    /** More frequent tests would fill the backlog of a paused broker's port. */
    private static final long RECHECK_MS = 800;
    private static final long STEP_MS = 20;

    /** See {@link Ports#unreachable}. */
    interface Network {
        Set<Node> unreachable(Collection<Node> nodes) throws InterruptedException;
    }

    /**
     * @param silent the brokers that have not responded
     * @param cutOff those of them that the controller hears, and that the network does not reach from here
     */
    record Result(List<Config> configs, List<Node> silent, List<Node> cutOff) { }

    private final Admin admin;
    private final Network network;
    private final Time time;
    private final Map<Node, Long> unreachableUntilMs = new ConcurrentHashMap<>();
    private FutureTask<Set<Node>> portTest;
    private Set<Node> lastUnreachable;

    BrokerSettings(Admin admin, Network network, Time time) {
        this.admin = admin;
        this.network = network;
        this.time = time;
    }

    /** @throws NetworkException if one of the brokers is fenced meanwhile, which outdates the rest of the reading */
    Result read(List<Node> brokers) throws ExecutionException, InterruptedException {
        var responses = admin.describeConfigs(brokers.stream().map(BrokerSettings::resource).toList()).values();
        Predicate<Node> hasResponded = broker -> responses.get(resource(broker)).isDone();
        long deadlineMs = time.hiResClockMs() + PATIENCE_MS;
        List<Node> silent = new ArrayList<>(brokers);
        List<Node> cutOff = List.of();
        long pauseMs = USUAL_MS;
        while (!cutOff.containsAll(silent) && time.hiResClockMs() < deadlineMs) {
            for (long waitedMs = 0; waitedMs < pauseMs && !silent.isEmpty(); waitedMs += STEP_MS) {
                time.sleep(STEP_MS);
                silent.removeIf(hasResponded);
            }
            cutOff = silent.isEmpty() ? List.of() : cutOff(silent);
            pauseMs = RECHECK_MS;
            silent.removeIf(hasResponded);
        }
        List<Config> configs = new ArrayList<>();
        for (Node broker : brokers) {
            if (!silent.contains(broker)) {
                configs.add(responses.get(resource(broker)).get());
                unreachableUntilMs.remove(broker);
            }
        }
        return new Result(configs, silent, cutOff.stream().filter(silent::contains).toList());
    }

    private List<Node> cutOff(List<Node> silent) throws ExecutionException, InterruptedException {
        unreachableUntilMs.values().removeIf(untilMs -> untilMs < time.hiResClockMs());
        network.unreachable(silent.stream().filter(broker -> !unreachableUntilMs.containsKey(broker)).toList())
            .forEach(broker -> unreachableUntilMs.put(broker, time.hiResClockMs() + MEMORY_MS));
        if (!ClusterReader.ids(List.copyOf(admin.describeCluster().nodes().get()))
                .containsAll(ClusterReader.ids(silent))) {
            throw new NetworkException("A broker went down while the cluster was being read. Run the command again");
        }
        return heardByController(silent.stream().filter(unreachableUntilMs::containsKey).toList());
    }

    private List<Node> heardByController(List<Node> unreachable) throws ExecutionException, InterruptedException {
        if (unreachable.isEmpty()) {
            return unreachable;
        }
        QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
        return unreachable.stream().filter(broker -> ClusterReader.hasFetched(quorum, broker.id(), HEARD_MS)).toList();
    }

    /**
     * The brokers that are behind a cut link, according to the latest test of their ports. The tests run in the
     * background, and only the first one is waited for.
     */
    public synchronized Reach recentReach(List<Node> brokers) throws ExecutionException, InterruptedException {
        if (portTest == null || portTest.isDone()) {
            lastUnreachable = portTest == null ? network.unreachable(brokers) : portTest.get();
            portTest = new FutureTask<>(() -> network.unreachable(brokers));
            KafkaThread.daemon("port-test", portTest).start();
        }
        List<Node> silent = brokers.stream().filter(lastUnreachable::contains).toList();
        return new Reach(ClusterReader.ids(silent), ClusterReader.ids(heardByController(silent)));
    }

    private static ConfigResource resource(Node broker) {
        return new ConfigResource(ConfigResource.Type.BROKER, broker.idString());
    }
}
