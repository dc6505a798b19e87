// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

import io.rackspan.common.Degrade;
import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.TopicMinimums;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestTestUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.test.TestUtils;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Six brokers behind a client's selector, in simulated time: 1 and 2 in rack a, 3 and 4 in rack b, 5 and 6 in rack c.
 * They answer ApiVersions and Metadata requests. Any other request blocks its connection until a test answers it.
 */
final class SimulatedBrokers implements Selectable {

    /** Topics with one partition each, which require two racks and one rack. */
    static final String SPANNING = "spanning";
    static final String PLAIN = "plain";

    private static final int BASE_PORT = 9000;
    private static final List<Integer> ALL = IntStream.rangeClosed(1, 6).boxed().toList();

    /** Brokers that neither accept connections nor respond. */
    final Set<Integer> dark = new HashSet<>();
    final Set<Integer> fenced = new HashSet<>();
    /** The broker of each connection attempt and of each Metadata request, in order. */
    final List<Integer> connectedTo = new ArrayList<>();
    final List<Integer> askedForMetadata = new ArrayList<>();
    /** The broker of each open connection. */
    final Map<String, Integer> open = new HashMap<>();
    short level = RackspanVersion.RSV_3.featureLevel();
    boolean reportsMinimums = true;
    boolean isDegraded;

    private final Time time;
    private final Map<Integer, MetadataResponse> frozen = new HashMap<>();
    private final Set<String> connecting = new HashSet<>();
    private final Map<String, Queue<RequestHeader>> unanswered = new HashMap<>();
    private final List<NetworkReceive> late = new ArrayList<>();
    private final List<NetworkSend> queued = new ArrayList<>();
    private final List<NetworkSend> sent = new ArrayList<>();
    private final List<NetworkReceive> received = new ArrayList<>();
    private final List<String> connected = new ArrayList<>();
    private int leader = 1;
    private int leaderEpoch = 5;

    SimulatedBrokers(Time time) {
        this.time = time;
    }

    static Node node(int id) {
        return new Node(id, "127.0.0.1", BASE_PORT + id, String.valueOf((char) ('a' + (id - 1) / 2)));
    }

    void elect(int broker) {
        leader = broker;
        leaderEpoch++;
    }

    /** These brokers keep serving the current metadata, as if they had lost the controller. */
    void freezeMetadata(Integer... brokers) {
        for (int broker : brokers) {
            frozen.put(broker, metadata());
        }
    }

    private MetadataResponse metadata() {
        List<Node> nodes = ALL.stream().filter(id -> !fenced.contains(id)).map(SimulatedBrokers::node).toList();
        return MetadataResponse.prepareResponse(ApiKeys.METADATA.latestVersion(), 0, nodes, "cluster", 1,
            List.of(topic(SPANNING, 2), topic(PLAIN, 1)),
            MetadataResponse.AUTHORIZED_OPERATIONS_OMITTED);
    }

    private MetadataResponseTopic topic(String name, int racks) {
        MetadataResponseTopic topic = new MetadataResponseTopic().setName(name).setPartitions(List.of(
            new MetadataResponsePartition().setLeaderId(leader).setLeaderEpoch(leaderEpoch).setReplicaNodes(ALL)
                .setIsrNodes(ALL)));
        if (reportsMinimums) {
            Map<String, String> settings = !isDegraded ? Map.of("min.insync.racks", "" + racks)
                : Map.of("min.insync.racks", "1", Degrade.NAME, new Degrade(1, "" + racks, Instant.EPOCH, Instant.MAX,
                    "User:a", "test", 1).toString());
            var resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
            var configs = new ConfigurationsImage(Map.of(resource, new ConfigurationImage(resource, settings)));
            TopicMinimums.declare(TopicMinimums.of(configs, 2, 1), List.of(topic));
        }
        return topic;
    }

    private ApiVersionsResponse apiVersions() {
        ApiVersionsResponse response = TestUtils.defaultApiVersionsResponse(ListenerType.BROKER);
        response.data().setFinalizedFeaturesEpoch(level).finalizedFeatures().add(
            new FinalizedFeatureKey().setName(RackspanVersion.FEATURE_NAME).setMinVersionLevel(level)
                .setMaxVersionLevel(level));
        return response;
    }

    @Override
    public void poll(long timeout) {
        List.of(sent, received, connected).forEach(List::clear);
        connecting.stream().filter(id -> !dark.contains(open.get(id))).forEach(connected::add);
        connected.forEach(connecting::remove);
        queued.forEach(this::deliver);
        queued.clear();
        received.addAll(late);
        late.clear();
        time.sleep(sent.isEmpty() && received.isEmpty() && connected.isEmpty() ? Math.max(1, timeout) : 1);
    }

    private void deliver(NetworkSend send) {
        sent.add(send);
        ByteBuffer bytes = TestUtils.toBuffer(send);
        bytes.getInt();
        RequestHeader header = RequestHeader.parse(bytes);
        String id = send.destinationId();
        int broker = open.get(id);
        AbstractResponse response = header.apiKey() == ApiKeys.API_VERSIONS ? apiVersions() : null;
        if (header.apiKey() == ApiKeys.METADATA) {
            askedForMetadata.add(broker);
            response = frozen.getOrDefault(broker, metadata());
        }
        Queue<RequestHeader> waiting = unanswered.computeIfAbsent(id, key -> new ArrayDeque<>());
        if (response == null || dark.contains(broker) || !waiting.isEmpty()) {
            waiting.add(header);
        } else {
            received.add(serialize(id, header, response));
        }
    }

    void answerOldest(int broker, AbstractResponse response) {
        String id = node(broker).idString();
        late.add(serialize(id, unanswered.get(id).remove(), response));
    }

    private static NetworkReceive serialize(String id, RequestHeader header, AbstractResponse response) {
        return new NetworkReceive(id,
            RequestTestUtils.serializeResponseWithHeader(response, header.apiVersion(), header.correlationId()));
    }

    @Override
    public void connect(String id, InetSocketAddress address, int sendBufferSize, int receiveBufferSize) {
        if (open.put(id, address.getPort() - BASE_PORT) != null) {
            throw new IllegalStateException("There is already a connection for id " + id);
        }
        connectedTo.add(open.get(id));
        connecting.add(id);
    }

    @Override
    public void close(String id) {
        open.remove(id);
        connecting.remove(id);
        unanswered.remove(id);
        queued.removeIf(send -> send.destinationId().equals(id));
    }

    @Override
    public void send(NetworkSend send) {
        queued.add(send);
    }

    @Override
    public boolean isChannelReady(String id) {
        return open.containsKey(id) && !connecting.contains(id);
    }

    @Override
    public List<NetworkSend> completedSends() {
        return sent;
    }

    @Override
    public Collection<NetworkReceive> completedReceives() {
        return received;
    }

    @Override
    public List<String> connected() {
        return connected;
    }

    @Override
    public Map<String, ChannelState> disconnected() {
        return Map.of();
    }

    @Override
    public void wakeup() {
    }

    @Override
    public void close() {
    }

    @Override
    public void mute(String id) {
    }

    @Override
    public void unmute(String id) {
    }

    @Override
    public void muteAll() {
    }

    @Override
    public void unmuteAll() {
    }
}
