// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.AdminRoute;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.utils.Time;

import io.rackspan.controllers.QuorumHealth;

import java.time.Duration;
import java.util.List;

/** An admin client that works from inside a broken network, because it follows a {@link GatewaySearch}. */
public final class Connection implements AutoCloseable {

    private final AdminRoute route;
    private final Admin admin;
    private final GatewaySearch search;
    private final BrokerSettings brokerSettings;

    public Connection(AdminClientConfig config) {
        route = new AdminRoute(config);
        admin = route.connect(config);
        List<Node> bootstrap = Cluster.bootstrap(ClientUtils.parseAndValidateAddresses(config)).nodes();
        search = new GatewaySearch(AdminRoute.networkClient(config, new ManualMetadataUpdater()), bootstrap,
            config.getInt(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG), Time.SYSTEM);
        brokerSettings = new BrokerSettings(admin, Ports::unreachable, Time.SYSTEM);
    }

    public Admin admin() {
        return admin;
    }

    public BrokerSettings brokerSettings() {
        return brokerSettings;
    }

    /** The broker that gets the requests; null before the first {@link #route}. */
    public Node gateway() {
        return search.gateway();
    }

    /** The state of the controller quorum at the latest {@link #route}. */
    public QuorumHealth quorumHealth() {
        return search.quorumHealth();
    }

    /** Chooses the broker for the next requests. See {@link GatewaySearch#find}. */
    public Node route() throws InterruptedException {
        try {
            return search.find();
        } finally {
            route.choose(search.gateway());
        }
    }

    /** Chooses a broker for requests that need no controller. */
    public void routeToAny() throws InterruptedException {
        route.choose(search.findAny());
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO); // Requests that are still unanswered must not delay the exit.
        search.close();
    }
}
