// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients.admin;

import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.DefaultHostResolver;
import org.apache.kafka.clients.MetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.internals.AdminBootstrapAddresses;
import org.apache.kafka.clients.admin.internals.AdminMetadataManager;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Makes an admin client send to one chosen broker every request that any broker can serve. Kafka picks a broker at
 * random, so behind a cut link half of the requests wait for a timeout. Without a choice, and after the connection to
 * the chosen broker has failed, the client behaves as usual.
 */
public final class AdminRoute extends AdminMetadataManager {

    private final AtomicReference<Node> chosen = new AtomicReference<>();
    private boolean isMetadataNeeded;

    public AdminRoute(AdminClientConfig config) {
        super(new LogContext(), config.getLong(AdminClientConfig.RETRY_BACKOFF_MS_CONFIG),
            config.getLong(AdminClientConfig.METADATA_MAX_AGE_CONFIG), false);
        update(Cluster.bootstrap(AdminBootstrapAddresses.fromConfig(config).addresses()), Time.SYSTEM.milliseconds());
    }

    /** Creates the one client that follows this route. */
    public Admin connect(AdminClientConfig config) {
        return KafkaAdminClient.createInternal(config, this, networkClient(config, updater()), Time.SYSTEM);
    }

    /** A network client with the settings of an admin client. */
    public static NetworkClient networkClient(AdminClientConfig config, MetadataUpdater updater) {
        return ClientUtils.createNetworkClient(config, KafkaAdminClient.generateClientId(config), new Metrics(),
            "admin-client", new LogContext(), new ApiVersions(), Time.SYSTEM, 1,
            config.getInt(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG), null, updater, new DefaultHostResolver(), null,
            null);
    }

    /** Applies to the requests that have no broker yet. Any thread may call it. */
    public void choose(Node broker) {
        chosen.set(broker);
    }

    @Override
    public Node controller() {
        Node broker = chosen.get(); // Every broker forwards requests to the controller.
        return broker == null ? super.controller() : broker;
    }

    @Override
    public void requestUpdate() {
        isMetadataNeeded = true;
        super.requestUpdate();
    }

    /** The first metadata request waits for the first call, so that it follows the route too. */
    @Override
    public long metadataFetchDelayMs(long now) {
        return isMetadataNeeded ? super.metadataFetchDelayMs(now) : Long.MAX_VALUE;
    }

    @Override
    public AdminMetadataUpdater updater() {
        return new AdminMetadataUpdater() {
            @Override
            public List<Node> fetchNodes() {
                Node broker = chosen.get();
                return broker == null ? super.fetchNodes() : List.of(broker);
            }

            @Override
            public void handleServerDisconnect(long now, String id, Optional<AuthenticationException> failure) {
                chosen.updateAndGet(broker -> broker != null && broker.idString().equals(id) ? null : broker);
                super.handleServerDisconnect(now, id, failure);
            }
        };
    }
}
