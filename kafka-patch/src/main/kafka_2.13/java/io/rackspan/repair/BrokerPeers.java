// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import kafka.server.BrokerBlockingSender;
import kafka.server.KafkaConfig;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.network.BrokerEndPoint;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The connections of one thread to other brokers. It fetches as a move between log directories does, which leaders and
 * followers of every build answer up to their log end, and which changes nothing there.
 */
final class BrokerPeers implements Peers {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerPeers.class);

    /** The first version with topic ids. */
    private static final short MIN_VERSION = 13;

    private final KafkaConfig config;
    private final Metrics metrics;
    private final Supplier<MetadataImage> metadata;
    private final int fetcherId;
    private final Map<Integer, BrokerBlockingSender> senders = new ConcurrentHashMap<>();
    private volatile boolean isCancelled;

    /** @param fetcherId tells the metrics of these connections from others */
    BrokerPeers(KafkaConfig config, Metrics metrics, Supplier<MetadataImage> metadata, int fetcherId) {
        this.config = config;
        this.metrics = metrics;
        this.metadata = metadata;
        this.fetcherId = fetcherId;
    }

    @Override
    public Optional<FetchResponseData.PartitionData> fetch(int broker, TopicIdPartition partition, long offset,
                                                           int maxBytes, Optional<Integer> lastEpoch) {
        BrokerRegistration registration = metadata.get().cluster().broker(broker);
        Node node = registration == null || registration.fenced() || isCancelled ? null
            : registration.node(config.interBrokerListenerName().value()).orElse(null);
        if (node == null) {
            return Optional.empty();
        }
        var wanted = new FetchRequest.PartitionData(partition.topicId(), offset, -1, maxBytes, Optional.empty(),
            lastEpoch);
        FetchRequest.Builder request = new FetchRequest.Builder(MIN_VERSION, ApiKeys.FETCH.latestVersion(false),
            FetchRequest.FUTURE_LOCAL_REPLICA_ID, -1, 0, 0, Map.of(partition.topicPartition(), wanted));
        try {
            FetchResponse response = (FetchResponse) sender(node).sendRequest(request).responseBody();
            return response.data().responses().stream().flatMap(topic -> topic.partitions().stream()).findFirst();
        } catch (Exception e) { // Scala declares no IOException.
            LOG.info("Cannot read {} from broker {}: {}", partition.topicPartition(), broker, e.toString());
            disconnect(broker);
            return Optional.empty();
        }
    }

    private BrokerBlockingSender sender(Node node) {
        String name = "broker-" + config.brokerId() + "-repair";
        return senders.computeIfAbsent(node.id(), id -> new BrokerBlockingSender(
            new BrokerEndPoint(id, node.host(), node.port()), config, metrics, Time.SYSTEM, fetcherId, name,
            new LogContext("[" + name + "] ")));
    }

    private void disconnect(int broker) {
        BrokerBlockingSender sender = senders.remove(broker);
        if (sender != null) {
            sender.initiateClose();
            Utils.closeQuietly(sender::close, "the connection to broker " + broker);
        }
    }

    @Override
    public void disconnect() {
        senders.keySet().forEach(this::disconnect);
    }

    @Override
    public void cancel() {
        isCancelled = true;
        senders.values().forEach(BrokerBlockingSender::initiateClose);
    }
}
