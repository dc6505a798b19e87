// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import kafka.server.ReplicaManager;

import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.common.RackspanVersion;
import io.rackspan.common.Rule;
import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.config.PipeliningConfigs;
import io.rackspan.metadata.BrokerRacks;
import io.rackspan.metadata.RackRules;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** One broker's part in relayed replication, as a leader, a relay and a mate. Its threads start when first needed. */
public final class Relay {

    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);
    /** Enough that a follower that is served from disk does not delay the others. */
    private static final int READERS = 4;

    private final ReplicaManager replicas;
    private final BrokerView view;
    private final ScheduledThreadPoolExecutor readers = pool(READERS, "relay-checksum-%d");
    private final ScheduledThreadPoolExecutor timer = pool(1, "relay-timer-%d");
    private final References references;
    private final RelayServer server;
    private final RelayMeters meters;
    private String loggedObstacle;

    public Relay(ReplicaManager replicas, int brokerId, KafkaMetricsGroup metrics) {
        LocalReplicas local = new LocalReplicas(replicas);
        this.replicas = replicas;
        this.view = new BrokerView(replicas);
        this.references = new References(brokerId, local, readers);
        this.server = new RelayServer(local::log, timer, Time.SYSTEM);
        this.meters = new RelayMeters(metrics);
    }

    private static ScheduledThreadPoolExecutor pool(int threads, String name) {
        ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(threads,
            ThreadUtils.createThreadFactory(name, true), new ThreadPoolExecutor.DiscardPolicy());
        pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return pool;
    }

    /** The rack of a broker, or null if it has none. */
    static String namedRack(ReplicaManager replicas, int broker) {
        BrokerRacks racks = replicas.metadataCache().brokerRacks();
        String rack = racks == null ? null : racks.rackOf(broker);
        return BrokerRacks.UNNAMED.equals(rack) ? null : rack;
    }

    /**
     * Handles a mate's request for records. Returns false for any other fetch, and if this broker must not serve the
     * request. That is then an ordinary fetch without partitions, and its ranges have not been read.
     */
    public boolean serve(RequestContext context, FetchRequest request, BooleanSupplier hasClusterAction,
                         Consumer<FetchResponse> respond) {
        boolean isServed = Copies.areIn(request.data()) && request.version() >= 13 && view.isEnabled() &&
            context.fromPrivilegedListener && hasClusterAction.getAsBoolean();
        if (isServed) {
            server.handle(request.data(), respond);
        }
        return isServed;
    }

    /** Sends the response to an ordinary fetch of a follower. Only an authorized one gets records. */
    public void respond(FetchRequest request, FetchResponse response, Runnable send) {
        boolean mayRefer = Offer.isIn(request.data()) && request.version() >= 13 && response.data().responses().stream()
            .anyMatch(topic -> topic.partitions().stream().anyMatch(data -> FetchResponse.recordsSize(data) > 0));
        respond(mayRefer ? Offer.in(request.data()) : null, request.replicaId(), response, send);
    }

    /** Replaces records by references as far as the offer, which may be null, allows. Any thread may then send. */
    public void respond(Offer offer, int follower, FetchResponse response, Runnable send) {
        if (offer != null && view.isEnabled()) {
            references.refer(offer, follower, response.data(), send);
        } else {
            send.run();
        }
    }

    /** The client of a new fetcher. */
    public RelayClient client(int leader, FetcherClient fetcher, LogContext context) {
        return new RelayClient(leader, fetcher, view, meters, server::appended, Time.SYSTEM, context);
    }

    /** Warns once if the setting is on in vain. Call it on the metadata thread, after the settings were applied. */
    public void metadataChanged() {
        String obstacle = view.isEnabled() ? obstacle() : null;
        if (obstacle != null && !obstacle.equals(loggedObstacle)) {
            LOG.warn("{}=true has no effect on this broker, because {}", PipeliningConfigs.RELAY_ENABLE, obstacle);
        }
        loggedObstacle = obstacle;
    }

    private String obstacle() {
        RackRules rules = RackRules.of(replicas.metadataCache());
        if (!Rule.RELAY.isAvailable(rules.level())) {
            return RackspanVersion.FEATURE_NAME + " is below level 3. " + RackspanVersion.howToRaise();
        } else if (replicas.config().rack().isEmpty()) {
            return "it has no broker.rack. Set one.";
        } else if (!rules.applies(Rule.RELAY)) {
            return "no topic has min.insync.racks above 1. It applies to such topics only.";
        } else if (!replicas.config().getBoolean(EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE)) {
            return EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE + " is false, which a leader needs to notice a stalled " +
                "relay. Turn it on. Partitions that other brokers lead are still relayed.";
        }
        return null;
    }

    /** Call it after the fetchers have ended. Reads are not interrupted, because an interrupt closes the log file. */
    public void shutdown() throws InterruptedException {
        meters.remove();
        timer.shutdown();
        readers.shutdown();
        timer.awaitTermination(30, TimeUnit.SECONDS);
        readers.awaitTermination(30, TimeUnit.SECONDS);
    }
}
